package trainer

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"slices"
)

// With differential privacy a patient who cannot be read counts as zero, because a failure would reveal that patient. A hospital whose
// file server is gone would thus add only noise while epsilon is spent. So the node looks for some patients' files itself.

// The number of these patients. With fewer than the minimum there is no check, or a few patients' files would decide it.
const (
	minProbedPatients = 10
	maxProbedPatients = 32
)

var errFilesGone = errors.New("the files that this hospital's table names are gone: mount their disk, and the study goes on")

// probedFiles returns a list for each file variable that enough patients have, since scans and masks may lie on different disks.
func (cfg Config) probedFiles() (lists [][]string) {
	for _, name := range cfg.layout.Files {
		files := cfg.firstFiles(name)
		if len(files) < minProbedPatients {
			continue
		}

		probed := make([]string, min(len(files), maxProbedPatients))
		for i := range probed {
			probed[i] = files[i*len(files)/len(probed)] // from all over the table
		}
		lists = append(lists, probed)
	}
	return lists
}

// firstFiles returns a variable's first file of each patient, among those that existed when the table was read.
func (cfg Config) firstFiles(variable string) (files []string) {
	isListed := map[int]bool{}
	for row, index := range cfg.table.Columns[variable] {
		patient := row
		if cfg.layout.Patients != nil {
			patient = cfg.layout.Patients[row]
		}
		if !math.IsNaN(index) && !isListed[patient] {
			isListed[patient] = true
			files = append(files, cfg.table.Files[variable][int(index)])
		}
	}
	return files
}

// checkFiles reports an outage if all probed files of a variable are gone.
func (t *Trainer) checkFiles() error {
	lists := t.probed()
	if lists == nil {
		return nil
	}

	// A network file system may block instead of failing, and the node must still be able to end the study.
	answer := make(chan bool, 1)
	go func() { answer <- slices.ContainsFunc(lists, areGone) }()
	ctx, cancel := context.WithTimeout(t.ctx, t.cfg.Limit)
	defer cancel()

	select {
	case isOutage := <-answer:
		if !isOutage {
			return nil
		}
	case <-ctx.Done():
	}
	return cmp.Or[error](t.ctx.Err(), startError{errFilesGone})
}

func areGone(files []string) bool {
	return !slices.ContainsFunc(files, func(file string) bool {
		_, err := os.Stat(file)
		return err == nil
	})
}

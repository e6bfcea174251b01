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

// probedFiles returns files of patients from all over the table, which existed when it was read, or nil if too few patients have any.
func (cfg Config) probedFiles() []string {
	var patients [][]string
	isListed := map[int]bool{}
	for row := range len(cfg.layout.Test) {
		patient := row
		if cfg.layout.Patients != nil {
			patient = cfg.layout.Patients[row]
		}
		if files := cfg.filesOf(row); files != nil && !isListed[patient] {
			isListed[patient] = true
			patients = append(patients, files)
		}
	}
	if len(patients) < minProbedPatients {
		return nil
	}

	var probed []string
	count := min(len(patients), maxProbedPatients)
	for i := range count {
		probed = append(probed, patients[i*len(patients)/count]...)
	}
	return probed
}

func (cfg Config) filesOf(row int) (files []string) {
	for _, name := range cfg.layout.Files {
		if index := cfg.table.Columns[name][row]; !math.IsNaN(index) {
			files = append(files, cfg.table.Files[name][int(index)])
		}
	}
	return files
}

// checkFiles reports an outage if all probed files are gone.
func (t *Trainer) checkFiles() error {
	files := t.probed()
	if files == nil {
		return nil
	}

	// A network file system may block instead of failing, and the node must still be able to end the study.
	isAnyLeft := make(chan bool, 1)
	go func() { isAnyLeft <- slices.ContainsFunc(files, exists) }()
	ctx, cancel := context.WithTimeout(t.ctx, t.cfg.Limit)
	defer cancel()

	select {
	case isLeft := <-isAnyLeft:
		if isLeft {
			return nil
		}
	case <-ctx.Done():
	}
	return cmp.Or[error](t.ctx.Err(), startError{errFilesGone})
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

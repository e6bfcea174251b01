package training

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/optimiser"
	"consilium/model/report"
	"consilium/node/driver"
	"consilium/node/results/modelfile"
	"consilium/node/study"
)

// This file has what a Source does for a study whose questions train networks by nnet. program.go has the same for a user's program.

// networks decodes the training of each nnet question from the state that hospitals share.
func (s Source) networks(state []byte) ([]analysis.Training, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	return s.Study.Questions().Trainings(known), nil
}

func (s Source) networkReports(state []byte) (reports []curve.Report, err error) {
	networks, err := s.networks(state)
	for _, network := range networks {
		if r, trained := network.Report(); trained {
			reports = append(reports, r)
		}
	}
	return reports, err
}

// ForgetGradients removes the carried gradients and the pairs of L-BFGS from the last state that this hospital reached in a study that
// is over. A training that ran to its end here has done that itself.
func (s Source) ForgetGradients() error {
	if s.Study.Kind() != study.Questions {
		return nil
	}
	reached, found, err := driver.ReadReached(s.dir())
	if !found {
		return err
	}

	var known analysis.Known
	if err := known.UnmarshalBinary(reached.State); err != nil {
		return err
	}
	cleaned := optimiser.ForgetLBFGS(optimiser.ForgetCarried(known))
	if len(cleaned) == len(known) {
		return nil
	}

	state, err := analysis.Known(cleaned).MarshalBinary()
	if err != nil {
		return err
	}
	return driver.ReplaceState(s.dir(), state)
}

// writeNetworks writes the models. A finished study has model-N.json among its answers.
func (s Source) writeNetworks(folder string, at Snapshot) error {
	networks, err := s.networks(at.State)
	if err != nil {
		return err
	}

	page := report.Page{Name: s.Study.Name, Population: s.Study.Population, Dictionary: s.Study.Variables(), When: time.Now()}
	if at.Finished {
		err = removeEarlierRounds(folder, networks)
	} else {
		err = modelfile.WriteUnfinished(folder, page, networks)
	}
	return errors.Join(err, modelfile.WriteNetworks(folder, networks), modelfile.WriteOthers(folder, page, networks))
}

// removeEarlierRounds removes what was written while the study ran. A network that has diverged since must leave no model.
func removeEarlierRounds(folder string, networks []analysis.Training) (err error) {
	names := []string{modelfile.Chosen, modelfile.Other, modelfile.Last, curve.JointFile, curve.OwnFile, curve.ReportFile, curve.PageFile}
	for _, name := range names {
		files := []string{name}
		for _, network := range networks { // a pattern would also match people's copies, such as model-good.safetensors
			files = append(files, strings.Replace(name, ".", fmt.Sprintf("-%d.", network.Question+1), 1))
		}

		for _, file := range files {
			if failure := os.Remove(filepath.Join(folder, file)); !errors.Is(failure, fs.ErrNotExist) {
				err = errors.Join(err, failure)
			}
		}
	}
	return err
}

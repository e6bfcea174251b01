package training

import (
	"errors"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/optimiser"
	"consilium/model/report"
	"consilium/node/driver"
	"consilium/node/results/modelfile"
	"consilium/node/study"
)

// This file has what a Source does for a study whose questions train networks by nnet. program.go has the same for a user's program.

// Networks decodes the training of each nnet question from the state that hospitals share.
func (s Source) Networks(state []byte) ([]analysis.Training, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	return s.Study.Questions().Trainings(known), nil
}

func (s Source) networkReports(state []byte) (reports []curve.Report, err error) {
	networks, err := s.Networks(state)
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

// writeNetworks writes the models of a study that has not finished.
func (s Source) writeNetworks(folder string, at Snapshot) error {
	networks, err := s.Networks(at.State)
	if err != nil {
		return err
	}

	page := report.Page{Name: s.Study.Name, Population: s.Study.Population, Dictionary: s.Study.Variables()}
	return errors.Join(modelfile.WriteUnfinished(folder, page, networks), modelfile.WriteNetworks(folder, networks),
		modelfile.WriteOthers(folder, page, networks))
}

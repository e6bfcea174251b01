package job

import (
	"context"
	"os"
	"path/filepath"

	"consilium/internal/base/panics"
	"consilium/model/localfit"
	"consilium/node/study"
	"consilium/node/tables"
)

// This file compares a study's networks with this hospital's patients. That is only advice, so no failure here fails the study.

// checkLocalFit returns the findings on the final state. It computes them once, and keeps them in the study's folder, where they outlive
// the snapshot.
func (j *Job) checkLocalFit(state []byte) (lines []string) {
	if !j.Study.Asks() || j.Study.Questions().Weights() == 0 || !tables.Begun(j.dir()) {
		return nil
	}
	if saved, _ := localfit.Read(j.dir()); saved != nil {
		return saved
	}

	j.logLocalFitFailure(panics.Catch(func() error {
		if j.Patients == nil { // this hospital was away at the end, and has fetched the result
			if err := j.readPatients(context.Background(), ""); err != nil {
				return err
			}
		}
		answers, err := Answers(j.Study, state)
		if err != nil {
			return err
		}

		if lines = localfit.Describe(answers, j.Patients); lines != nil {
			lines = append(lines, localfit.Advice(j.Study.Privacy != nil)...)
		}
		return localfit.Save(j.dir(), lines)
	}))
	return lines
}

// writeLocalFit writes the findings, if there are any, into a folder of results.
func (p Place) writeLocalFit(folder string, s *study.Study, state []byte) {
	j := &Job{Place: p, Study: s}
	if lines := j.checkLocalFit(state); len(lines) > 0 {
		j.logLocalFitFailure(localfit.Save(folder, lines))
	} else { // an earlier study that was run by hand may have had the same folder
		j.logLocalFitFailure(os.RemoveAll(filepath.Join(folder, localfit.File)))
	}
}

// logLocalFitFailure leaves out the error itself, which may describe the table.
func (j *Job) logLocalFitFailure(err error) {
	if err != nil && j.Logger != nil {
		j.Logger.Warn("the comparison of the model with this hospital's patients could not be made or saved", "study", j.Study.Name)
	}
}

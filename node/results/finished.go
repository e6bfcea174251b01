package results

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/report"
	"consilium/node/results/modelfile"
)

// Finished has the results of a study with questions.
type Finished struct {
	report.Page
	Title    string // of the page of learning curves
	Networks []analysis.Training
}

// Write writes the answers, the models and the learning curves into a folder.
func (f Finished) Write(folder string) error {
	if len(f.Networks) == 0 {
		return Answers(folder, f.Page)
	}
	return errors.Join(
		Answers(folder, f.Page),
		f.removeEarlierRounds(folder),
		modelfile.WriteNetworks(folder, f.Networks),
		modelfile.WriteOthers(folder, f.Page, f.Networks),
		curve.WriteWithPreface(folder, f.Title, f.Preface, f.Trainings),
	)
}

// removeEarlierRounds removes what was written while the study ran. A network that has diverged since must leave no model.
func (f Finished) removeEarlierRounds(folder string) (err error) {
	names := []string{modelfile.Chosen, modelfile.Other, modelfile.Last, curve.JointFile, curve.OwnFile, curve.ReportFile, curve.PageFile}
	for _, name := range names {
		files := []string{name}
		for _, network := range f.Networks { // a pattern would also match people's copies, such as model-good.safetensors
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

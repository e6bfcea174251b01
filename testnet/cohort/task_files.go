package cohort

import (
	"fmt"
	"path/filepath"
	"regexp"

	"consilium/internal/base/durable"
	"consilium/model"
	"consilium/node/study"
)

// TaskFiles returns the file with each hospital's rows of a study's task. The task's own files are
// in folder, and a table that has to be partitioned is written to dir. The names are empty where each node generates its rows.
func TaskFiles(s *study.Study, hospitals []string, folder, dir string) (files []string, err error) {
	task := s.ModelTask()
	files = make([]string, len(hospitals))

	switch {
	// A node generates synthetic rows from its number, and needs no file. On secret shares it gets one all the same, in the last case:
	// resharing renumbers the hospitals, and each must keep its rows.
	case task.Generator != nil && s.Scheme != study.SchemeShares:
	case task.Hospitals != nil:
		for i := range files {
			if files[i], err = filepath.Abs(filepath.Join(folder, task.Hospitals[i].File)); err != nil {
				return nil, err
			}
		}
	default:
		tables, err := task.DealTables(folder, len(hospitals), s.Seed)
		if err != nil {
			return nil, err
		}

		for i, name := range hospitals {
			if files[i], err = filepath.Abs(filepath.Join(dir, name+".table")); err != nil {
				return nil, err
			}
			if err := durable.WriteFile(files[i], tables[i], 0o600); err != nil {
				return nil, err
			}
		}
	}
	return files, nil
}

// NetworkTask returns the file of an embedded task, with a neural network that the scheme can train in place of its regression.
func NetworkTask(name, scheme string) []byte {
	activation := "tanh"
	if scheme == study.SchemeShares {
		activation = "polynomial" // secret shares can only be added and multiplied
	}
	rate := 1.0
	if task, _ := model.Embedded(name); !task.Label.Binary() {
		rate = 0.1 // the squared error has a larger curvature than the log loss
	}

	text, _ := model.EmbeddedFile(name)
	text = modelKind.ReplaceAll(text, fmt.Appendf(nil, "[model]\nkind = \"mlp\"\nhidden = [8]\nactivation = %q", activation))
	return learningRate.ReplaceAll(text, fmt.Appendf(nil, "rate = %.1f", rate))
}

// modelKind and learningRate match the settings of an embedded task that a neural network replaces.
var (
	modelKind    = regexp.MustCompile(`(?m)^\[model\]\nkind = "\w+"`)
	learningRate = regexp.MustCompile(`(?m)^rate = [0-9.]+`)
)

package training

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/results/modelfile"
	"consilium/node/study"
	"consilium/node/study/blob"
)

// validationWarnings says whether the figures of a validation can include patients from whom the model has learned.
func (s Source) validationWarnings() []string {
	if !s.Study.External.Validate || s.Study.Variables() == nil {
		return nil
	}
	if s.Study.ValidatesTestPatients() {
		return []string{fmt.Sprintf("Only the test patients of test_fraction = %v were evaluated.", *s.Study.TestFraction),
			"They are new to a model whose training here held out at least that share."}
	}

	name := s.trainedIn()
	if name == "" {
		return nil
	}
	return []string{fmt.Sprintf("The model was trained on patients of this federation, in the study %q.", name),
		"Those who are still in the tables were evaluated too, which makes the figures too good.",
		fmt.Sprintf("To evaluate only the test patients, add that study's test_fraction, which is %v by default.", study.DefaultTestFraction)}
}

// trainedIn returns the name of the study that trained the first model, or "" if the model comes from elsewhere. It recognises a
// model file among this home's results. A hospital that took no part in the training knows only the name that start gives.
func (s Source) trainedIn() (name string) {
	start := s.Study.StartModel()
	if start == nil {
		return ""
	}
	name, _ = s.Study.StartStudy()

	manifests, _ := durable.Glob(s.Home, "results/*/"+modelfile.ManifestFile) // only a wrong pattern causes an error
	for _, file := range manifests {
		var m struct {
			Study  string
			Rounds int
		}
		text, err := os.ReadFile(file)
		if err != nil || json.Unmarshal(text, &m) != nil || !holdsModel(filepath.Dir(file), *start) {
			continue
		}

		if m.Rounds > 0 {
			return m.Study
		}
		if m.Study == name { // that study has only validated the model
			name = ""
		}
	}
	return name
}

// holdsModel reports whether a folder of results has a model as its chosen, its other or its last one.
func holdsModel(folder string, model blob.Ref) bool {
	return slices.ContainsFunc([]string{modelfile.Chosen, modelfile.Other, modelfile.Last}, func(name string) bool {
		file := filepath.Join(folder, name)
		if info, err := os.Stat(file); err != nil || info.Size() != model.Size {
			return false
		}
		found, err := blob.Describe(name, file)
		return err == nil && found.SHA256 == model.SHA256
	})
}

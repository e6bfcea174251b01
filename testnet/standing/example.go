package standing

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/input"
)

// This file has the study that a testnet of invented patients proposes by default.

const pilotQuestions = `"Patients"   = "table1(age + sex + chol ~ disease)"
"Odds ratios" = "glm(disease ~ age + sex + cp, binomial)"`

// WatchedNetwork returns what --model mlp trains, with some options overridden. Its weight decay keeps it from overfitting, so its last
// model is kept and every sum is a round of training. It has no input with a rare level, for which the disclosure rules would refuse
// the small tables, or tolerate no dropout.
func WatchedNetwork(overrides ...nnetcall.Option) string {
	return writeNetwork("disease ~ age + trestbps + chol + thalach + exang + oldpeak", overrides)
}

func writeNetwork(formula string, overrides []nnetcall.Option) string {
	return nnetcall.Write(formula, []nnetcall.Option{
		{Name: "hidden", Value: "c(3)"},
		{Name: "optimizer", Value: "'adam'"},
		{Name: "rate", Value: "0.03"},
		{Name: "decay", Value: "2"},
		{Name: "rounds", Value: "400"},
		{Name: "best", Value: "'last'"},
	}, overrides)
}

// wideNetwork has the overrides under --hybrid. They give just enough weights for the sums to reach protocol.MinHybridLength.
var wideNetwork = []nnetcall.Option{{Name: "hidden", Value: "c(280)"}, {Name: "rate", Value: "0.003"}}

// writeExample writes the study for so many synthetic hospitals beside their dictionary, and returns the name of its file.
func (f Playground) writeExample(hospitals int) (file string, err error) {
	name := "pilot"
	purpose := "Who has heart disease?"
	questions := pilotQuestions
	if f.Model != "" {
		name = slowMotion
		purpose = "Watch a neural network learn while hospitals come and go."
		network := WatchedNetwork(f.Settings.Network...)
		if f.Hybrid {
			network = writeNetwork("disease ~ .", slices.Concat(wideNetwork, f.Settings.Network))
		}
		questions = `"Heart disease" = "` + network + `"`
	}

	s := f.Settings.Keys
	s.Name = cmp.Or(s.Name, name)
	s.Purpose = cmp.Or(s.Purpose, purpose)
	s.Dictionary = table.DictionaryFile
	s.Scheme = f.Scheme
	s.Hybrid = f.Hybrid
	// All nodes share this machine's processors, so more of them need longer deadlines.
	s.Tick = (20 * time.Millisecond * time.Duration(max(1, hospitals/4))).String()

	text, err := study.Encode(s)
	text = fmt.Appendf(text, "\n[analysis]\n%s\n", questions) // in their own order
	if err := cmp.Or(err, study.CheckText(text, f.Dir)); err != nil {
		return "", &input.Error{Cause: fmt.Errorf("the built-in example cannot have these settings: %w", err)}
	}

	file = name + ".toml"
	return file, durable.WriteFile(filepath.Join(f.Dir, file), text, 0o600)
}

// exampleSettings returns what the flags have changed in the example besides its scheme, or "".
func (f Playground) exampleSettings() string {
	keys := f.Settings.Keys
	keys.Scheme = ""
	keys.Hybrid = false

	text, _ := study.Encode(keys) // writeExample reports an error
	for _, option := range f.Settings.Network {
		text = fmt.Appendln(text, option)
	}
	return string(text)
}

package service

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/feature"
	"consilium/node/study"
)

func TestOnlyAProgramWithOptionsNeedsTheirRelease(t *testing.T) {
	for keys, needs := range map[string]bool{
		"pooled = ['age']":                                      false,
		"pooled = ['age']\nstandardised = ['age']":              true,
		"freezes_norm = true":                                   true,
		"rates = { w = 0.1 }":                                   true,
		"pooled_buffers = ['loss.weight']":                      true,
		"fixed = 'a'\nhashed_values = 1\nfrozen_hashes.b = 'c'": true,
	} {
		files := map[string]string{
			"p.toml": "method = 'fit'\nper_patient = 'yes'\n" + keys + "\n[[tensor]]\nname = 'w'\ndtype = 'F32'\n",
			"d.toml": "[variable]\nage = { range = [0, 120] }\n",
		}
		for _, privacy := range []string{"", "[privacy]\nepsilon = 3\n"} {
			text := "name = 'pilot'\ndictionary = 'd.toml'\n[program]\nfile = 'p.toml'\n" + privacy
			spec, err := study.Parse([]byte(text), func(name string) ([]byte, error) { return []byte(files[name]), nil })
			require.NoError(t, err)
			if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return u.feature == feature.ProgramOptions }); got != needs {
				t.Errorf("%s: needs the feature %v, want %v", keys, got, needs)
			}
		}
	}
}

func TestOnlyAProgramWithCorrectionsNeedsTheirRelease(t *testing.T) {
	for keys, needs := range map[string]bool{
		"freezes_norm = true":                    false,
		"sent_frozen.head = 'c'":                 true,
		"corrections = ['standardised_outcome']": true,
	} {
		program := []byte(keys + "\n[[tensor]]\nname = 'w'\ndtype = 'F32'\n")
		spec, err := study.Parse([]byte("name = 'pilot'\n[program]\nfile = 'p.toml'\n"), func(string) ([]byte, error) { return program, nil })
		require.NoError(t, err)
		if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In("0.7.0") }); got != needs {
			t.Errorf("%s: needs a release after 0.7.0: %v, want %v", keys, got, needs)
		}
	}
}

func TestOnlyANetworkThatImputesNeedsItsRelease(t *testing.T) {
	dictionary := []byte("[variable]\nage = { range = [0, 110] }\nmissing = { range = [0, 9] }\n")
	for call, needs := range map[string]bool{
		"nnet(age ~ missing)":                  false,
		"nnet(age ~ ., missing = 'mean')":      true,
		"summary(nnet(age ~ ., missing=mean))": true,
	} {
		text := "name = 'pilot'\ndictionary = 'd.toml'\n[analysis]\nQ = \"" + call + "\"\n"
		spec, err := study.Parse([]byte(text), func(string) ([]byte, error) { return dictionary, nil })
		require.NoError(t, err)
		if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In("0.9.0") }); got != needs {
			t.Errorf("%s: needs a release after 0.9.0: %v, want %v", call, got, needs)
		}
	}
}

func TestNewOptionsOfANetworkNeedTheirRelease(t *testing.T) {
	dictionary := []byte("[variable]\nage = { range = [0, 110] }\nsimplify = { range = [0, 9] }\n")
	for call, needs := range map[string]bool{
		"nnet(age ~ simplify, missing = 'mean', optimiser = 'adam')": false,
		"nnet(age ~ ., missing = 'typical')":                         true,
		"nnet(age ~ ., missing = 'mean', simplify = TRUE)":           true,
		"nnet(age ~ ., simplify = FALSE)":                            true,
		"nnet(age ~ ., optimiser = 'lbfgs')":                         true,
		"summary(nnet::nnet(age ~ ., optimizer=lbfgs))":              true,
	} {
		text := "name = 'pilot'\ndictionary = 'd.toml'\n[analysis]\nQ = \"" + call + "\"\n"
		spec, err := study.Parse([]byte(text), func(string) ([]byte, error) { return dictionary, nil })
		require.NoError(t, err)
		if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In("0.10.0") }); got != needs {
			t.Errorf("%s: needs a release after 0.10.0: %v, want %v", call, got, needs)
		}
	}
}

func TestCarriedLBFGSAndItsSafeguardsNeedTheirRelease(t *testing.T) {
	for option, needs := range map[string]bool{
		"optimiser = 'lbfgs'": false, "optimizer = 'carried-lbfgs'": true, "redraw = TRUE": true, "fullest = FALSE": true,
		"split = 'rows'": true,
	} {
		text := "name = 'pilot'\ndictionary = 'd.toml'\n[analysis]\nQ = \"nnet(age ~ bmi, " + option + ")\"\n"
		spec, err := study.Parse([]byte(text), func(string) ([]byte, error) {
			return []byte("[variable]\nage = { range = [0, 110] }\nbmi = { range = [0, 99] }\n"), nil
		})
		require.NoError(t, err)
		if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In("0.11.0") }); got != needs {
			t.Errorf("%s: needs a release after 0.11.0: %v, want %v", option, got, needs)
		}
	}
}

func TestTheRevisionOfAnAdaptiveCallNeedsItsRelease(t *testing.T) {
	for option, needs := range map[string]int{"seed = 1": 12, "revision = 1": 13, "revision = 2": 13, "revision = 3": 14, "revision = 3.0": 14} {
		text := "name = 'pilot'\ndictionary = 'd.toml'\nprivacy.epsilon = 3\n[analysis]\nQ = 'nnet(age ~ bmi, adaptive = TRUE, " + option + ")'\n"
		spec, err := study.Parse([]byte(text), func(string) ([]byte, error) {
			return []byte("[variable]\nage = { range = [0, 110] }\nbmi = { range = [0, 99] }\n"), nil
		})
		require.NoError(t, err)
		for minor := 12; minor <= 14; minor++ {
			release := fmt.Sprintf("0.%d.0", minor)
			if isUnreadable := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In(release) }); isUnreadable != (minor < needs) {
				t.Errorf("%s: release %s cannot read it: %v", option, release, isUnreadable)
			}
		}
	}
}

func TestListsOfLevelsNeedTheirRelease(t *testing.T) {
	for option, needs := range map[string]bool{
		"tolerant = TRUE": false, "ordered = list(stage = c('I', 'II'))": true, "merged = list(stage = c('I', 'II'))": true,
	} {
		text := "name = 'pilot'\ndictionary = 'd.toml'\n[analysis]\nQ = \"nnet(age ~ ., missing = typical, simplify = T, " + option + ")\"\n"
		spec, err := study.Parse([]byte(text), func(string) ([]byte, error) {
			return []byte("[variable]\nage = { range = [0, 110] }\nstage = { levels = ['I', 'II', 'III'] }\n"), nil
		})
		require.NoError(t, err)
		if got := slices.ContainsFunc(featuresOf(spec), func(u usage) bool { return !u.feature.In("0.12.0") }); got != needs {
			t.Errorf("%s: needs a release after 0.12.0: %v, want %v", option, got, needs)
		}
	}
}

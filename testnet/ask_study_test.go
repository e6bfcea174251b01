package testnet

import (
	"cmp"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/rehearsal"
)

// Each key of a study's file reaches the nodes of its rehearsal, or is refused.
func TestARehearsalHonoursEveryKey(t *testing.T) {
	long.SkipIfShort(t)

	dictionary, err := os.ReadFile(filepath.Join(filepath.Dir(guideTable(t)), "dictionary.toml"))
	require.NoError(t, err)
	files := map[string]string{"dictionary.toml": string(dictionary) + "[population]\nold = 'age > 50'\n"}

	// Any other key gets the value 3.
	values := map[string]string{
		"title": "'t'", "purpose": "'p'", "legal_basis": "'l'", "contact.name": "'n'", "wait": "'2h'", "needs": "'all'",
		"contact.phone": "'1'\ncontact.name = 'n'", "contact.email": "'a@b.example'\ncontact.name = 'n'", "documents": "{Vote = 'vote.pdf'}",
		"reveals": "['hospital-1']", "population": "'old'", "complete": "['bmi']", "carry": "false", "helpers": "['university']",
		"best": "'accuracy'", "selection": "'votes'", "stopping": "'present'", "scheme": "'masked'", "smallest_set": "6",
		"privacy.epsilon": "3.5", "privacy.delta": "1e-6\nprivacy.epsilon = 3", "quorum": "'safe'", "packing": "1", "sliced": "false",
		"exact": "true", "hybrid": "true\nscheme = 'paillier'", "tick": "'30ms'", "thresholds.liars": "1", "thresholds.dropouts": "1", "colluders": "2",
	}
	elsewhere := map[string]string{
		"reveal":      "a computation on shares has no rounds of sums, and is tested by its answers",
		"analysis":    "its calls get their default options",
		"computation": "it would change the noise of saved runs with each release",
	}

	for _, key := range study.Keys() {
		text := "name = 's'\ndictionary = 'dictionary.toml'\nanalysis = {Q = 'nnet(sex ~ age, hidden = 2)'}\n"
		if elsewhere[key.Name] != "" {
			continue
		}
		if valueOfKey(t, text, key.Name) == nil {
			text += key.Name + " = " + cmp.Or(values[key.Name], "3") + "\n"
		}

		file := write(t, text, files)
		keys, err := study.ReadKeys(file)
		var q *scenario
		if err == nil {
			m := Manifest{Data: guideTable(t), Hospitals: 7, Study: keys}
			q, err = newDemoReader(m, rehearsal.Demo{StudyFile: file}).demoScenario(t.Context())
		}

		isForOthers := slices.Contains([]string{"a task", "shares"}, key.For) || strings.HasPrefix(key.Name, "program.") || key.Name == "start"
		if (err != nil) != isForOthers {
			t.Errorf("%s: got %v, want a refusal: %v", key.Name, err, isForOthers)
		}
		if err != nil {
			continue
		}
		q.close()
		if got, want := valueOfKey(t, string(q.studyText), key.Name), valueOfKey(t, text, key.Name); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the nodes get %v, want %v", key.Name, got, want)
		}
		if key.Name == "quorum" && q.t.Quorum() != 5 {
			t.Errorf("the rehearsal has a quorum of %d among seven, want the safe one of 5", q.t.Quorum())
		}
	}
}

// valueOfKey returns the value of a dotted key, or nil.
func valueOfKey(t *testing.T, text, key string) (value any) {
	require.NoError(t, toml.Unmarshal([]byte(text), &value))
	for name := range strings.SplitSeq(key, ".") {
		keys, _ := value.(map[string]any)
		value = keys[name]
	}
	return value
}

func TestRunNeedsNoOptions(t *testing.T) {
	report, err := Run(t.Context(), write(t, "[study]\ntask = 'synthetic'\nrounds = 1\n", nil), Sim, Options{})
	require.NoError(t, err)
	if len(report.Rounds) == 0 {
		t.Error("no round has run")
	}
}

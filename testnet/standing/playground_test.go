package standing

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"consilium/internal/test/require"
	"consilium/model/disclosure"
	"consilium/node"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// TestHelpersOfAPlayground: members that the study names as helpers run beside the hospitals that have tables.
func TestHelpersOfAPlayground(t *testing.T) {
	const ward = "../../examples/ward/"
	dictionary, err := os.ReadFile(ward + "dictionary.toml")
	require.NoError(t, err)
	dir := t.TempDir()
	file := filepath.Join(dir, "study.toml")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dictionary.toml"), dictionary, 0o600))
	require.NoError(t, os.WriteFile(file, []byte(`name = "back"
dictionary = "dictionary.toml"
reveal = "coefficients"
helpers = ["university"]
[analysis]
"Who comes back" = "glm(readmitted ~ age, binomial)"
`), 0o600))

	all, err := Playground{Study: file}.addHelpers(Tables([]string{"bern.csv", "chur.csv"}, ""))
	require.NoError(t, err)
	if want := []Table{{Name: "bern", File: "bern.csv"}, {Name: "chur", File: "chur.csv"}, {Name: "university"}}; !reflect.DeepEqual(all, want) {
		t.Errorf("members are %v, want %v", all, want)
	}
}

func TestAPlaygroundRunsTheProgramOfItsStudy(t *testing.T) {
	folder := t.TempDir()
	bundle := &trainer.Bundle{Run: []string{"train.py"}, Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{1}}}}
	f := Playground{Dir: filepath.Join(folder, "testnet"), Study: filepath.Join(folder, "study.toml")}
	require.NoError(t, os.WriteFile(f.Study, []byte("name = \"a\"\n[program]\nfile = \"program.toml\"\n"), 0o600))

	interpreter := func() string {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))
		federation, _, err := f.Found(t.Context(), "hospital-node")
		require.NoError(t, err)
		settings, err := node.ReadSettings(federation.Members()[3].Home)
		require.NoError(t, err)
		return settings.Program
	}

	bundle.CheckedWith = "/bin/sh"
	if interpreter() != "/bin/sh" {
		t.Error("the hospitals do not use the interpreter with which the program was checked")
	}
	f.Interpreter = "python3 -u"
	if interpreter() != "python3 -u" {
		t.Error("a testnet that is reopened does not take the interpreter that is named")
	}
	if got := findInterpreter("/on/another/machine/python", bundle.Run); got != "python3" {
		t.Errorf("without that interpreter it is %q", got)
	}
}

func TestOnlyPaillierGetsTheTestKey(t *testing.T) {
	folder := t.TempDir()
	_, pilot, err := Playground{Dir: filepath.Join(folder, "flag"), Scheme: "paillier"}.Found(t.Context(), "hospital-node")
	require.NoError(t, err)

	for name, c := range map[string]struct {
		Playground
		hasKey bool
		err    string
	}{
		"default":    {},
		"masked":     {Playground: Playground{Scheme: "masked", Model: "mlp"}},
		"paillier":   {Playground: Playground{Scheme: "paillier", Hospitals: 5}, hasKey: true},
		"study file": {Playground: Playground{Study: pilot}, hasKey: true},
		"both":       {Playground: Playground{Study: pilot, Scheme: "masked"}, err: `write scheme = "masked" into that file`},
		"unknown":    {Playground: Playground{Scheme: "spdz"}, err: "--scheme spdz"},
		"flag":       {Playground: Playground{Scheme: "shamir"}, err: "already has a testnet"},
	} {
		c.Dir = filepath.Join(folder, name)
		f, file, err := c.Found(t.Context(), "hospital-node")
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v, want %q", name, err, c.err)
			}
			continue
		}
		require.NoError(t, err)

		members, err := f.Roster()
		require.NoError(t, err)
		s, err := study.Read(file)
		require.NoError(t, err)
		if members.HasTestKey() != c.hasKey || c.Scheme != "" && s.Scheme != c.Scheme {
			t.Errorf("%s: test key %v, scheme %s", name, members.HasTestKey(), s.Scheme)
		}
	}
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Too few weights would leave its rounds plain, and too few patients would have the study refused.
func TestTheWideNetworkIsHybridAndHasEnoughPatients(t *testing.T) {
	dir := t.TempDir()
	tables, err := inventLargeTables(dir, 0, 1)
	require.NoError(t, err)
	patients := 0
	for _, table := range tables {
		text, err := os.ReadFile(table.File)
		require.NoError(t, err)
		patients += strings.Count(string(text), "\n") - 1
	}

	file, err := Playground{Dir: dir, Model: "mlp", Scheme: protocol.SchemePaillier, Hybrid: true}.writeExample(len(tables))
	require.NoError(t, err)
	s, err := study.Read(filepath.Join(dir, file))
	require.NoError(t, err)
	weights := s.Questions().Weights()
	if !s.Hybrid || 2*weights < protocol.MinHybridLength || (1-disclosure.TestShare)*float64(patients) < 3.1*float64(weights) {
		t.Errorf("%d patients for %d weights in\n%s", patients, weights, s.Text())
	}
}

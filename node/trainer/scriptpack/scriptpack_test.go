package scriptpack

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

const (
	withLoop = "import consilium\nconsilium.fit(model, loader, epochs=2)\n"
	patients = "patient_id,age\n7001,50\n7002,60\n"
)

// project returns the request for src/train.py and data/all.csv. The further files are names below src and texts in turn.
func project(t *testing.T, script string, files ...string) Request {
	dir := filepath.Join(t.TempDir(), "src")
	files = append(files, "train.py", script, "../data/all.csv", patients)
	for i := 0; i < len(files); i += 2 {
		name := filepath.Join(dir, files[i])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(files[i+1]), 0o600))
	}

	d, err := table.ParseDictionary([]byte("[variable]\nage = { range = [0, 120] }"))
	require.NoError(t, err)
	return Request{Dir: dir, Command: []string{"interpreter", "train.py"}, Tables: []string{filepath.Join(dir, "../data/all.csv")}, Dictionary: d}
}

func expectFiles(t *testing.T, r Request, want string) *Pack {
	t.Helper()
	p, err := r.Pack(t.Context())
	require.NoError(t, err)

	var names []string
	for _, f := range p.Files {
		names = append(names, f.Name)
	}
	if slices.Sort(names); strings.Join(names, " ") != want {
		t.Errorf("packed %v, want %s", names, want)
	}
	return p
}

func TestOnlyTheLoopsArgumentsMakeAScript(t *testing.T) {
	for text, want := range map[string]bool{
		withLoop: true,
		"import consilium\nx = x / 255.\nconsilium.fit(m, epochs=3)":                   true,
		"import os, consilium as c\nc.fit(Net(), # )\n  data, optimizer = o)":          true,
		"from consilium import fit\nfit(m, d, scheduler=s)":                            true,
		"import consilium\nconsilium.fit(Net(epochs=3), data)":                         false,
		"from consilium import fit\nclass B:\n def  fit(self, epochs=3): pass\nfit(m)": false,
		"from consilium import fit\nfit(m, measure=lambda m, b={1: 2}, epochs=3: 0)":   false,
		"from consilium import fit\nfit(m, measure=lambda m, b: b[0:1], epochs=3)":     true,
		"from consilium import fit\nrefit(epochs=3); keras.fit(epochs=3)":              false,
		"import consilium\nconsilium.fit(m, **options)":                                false,
		"import consilium\nkeras.fit(x, epochs=3)":                                     false,
		"import consilium\n# consilium.fit(m, epochs=3)":                               false,
		"import consilium\n'''\nconsilium.fit(m, epochs=3)'''":                         false,
	} {
		r := project(t, text)
		r.CanClone = true
		if got := r.IsScript(); got != want {
			t.Errorf("%q is a script: %v, want %v", text, got, want)
		}
	}
}

func TestAParameterNamedEpochsKeepsThePackOfRelease015(t *testing.T) {
	const program = "import helper\nfrom consilium import fit\nclass B:\n def fit(self, epochs=3): pass\nfit(m, load('model.yaml'))\n"
	const opensTable = program + "open('../data/all.csv')"

	p := expectFiles(t, project(t, opensTable, "helper.py", "", "model.yaml", ""), "helper.py model.yaml train.py")
	if p.Reads == nil || p.Reads.Path != "../data/all.csv" {
		t.Errorf("the pack reads %+v, want ../data/all.csv", p.Reads)
	}

	for _, c := range []struct {
		name, text string
		tables     int
		files      []string
		isPacked   bool
	}{
		{"one table at a path", opensTable, 1, nil, false},
		{"several tables at a path", opensTable, 3, nil, true},
		{"several tables as rows", program, 3, nil, false},
		{"a table at a new path", program + "open('absent.csv')", 1, nil, true},
		{"another table of patients", program + "open('sample.csv')", 1, nil, true},
		{"a lookup table", program + "open('codes.csv')", 3, nil, false},
		{"--file", program, 1, []string{"train.py"}, true},
	} {
		r := project(t, c.text, "sample.csv", patients, "codes.csv", "code,group\n")
		r.CanClone = true
		r.Tables = slices.Repeat(r.Tables, c.tables)
		r.Files = c.files
		if got := r.IsScript(); got != c.isPacked {
			t.Errorf("a rehearsal with %s packs the program: %v, want %v", c.name, got, c.isPacked)
		}
	}
}

func TestModulesAreAddedOnlyForLackOfOne(t *testing.T) {
	r := project(t, "import torch, util\nfrom nets import unet", "util.py", "", "nets/unet.py", "", "unused.py", "")
	r.Files = []string{"train.py"}
	packed := expectFiles(t, r, "train.py")

	for output, want := range map[string]string{
		"ModuleNotFoundError: No module named 'util'":        "util.py nets/unet.py",
		"ModuleNotFoundError: No module named 'nets'":        "util.py nets/unet.py",
		"ImportError: cannot import name 'unet' from 'nets'": "util.py nets/unet.py",
		"ModuleNotFoundError: No module named 'torch'":       "",
		"ModuleNotFoundError: No module named 'net'":         "",
		"FileNotFoundError: 'util'":                          "",
	} {
		if got := strings.Join(r.LackedModules(packed.Bundle, output), " "); got != want {
			t.Errorf("after %q: got %q, want %q", output, got, want)
		}
	}
}

func TestTheTablesPathIsFoundInTheSource(t *testing.T) {
	for text, want := range map[string]string{
		`read("./../data/all.csv"); read("codes.csv")`:       "../data/all.csv",
		`read(os.path.join("..", "data", "all.csv"))`:        "../data/all.csv",
		`read(Path(__file__).parents[1] / "data/all.csv")`:   "../data/all.csv",
		`root = "../data"; read(f"{root}/all.csv")`:          "../data/all.csv",
		`root = "../data"; read(root + "/all.csv")`:          "../data/all.csv",
		"read('heart.csv')\nlog.to_csv('log.csv')":           "heart.csv",
		`read("train.csv"); read("test.csv")`:                "",
		`read("/home/me/heart.csv")`:                         "",
		`read(consilium.start()["rows"]); read("codes.csv")`: "",
	} {
		if got := expectFiles(t, project(t, withLoop+text), "train.py").Reads.Path; got != want {
			t.Errorf("%s reads %q, want %q", text, got, want)
		}
	}
}

func TestAScriptIsPackedWithItsModulesAndWithoutData(t *testing.T) {
	r := project(t, "import torch, data.loader\nfrom nets import (\n  unet as u)\nopen('c.yaml'); save('out/m.pt')",
		"data/loader.py", "", "data/labels.txt", "", "nets/__init__.py", "", "nets/unet.py", "from .parts import *", "nets/parts.py", "",
		"c.yaml", "", "out/old.txt", "", "../ward/labels.txt", "")
	r.Reads = "./data/"
	r.Tables = []string{filepath.Join(r.Dir, "../ward")}

	const modules = "c.yaml data/loader.py nets/__init__.py nets/parts.py nets/unet.py "
	if got := expectFiles(t, r, modules+"train.py").Reads; got.Path != "data" || !slices.Equal(got.Folders, []string{"out"}) {
		t.Errorf("[reads] is %+v, want data and the folder out", got)
	}
	r.Files = []string{"."}
	expectFiles(t, r, modules+"out/old.txt train.py")
}

func TestATestnetLeavesItsTableOutOfAFolder(t *testing.T) {
	r := project(t, `consilium.start()["rows"]`, "project/own.csv", patients, "project/model.py", "")
	r.Tables = []string{filepath.Join(r.Dir, "project/own.csv")}
	r.Files = []string{"project", "train.py"}
	r.IsTestnet = true

	p := expectFiles(t, r, "project/model.py train.py")
	said := strings.Join(slices.Concat(p.Notes, p.Warnings), "\n")
	if p.Reads != nil || !strings.Contains(said, "leaves out project/own.csv") || !strings.Contains(said, `lack "patient_id",`) {
		t.Errorf("[reads] is %v, and the author reads %q; want none, and the names of the table and of the missing column", p.Reads, said)
	}
}

func TestAFlowerProjectIsPackedOnlyForASettingThatIsNotGiven(t *testing.T) {
	r := project(t, `context.run_config["passes"]`, flowerProject, "[tool.flwr.app.config]\npasses = 2\nnum-server-rounds = 3\n")
	r.Command = []string{"interpreter", "-m", "consilium.flower", "train:app"}
	r.Files = []string{"train.py"}
	expectFiles(t, r, "pyproject.toml train.py")

	r.Settings = []string{"passes=1"}
	expectFiles(t, r, "train.py")
}

func TestAPackNamesNoWithheldColumnThatItsSourceLacks(t *testing.T) {
	r := project(t, withLoop+`read("own.csv").drop("ward")`, "own.csv", "age,ward,hiv\n50,a,1\n60,b,0\n")
	if c := expectFiles(t, r, "train.py").Reads.Columns; c[1].Header != "ward" || c[2].Header != "withheld_3" {
		t.Errorf("the columns are %+v, want ward and withheld_3", c)
	}
}

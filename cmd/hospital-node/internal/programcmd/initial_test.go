package programcmd

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func TestProgramCheckKeepsAFoldersPatientsOutOfThePack(t *testing.T) {
	long.SkipIfShort(t)
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import importlib.util as u; u.find_spec('numpy').name").Run() != nil {
		t.Skip("no Python with numpy here")
	}

	labs := "sodium,urea\n"
	for i := range 40 {
		labs += fmt.Sprintf("%d.5,%d.25\n", 130+i, i)
	}
	const scales = "class Frame(np.ndarray): columns = ['urea', 'urea_' + 'yrbaf'[::-1]]\nconsilium.StandardScaler().fit(np.eye(40, 2).view(Frame))"

	for name, c := range map[string]struct{ file, prepare, model, want string }{
		"a constant":          {"labs.csv", "", "np.ones(2)", ""},
		"a mean":              {"labs.csv", "", "x.mean(0)", "error: the untrained model depends on the data in the folder"},
		"a large model":       {"labs.csv", "", "np.resize(x, 20_000)", "error: the untrained model depends on the data in the folder"},
		"a split before it":   {"labs.csv", "np.random.permutation(np.unique(x))", "np.random.normal(size=2)", ""},
		"no seed":             {"labs.csv", "", "np.random.default_rng().normal(size=2)", ""},
		"unseeded prototypes": {"labs.csv", "", "np.random.default_rng().choice(x, 9) / 7", "error: the untrained model depends"},
		"many of them":        {"labs.csv", "", "np.random.default_rng().choice(x, 10_000) / 7", "error: the untrained model depends"},
		"the first example":   {"labs.csv", "", "x[0] / 7", "error: the untrained model depends"},
		"an unseeded split":   {"labs.csv", "g = np.random.default_rng(); g.permutation(np.unique(x))", "g.normal(size=2)", ""},
		"unseeded noise":      {"labs.csv", "g = np.random.default_rng(); g.normal(np.unique(x))", "g.normal(size=2)", ""},
		"noise for each row":  {"labs.csv", "g = np.random.default_rng(); [g.normal() for _ in np.unique(x)]", "g.normal(size=2)", ""},
		"two generators":      {"labs.csv", "np.random.normal(np.unique(x))", "np.random.normal(np.random.default_rng().random(2))", ""},
		"no way to pin it":    {"labs.csv", "", "x[np.random.RandomState().choice(40, 9)] / 7", "Warning: The untrained model came out"},
		"a failing trial":     {"labs.csv", "assert len(np.unique(x[:, 0])) == 40", "x[:4]", "has a run of values"},
		"nothing to vary":     {"labs.own", "", "np.ones(2)", "goes to all members unchecked"},
		"a patient in a name": {"labs.csv", scales, "np.ones(2)", "That of X[:, 1] may be"},
	} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.Mkdir("data", 0o700))
		require.NoError(t, os.WriteFile("data/"+c.file, []byte(labs), 0o600))
		text := fmt.Sprintf("import sys\nsys.modules['sklearn'] = None\nimport consilium, numpy as np\n"+
			"x = np.loadtxt('data/%s', delimiter=',', skiprows=1)\n%s\n"+
			"for task in consilium.rounds([('w', np.asarray(%s, 'f4'))]):\n    task.answer(task.arrays(), 40)\n", c.file, c.prepare, c.model)
		require.NoError(t, os.WriteFile("train.py", []byte(text), 0o600))

		f := &CheckFlags{Out: "program.toml", estimate: estimateFlags{hospitals: 4, line: 100}}
		f.Command = []string{python, "train.py"}
		f.Reads = "data"
		var printed, log strings.Builder
		r, err := checkProgram(t.Context(), &cli.App{Stdout: &printed, Stderr: &log}, f)

		got := fmt.Sprint(&log, &printed, "error: ", err)
		if err == nil {
			got += fmt.Sprint(r.Doubts)
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "fabry") || c.want == "" && strings.Contains(got, "untrained") {
			t.Errorf("%s: want %q in\n%s", name, c.want, got)
		}
		if isDoubted := c.want != "" && name != "nothing to vary"; err == nil && (r.Doubts != nil) != isDoubted {
			t.Errorf("%s: got the doubts %q, want some: %v", name, r.Doubts, isDoubted)
		}
	}
}

func TestProgramCheckKeepsATablesPatientsOutOfThePack(t *testing.T) {
	python := long.Torch(t)
	labs := "sodium,urea\n"
	for i := range 40 {
		labs += fmt.Sprintf("%d.5,%d.25\n", 130+i, i)
	}

	for model, want := range map[string]string{
		"np.random.default_rng().normal(size=20_000)":      "",
		"np.random.default_rng().choice(x, 9)":             "error: the untrained model depends on the patients in the table",
		"np.random.default_rng().choice(x, 10_000)":        "error: the untrained model depends on the patients in the table",
		"np.random.choice(x[:, 0], 9)":                     "error: the untrained model depends on the patients in the table",
		"[np.random.permutation(x), np.random.rand(9)][1]": "",
		"x[0]": "error: the untrained model depends on the patients in the table",
	} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.WriteFile("labs.csv", []byte(labs), 0o600))
		text := "import consilium, numpy as np\nx = np.loadtxt('labs.csv', delimiter=',', skiprows=1)\n" +
			"for task in consilium.rounds([('w', np.asarray(" + model + ", 'f4'))]):\n    task.answer(task.arrays(), 40)\n"
		require.NoError(t, os.WriteFile("train.py", []byte(text), 0o600))

		f := &CheckFlags{table: "labs.csv", Out: "program.toml", estimate: estimateFlags{hospitals: 4, line: 100}}
		f.Command = []string{python, "train.py"}
		f.Reads = "labs.csv"
		var printed strings.Builder
		_, err := checkProgram(t.Context(), &cli.App{Stdout: &printed, Stderr: &printed}, f)

		got := fmt.Sprint(&printed, "error: ", err)
		if !strings.Contains(got, want) || want == "" && (err != nil || strings.Contains(got, "The untrained model")) {
			t.Errorf("%s: want %q in\n%s", model, want, got)
		}
	}
}

func TestASplitBeforeTheModelIsNoDependenceOnTheFolder(t *testing.T) {
	python := long.Torch(t)
	const script = `import consilium, numpy, torch
x = torch.tensor(numpy.unique(numpy.loadtxt("data/labs.csv", delimiter=","), axis=0)).float()
train, _ = torch.utils.data.random_split(torch.utils.data.TensorDataset(x, x[:, :1]), [len(x) - 2, 2])
model = torch.nn.Sequential(torch.nn.Linear(2, 5000), torch.nn.Linear(5000, 1))
%s
for task in consilium.rounds(model.state_dict().items()):
    task.answer(task.arrays(), 40)
`
	labs := ""
	for i := range 40 {
		labs += fmt.Sprintf("%d.5,%d.25\n", 130+i, i)
	}

	for line, isRefused := range map[string]bool{
		"torch.utils.data.random_split(x, [len(x)]); torch.nn.init.normal_(model[1].weight)": false,
		"torch.randn_like(x); torch.nn.init.xavier_uniform_(model[1].weight)":                false,
		"[torch.empty(4).normal_() for _ in x]; model[1].bias.data = torch.rand(1)":          false,
		"torch.randn_like(x); model[1].bias.data = torch.randn(1)":                           false,
		"@torch.jit.script\ndef noisy(x):\n    return x + torch.randn_like(x)":               false,
		"model[0].weight.data[0] = x[torch.rand(len(x)).argmax()] / 7":                       true,
		"model[0].weight.data[0] = train[0][0] / 7":                                          true,
	} {
		if !long.Run() && !strings.Contains(line, "random_split") && !strings.Contains(line, "train[0]") { // each takes ten launches
			continue
		}

		t.Chdir(t.TempDir())
		require.NoError(t, os.Mkdir("data", 0o700))
		require.NoError(t, os.WriteFile("data/labs.csv", []byte(labs), 0o600))
		require.NoError(t, os.WriteFile("train.py", fmt.Appendf(nil, script, line), 0o600))

		f := &CheckFlags{Out: "program.toml", estimate: estimateFlags{hospitals: 4, line: 100}}
		f.Command = []string{python, "train.py"}
		f.Reads = "data"
		r, err := checkProgram(t.Context(), &cli.App{Stdout: io.Discard, Stderr: io.Discard}, f)
		if isRefused && !strings.HasPrefix(fmt.Sprint(err), initialFromFolder) || !isRefused && (err != nil || r.Doubts != nil) {
			t.Errorf("with %q: got %+v and the error %v, want a refusal: %v", line, r, err, isRefused)
		}
	}
}

func TestOnlyAFileThatIsNamedExactlyIsPublic(t *testing.T) {
	python := long.Torch(t)
	const script = `import consilium, numpy as np
vectors, labs = (np.loadtxt("data/" + name, delimiter=",", dtype="f4") for name in ("vectors.txt", "labs.csv"))
for task in consilium.rounds([("head", np.zeros(2, "f4")), ("%s", np.resize(%s, 20_000))], kinds=%s):
    task.answer(task.arrays(), 40)
`
	var labs, vectors string
	for i := range 40 {
		labs += fmt.Sprintf("%d.5,%d.25\n", 130+i, i)
		vectors += fmt.Sprintf("0.%d,-0.%d\n", 7*i, 11*i)
	}
	const refused, declared, frozen = "error: the untrained model depends", "--public declares", `{"w": "fixed"}`

	for _, c := range []struct {
		file, tensor, source, kinds string
		isLocal                     bool
		want                        string
	}{
		{"", "w", "vectors", "{}", false, "with --public" + initialIfRandom + ". Half of the data gives other values of w"},
		{"data/vectors.txt", "w", "vectors", "{}", false, declared},
		{"sample/vectors.txt", "w", "vectors", frozen, false, declared},
		{"sample", "w", "vectors", "{}", false, "name a single file"},
		{"data/vectors.txt", "w", "labs", "{}", false, refused},
		{"", "w", "vectors", frozen, false, refused},
		{"", "w", "vectors", frozen, true, "Only their hashes are sent"},
		{"", "bn.running_mean", "labs", "{}", false, "Call model.eval()"},
	} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.Mkdir("sample", 0o700))
		require.NoError(t, os.WriteFile("sample/labs.csv", []byte(labs), 0o600))
		require.NoError(t, os.WriteFile("sample/vectors.txt", []byte(vectors), 0o600))
		require.NoError(t, os.WriteFile("train.py", fmt.Appendf(nil, script, c.tensor, c.source, c.kinds), 0o600))

		f := &CheckFlags{folder: "sample", Out: "program.toml", Frozen: FrozenFlag{c.isLocal}, estimate: estimateFlags{hospitals: 4, line: 100}}
		f.Command = []string{python, "train.py"}
		f.Reads = "data"
		f.Public = strings.Fields(c.file)
		var printed strings.Builder
		r, err := checkProgram(t.Context(), &cli.App{Stdout: &printed, Stderr: &printed}, f)

		isPacked := c.want == declared || c.isLocal
		if got := fmt.Sprint(&printed, "error: ", err); !strings.Contains(got, c.want) || (err == nil) != isPacked {
			t.Errorf("%+v: got\n%s", c, got)
		} else if isPacked && (len(r.Packed) != 1 || (r.Doubts != nil) != (c.want == declared)) {
			t.Errorf("%+v: the pack has %q, and the doubts %q", c, r.Packed, r.Doubts)
		}
	}
}

func TestProgramCheckRefusesWhatAScriptFitsToItsFolder(t *testing.T) {
	python := long.Torch(t)
	labs := "sodium,urea\n"
	for i := range 60 {
		labs += fmt.Sprintf("%d.5,%d.25\n", 130+i*i%53, i)
	}

	for rows, want := range map[string]string{"x": "fits scikit-learn's RobustScaler", "[[130, 0], [180, 60]]": ""} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.Mkdir("data", 0o700))
		require.NoError(t, os.WriteFile("data/labs.csv", []byte(labs), 0o600))
		text := "import consilium, numpy as np, torch\nfrom sklearn.preprocessing import RobustScaler\n" +
			"x = np.loadtxt('data/labs.csv', delimiter=',', skiprows=1)\n" +
			"x = torch.tensor(RobustScaler().fit(" + rows + ").transform(x)).float()\ntorch.manual_seed(0)\n" +
			"consilium.fit(torch.nn.Linear(1, 1), torch.utils.data.TensorDataset(x[:, :1], x[:, 1:]), torch.nn.MSELoss())\n"
		require.NoError(t, os.WriteFile("train.py", []byte(text), 0o600))

		f := &CheckFlags{Out: "program.toml", estimate: estimateFlags{hospitals: 4, line: 100}}
		f.Command = []string{python, "train.py"}
		f.Reads = "data"
		_, err := checkProgram(t.Context(), &cli.App{Stdout: io.Discard, Stderr: io.Discard}, f)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("fitted to %s: got %v, want %q", rows, err, want)
		}
	}
}

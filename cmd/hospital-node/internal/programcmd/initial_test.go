package programcmd

import (
	"fmt"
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
		"a mean":              {"labs.csv", "", "x.mean(0)", "Warning: the untrained model depends on the data in the folder"},
		"a large model":       {"labs.csv", "", "np.resize(x, 20_000)", "error: the untrained model depends on the data in the folder"},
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
		if !strings.Contains(got, c.want) || strings.Contains(got, "fabry") || c.want == "" && strings.Contains(got, "untrained") {
			t.Errorf("%s: want %q in\n%s", name, c.want, got)
		}
		if isDoubted := c.want != "" && name != "nothing to vary"; err == nil && (r.Doubts != nil) != isDoubted {
			t.Errorf("%s: got the doubts %q, want some: %v", name, r.Doubts, isDoubted)
		}
	}
}

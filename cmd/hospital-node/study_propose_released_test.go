package main

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/catalogue"
)

// preamble lets a script build a model whose weights do not depend on the release of PyTorch.
const preamble = `import consilium, csv, torch
from torch import nn

def network(*layers):
    model = nn.Sequential(nn.Linear(1, 2), *layers, nn.Linear(2, 2))
    for tensor in model.parameters():
        nn.init.constant_(tensor, 0.25)
    return model

def train(model, file):
    rows = [row for row in csv.DictReader(open(file)) if row["age"]]
    x = consilium.StandardScaler().fit_transform([[float(row["age"])] for row in rows])
    examples = torch.tensor(x).float(), torch.tensor([int(row["readmitted"] == "yes") for row in rows])
    consilium.fit(model, examples, nn.CrossEntropyLoss(), optimizer=torch.optim.SGD(model.parameters(), lr=0.1), epochs=2)

`

// Each of these would be packed differently today than by release 0.15.0, or once was.
var linesOfRelease015 = []struct{ name, script, flags, approval string }{
	{
		name: "private",
		script: `class Module(nn.Sequential):
    def training_step(self, batch, index):
        return nn.functional.poisson_nll_loss(self(batch[0])[:, 0], batch[1])

consilium.fit(Module(network(), nn.AvgPool1d(2)), inputs=["age"], outcome="ejection")`,
		flags: "--dictionary dictionary.toml --privacy 1",
	},
	{
		name:   "batchnorm",
		script: `consilium.fit(network(nn.BatchNorm1d(2)), inputs=["age"], outcome="readmitted")`,
		flags:  "--dictionary dictionary.toml",
	},
	{
		name:     "folder",
		script:   `train(network(), "data/rows.csv")`,
		flags:    "--reads data",
		approval: "--folder export",
	},
	{
		name: "parameter",
		script: `from consilium import fit
class Baseline:
    def fit(self, epochs=3): pass

fit(network(), inputs=["age"], outcome="readmitted")`,
		flags: "--dictionary dictionary.toml --privacy 1",
	},
}

// The node first gets the files that release 0.15.0 has proposed for a line. To record those again, run the test with -update and with
// that release's binary in CONSILIUM_RECORD_WITH.
func TestALineOfRelease015ReturnsItsStudy(t *testing.T) {
	python := long.Torch(t)
	t.Parallel()

	recorded, err := filepath.Abs(filepath.Join("testdata", "proposals-0.15.0"))
	require.NoError(t, err)
	w := newWorkspace(t, "guide")
	w.program = cmp.Or(os.Getenv("CONSILIUM_RECORD_WITH"), w.program)
	w.write("export/rows.csv", w.read("bern.csv"))

	// The nodes of a testnet run programs only if its own study is one.
	w.write("first.py", preamble+`consilium.fit(network(), inputs=["age"], outcome="readmitted")`)
	w.startTestnet(threeTables + " --dictionary dictionary.toml --rounds 1 --program '" + python + " first.py'")
	w.latestStudy("testnet/bern", 1)

	for _, line := range linesOfRelease015 {
		w.write("train.py", preamble+line.script+"\n")
		propose := "study propose --home testnet/bern " + line.approval
		typed := propose + " --program '" + python + " train.py' " + line.flags

		if golden.Update() {
			w.run(exitOK, typed)
			w.saveLatestProposal("testnet/bern", filepath.Join(recorded, line.name))
			continue
		}

		w.run(exitOK, propose+" '"+filepath.Join(recorded, line.name, "study.toml")+"'")
		if said := w.run(exitOK, typed); !strings.Contains(said, "Nothing was proposed") {
			t.Errorf("the line %q has proposed a second study:\n%s", line.name, said)
		}
	}
}

func (w *workspace) saveLatestProposal(home, folder string) {
	studies, err := catalogue.Read(filepath.Join(w.dir, home))
	require.NoError(w.t, err)
	require.NoError(w.t, os.MkdirAll(folder, 0o755))

	for name, content := range studies.Entries[len(studies.Entries)-1].Study.Proposal.Files {
		require.NoError(w.t, os.WriteFile(filepath.Join(folder, name), content, 0o644))
	}
}

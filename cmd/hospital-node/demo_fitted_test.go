package main

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/long"
)

// fitsEverything fits some objects rightly, and some to its own hospital's rows. Only the third hospital lacks the grade "mild".
const fitsEverything = `import consilium, numpy as np, torch
from sklearn import compose, decomposition, impute, linear_model, metrics, pipeline, preprocessing

rows = np.loadtxt("data/rows.csv", delimiter=",")
x, y = rows[:, :2], rows[:, 2].astype(int)
grades = np.array(["mild", "severe", "worst"])[y]

preprocessing.OneHotEncoder(categories=[["mild", "severe", "worst"]]).fit(grades[:, None])
preprocessing.PolynomialFeatures().fit(x)
compose.ColumnTransformer([("joint", consilium.StandardScaler(), [0, 1])]).fit(x)
baseline = pipeline.make_pipeline(preprocessing.MinMaxScaler(), decomposition.PCA(), linear_model.LogisticRegression()).fit(x, y)
metrics.log_loss(y, baseline.predict_proba(x))

encoder = preprocessing.LabelEncoder()
for column in grades, ["yes", "no"]:
    encoder.fit(column)
impute.SimpleImputer().fit_transform(x)

class Cases(torch.utils.data.TensorDataset):
    class_to_idx = {name: number for number, name in enumerate(np.unique(grades))}

class Fixed(torch.nn.CrossEntropyLoss): pass
class Counted(torch.nn.Module):
    shares = None
    def forward(self, output, target):
        return (self.shares[target] * output.square().mean(1)).mean()

x, y = torch.tensor(x).float(), torch.tensor(y)
fixed, counted = Fixed(torch.ones(3)), Counted()
counted.shares = y.bincount(minlength=3) / len(y)
consilium.fit(torch.nn.Linear(2, 3), Cases(x, y), lambda output, target: fixed(output, target) + counted(output, target) + 0 * x.sum())
`

func TestADemoNamesWhatTheHospitalsHaveFittedDifferently(t *testing.T) {
	python := long.Torch(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("train.py", fitsEverything)
	for i, name := range []string{"aachen", "bern", "chur"} {
		var rows strings.Builder
		for row := range 30 + i {
			fmt.Fprintf(&rows, "%d.5,%d.25,%d\n", row*7%31+i, row*5%17, max(row%3, i-1))
		}
		w.write(name+"/rows.csv", rows.String())
	}

	printed := w.run(exitInput, "demo aachen bern chur --rounds 1 --reads data --program '"+python+" train.py'")
	w.expect(printed, "scikit-learn's LabelEncoder", "a fixed list of all classes", "scikit-learn's SimpleImputer", "The classes of the Cases",
		"tensors that Counted holds", `accept=["rows"]`)
	for _, sound := range []string{"OneHotEncoder", "Polynomial", "ColumnTransformer", "learn's StandardScaler", "MinMax", "PCA", "Binarizer",
		"Logistic", "that Fixed", "that <lambda>"} {
		if strings.Contains(printed, sound) {
			t.Errorf("%s draws a warning:\n%s", sound, printed)
		}
	}
}

const looksForFiles = `import consilium, glob, numpy, os, pathlib
here = pathlib.Path(__file__).resolve().parent
(here / "settings" / ("usual" + ".txt")).exists()
os.path.isfile("nowhere.pt"), os.path.exists("data/more.csv"), os.path.exists("packed.txt"), glob.glob("runs/*.bin")
try:
    open("earlier.pt")
except FileNotFoundError:
    pass
for name in "cache.txt", "scratch.txt":
    if not os.path.exists(name):
        open(name, "w").close()
os.remove("scratch.txt")
for task in consilium.rounds([("w", numpy.zeros(1, "f4"))]):
    task.answer(task.arrays(), 20)
`

func TestOnlyTheAuthorReadsOfAFileThatWasLeftBehind(t *testing.T) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.write("train.py", looksForFiles)
	for name := range strings.FieldsSeq(`settings/usual.txt runs/1.bin earlier.pt data/more.csv packed.txt cache.txt scratch.txt unasked.txt
		a/rows b/rows c/rows`) {
		w.write(name, "text")
	}

	const warning = "looked for earlier.pt, runs/1.bin and settings/usual.txt, and"
	const flags = " --reads data --file packed.txt "
	w.expect(w.run(exitOK, "demo a b c --rounds 1"+flags+"--program '"+systemPython+" train.py' --out out"), warning)
	w.expect(w.run(exitOK, "program check --folder a"+flags+"-- "+systemPython+" train.py"), warning)
	if pack := w.read("program.toml"); !strings.Contains(pack, "train.py") || strings.Contains(pack+w.read("out/training.json"), "1.bin") {
		t.Errorf("a file's name is in the results or in the pack:\n%s", pack)
	}

	f := newAgeingFederation(t)
	f.write("bern/config.toml", "program = '"+systemPython+"'\n"+f.read("bern/config.toml"))
	f.write("train.py", looksForFiles)
	f.write("runs/1.bin", "text")
	f.write("export/rows", "text")
	f.expect(f.run(exitOK, "study propose --home bern --exact --reads data --folder export --program '"+systemPython+" train.py'"), "looked for runs/1.bin")
}

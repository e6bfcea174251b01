package main

import (
	"testing"

	"consilium/internal/test/long"
)

const savesAfterFit = `
import consilium, csv, torch
rows = [row for row in csv.DictReader(open("patients.csv")) if row["age"]]
examples = torch.tensor([[float(row["age"]) / 100] for row in rows]), torch.tensor([int(row["readmitted"] == "yes") for row in rows])
model = torch.nn.Linear(1, 2)
consilium.fit(model, examples, torch.nn.CrossEntropyLoss(), optimizer=torch.optim.SGD(model.parameters(), lr=0.1), epochs=1)
torch.save(model.state_dict(), "model.pt")
`

func TestAHospitalLearnsWhatAScriptHasLeft(t *testing.T) {
	python := long.Torch(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("script.py", savesAfterFit)
	w.startTestnet("patients.csv --hospitals 3 --name pilot --program '" + python + " script.py'")
	w.latestStudy("testnet/hospital-1", 1)

	// The study has finished before the script's last lines begin, so watch may end while their files are still missing.
	w.expect(w.run(exitOK, "study watch pilot --home testnet/hospital-1"), "pilot: Finished.", "program-files")

	// The script has trained on all rows, including those that the node would have held out.
	w.expect(w.run(exitInput, "data held-out pilot --home testnet/hospital-1 --out split.csv"), "chooses its own test patients")
	if text := w.read("split.csv"); text != "" {
		t.Errorf("a split of %d bytes was written, want none", len(text))
	}
}

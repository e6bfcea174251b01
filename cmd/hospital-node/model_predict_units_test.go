package main

import (
	"strings"
	"testing"

	"consilium/internal/test/long"
)

func TestPredictMarksAUnitThatTheFileDoesNotShow(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.write("model.json", `{"question": "lm(y ~ weight)", "scale": "value", "outcome": {"variable": "y"},
		"network": {"columns": [{"name": "weight", "factors": [{"variable": "weight"}], "mean": 0, "sd": 1}], "weights": [0, 1]},
		"dictionary": {"variables": [{"name": "weight", "range": [40, 190]}]}}`)
	w.write("export.csv", "age,Weight\n"+strings.Repeat("50,160\n", 20))
	w.write("named.toml", "file = 'export.csv'\ncolumn.weight = 'Weight / 2'\n")
	w.run(exitOK, "init --home bern --outbound")
	w.run(exitOK, "data add named.toml --home bern")

	const predict = "predict new.csv --model model.json --home bern"
	w.write("new.csv", "age,weight\n50,100\n")
	w.expect(w.run(exitOK, predict), "prediction,replaced\n50,100,100,yes", "predict - ", "restore the header Weight", "--mapping ")

	w.write("new.csv", "age,Weight\n50,100\n")
	w.expect(w.run(exitOK, predict+" --mapping named.toml"), "prediction\n50,100,50\n")

	w.write("new.csv", "age,weight\n50,60\n") // converted, it would be out of range
	w.expect(w.run(exitOK, predict), "prediction\n50,60,60\n")
}

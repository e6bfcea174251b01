package main

import (
	"testing"

	"consilium/internal/test/long"
)

const flowerWithSettings = `
import numpy
from flwr.client import ClientApp, NumPyClient
first = lambda: [numpy.zeros(1, "f4")]

class Ward(NumPyClient):
    def __init__(self, context):
        self.run = context.run_config
    def fit(self, arrays, config):
        print("settings", self.run["model.passes"], self.run["size"], config["rate"])
        return ([arrays[0] + 1], 40, {})[:self.run["size"]]

app = ClientApp(Ward)
`

func TestAFlowerClientGetsItsSettingsOrIsToldWhatIsWrong(t *testing.T) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("ward.py", flowerWithSettings)
	w.write("pyproject.toml", "[tool.flwr.app.config]\nmodel.passes = 7\nsize = 2\n")
	check := func(code int, settings, want string) {
		t.Helper()
		const command = " -- " + systemPython + " -m consilium.flower ward:app --model ward:first"
		w.expect(w.run(code, "program check --file ward.py "+settings+command), want)
	}

	check(exitOK, "--setting size=3 --setting config.rate=0.5", "settings 7 3 0.5")
	check(exitFailed, "--setting size=3", "--setting config.rate=VALUE")
	check(exitFailed, "--setting config.rate=0.5", "fit must return three values")
}

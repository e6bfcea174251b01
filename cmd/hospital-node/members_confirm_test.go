package main

import (
	"testing"

	"consilium/internal/test/long"
)

func TestFlagsDeclareWhatAStudyReveals(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.startTestnet(threeTables + " --scheme paillier")
	const propose = "study propose --home testnet/bern --dictionary dictionary.toml --ask 'glm(readmitted ~ age, binomial)'"
	w.expect(w.run(exitFailed, propose+" --reveals chru"), "no hospital here has this name")
	w.run(exitOK, propose+" --reveals chur --reveals bern")
	w.expect(w.run(exitOK, propose+" --reveals bern --reveals chur --json"), `"proposed":false`)

	approve := "study approve --home testnet/aachen " + w.latestStudy("testnet/aachen", 1)
	w.expect(w.run(exitFailed, approve), "Chur's own totals")
	w.run(exitOK, approve+" --reveals bern --reveals chur")

	w.expect(w.run(exitOK, "invite erfurt --home testnet/bern"), "--reveals erfurt", "keys make")
}

//go:build long

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestLongScripts(t *testing.T) { runScripts(t, "long") }

// Killed with SIGKILL in any phase, a hospital recovers within 20 s and reaches the same state as the others. Of four hospitals
// one is killed; the example kills another in each phase, and all four twice.
func TestTestnetKillsInEveryPhase(t *testing.T) {
	r := prepareTestnet(t, filepath.Join("..", "..", "examples", "testnet-4.toml"))
	r.cmd.Args = append(r.cmd.Args, "--out", r.out)
	d := r.run(exitOK)
	r.good(8)
	killed := map[string]bool{}
	for _, round := range d.Rounds {
		for _, dropped := range round.Dropped {
			killed[dropped.Phase] = true
		}
	}
	if len(killed) != 8 {
		t.Errorf("killed in phases %v", killed)
	}
	for _, name := range []string{"report.json", "timeline.json", "report.html", "homes/roster.toml", "homes/east.log"} {
		if _, err := os.Stat(filepath.Join(r.out, name)); err != nil {
			t.Error(err)
		}
	}
}

// Three of seven hospitals are killed at once, in each of three phases.
func TestTestnetKillsThreeOfSeven(t *testing.T) {
	manifest := "hospitals = 7\ntolerate_dropouts = 3\nfaults = [\n"
	for i, phase := range []string{"commit", "attest", "open"} {
		for j := range 3 {
			manifest += fmt.Sprintf("%q, ", fmt.Sprintf("kill:%d@%d:%s+1", 1+(3*i+j)%7, i+1, phase))
		}
	}
	r := prepareTestnet(t, manifest+"]\n[study]\ntask = \"synthetic\"\nrounds = 4\n")
	r.cmd.Args = append(r.cmd.Args, "--out", r.out)
	r.run(exitOK)
	r.good(9)
}

// In a study on shares all members take part, and its sum counts as any other.
func TestStudyOnSharesRecordsItsSet(t *testing.T) {
	in := newTables(t)
	four := in.path("roster.toml")
	three := in.federation("north", "south", "east")
	in.all("on shares", in.study(four, "scheme = \"spdz\"\n"+whole, in.names...), exitOK, "")
	in.all("another roster", in.study(three, again, in.names[:3]...), exitInput, "west was in an earlier sum over this table")
	in.all("everybody is back", in.study(four, "scheme = \"spdz\"\n"+again, in.names...), exitOK, "")
}

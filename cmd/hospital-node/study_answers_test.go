package main

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
)

// pressures returns a table in which every so many patients have 0 for a pressure, or none.
func pressures(seed uint64, zeroEvery int) string {
	random := rand.New(rand.NewPCG(seed, 1))
	text := "age,pressure,died\n"
	for row := range 500 {
		pressure := int(125 + 12*random.NormFloat64())
		died := []string{"no", "yes"}[min(1, random.IntN(pressure)/80)]
		if zeroEvery > 0 && row%zeroEvery == 0 {
			pressure = 0
		}
		text += fmt.Sprintf("%d,%d,%s\n", 30+random.IntN(50), pressure, died)
	}
	return text
}

// offered returns the commands that a stop prints for the two answers on such zeros.
func (w *workspace) offered(printed string) (notMeasured, isReal string) {
	w.t.Helper()
	commands := regexp.MustCompile(`(?m)^    hospital-node (.*--answer.*)`).FindAllStringSubmatch(printed, -1)
	if len(commands) != 2 {
		w.t.Fatalf("want two commands in:\n%s", printed)
	}
	return commands[0][1], commands[1][1]
}

func TestAQuestionIsAnsweredByOneCommand(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const flags = " --outcome died --scheme shamir"
	w := newWorkspace(t, "guide")
	w.write("aachen.csv", pressures(1, 0))
	w.write("bern.csv", pressures(2, 0))
	w.write("chur.csv", pressures(3, 40))

	for _, tables := range []string{threeTables, "chur.csv"} {
		notMeasured, _ := w.offered(w.run(exitInput, "demo "+tables+flags+" --privacy 8"))
		w.run(exitOK, notMeasured)
	}
	w.expect(w.run(exitInput, "demo "+threeTables+flags+` --answer 'basel: row = "all"'`), "the tables are called aachen, bern and chur")

	notMeasured, _ := w.offered(w.run(exitInput, "testnet up "+threeTables+flags))
	w.startTestnet(strings.TrimPrefix(notMeasured, "testnet up "))
	w.run(exitOK, "study watch --home testnet/bern "+w.latestStudy("testnet/bern", 1))

	// A real node, which has imported the bare file.
	w.run(exitOK, "data add chur.csv --plain --home testnet/chur")
	w.run(exitOK, "study propose --home testnet/bern --privacy 2"+flags)
	name := w.latestStudy("testnet/chur", 2)
	approve := "study approve " + name + " --home testnet/chur"
	_, isReal := w.offered(w.run(exitFailed, approve))

	w.expect(w.run(exitInput, approve+` --answer 'recode.pressure = { 0 = "low" }'`), "is not taken")
	w.expect(w.run(exitOK, isReal), "Approved.", "500 patients")
	w.expect(w.read("testnet/chur/table.toml"), "confirm.pressure = [0]\n")

	// The text that came with a question could not list the table's new answers, so its answer approves nothing.
	wards := func(name string, seed uint64, zeroEvery int, wards ...string) {
		lines := strings.Split(strings.TrimSpace(pressures(seed, zeroEvery)), "\n")
		text := lines[0] + ",ward\n"
		for row, line := range lines[1:] {
			text += line + "," + wards[row%len(wards)] + "\n"
		}
		w.write(name+".csv", text)
	}
	wards("bern", 2, 0, "east", "west", "south")
	wards("chur", 3, 40, "east", "west", "harbour")
	w.run(exitOK, "study stop "+name+" --home testnet/bern")
	w.run(exitOK, "data add bern.csv --plain --home testnet/bern")
	w.run(exitOK, "data add chur.csv --plain --home testnet/chur")
	w.write("wards.toml", "[variable]\npressure = { range = [0, 300] }\nward = { levels = ['east', 'west', 'south'] }\ndied = { levels = ['no', 'yes'] }\n")
	w.run(exitOK, "study propose --home testnet/bern --name wards --dictionary wards.toml"+flags)
	approve = "study approve " + w.latestStudy("testnet/chur", 3) + " --home testnet/chur"
	_, isReal = w.offered(w.run(exitFailed, approve))
	w.expect(w.run(exitInput, isReal), "“harbour”", "not approved yet")
	w.expect(w.run(exitOK, approve), "Approved.")

	wards("chur", 3, 40, "east", "west", "cellar")
	w.expect(w.run(exitOK, "data add chur.csv --home testnet/chur"), "waits for a new approval")
	w.expect(w.run(exitFailed, approve), "the approver has not read")
	wards("chur", 4, 40, "east", "west", "harbour")
	w.expect(w.run(exitOK, "data add chur.csv --home testnet/chur"), "is already approved here")
}

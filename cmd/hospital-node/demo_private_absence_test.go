package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/testnet"
)

// privateSets runs a private demo, and returns the number of hospitals in each sum before the first gradient, and in each later one.
func privateSets(t *testing.T, flags string) (before, after []int, pauses testnet.QuorumPauses) {
	t.Helper()
	line := "demo ../../examples/dropouts/patients.csv --outcome readmitted --privacy 3 --json --quiet " + flags
	var out, errs strings.Builder
	if code := execute(t.Context(), strings.Fields(line), &out, &errs); code != exitOK {
		t.Fatalf("%s: exit code %d: %s", line, code, errs.String())
	}
	var report struct {
		Rounds []testnet.RoundResult
		Pauses testnet.QuorumPauses
	}
	require.NoError(t, json.Unmarshal([]byte(out.String()), &report))

	var sets []int
	for _, round := range report.Rounds {
		if round.Unopened == "" {
			sets = append(sets, len(round.Included))
		}
	}
	first := len(sets) - 23 // 22 gradients, and the check
	return sets[:first], sets[first:], report.Pauses
}

func TestAPrivateDemoGoesOnWithoutAHospitalUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)

	want := slices.Concat(slices.Repeat([]int{4}, 4), slices.Repeat([]int{3}, 11), slices.Repeat([]int{4}, 8))
	for _, flags := range []string{
		"--scheme paillier --drop 2@train5+11", "--scheme shamir --drop 2@train5:deal+11", "--scheme masked --drop 2@train5:mask+11",
	} {
		if _, sets, pauses := privateSets(t, flags); !slices.Equal(sets, want) || pauses != nil {
			t.Errorf("%s: the sums have %v hospitals, want %v; the pauses are %v", flags, sets, want, pauses)
		}
	}
}

func TestTheSumsBeforeAPrivateGradientWaitForAHospitalThatReturns(t *testing.T) {
	long.SkipIfShort(t)

	for _, flags := range []string{"--scheme paillier --drop 2@1:deal+11", "--scheme masked --drop 2@2+3s"} {
		before, after, pauses := privateSets(t, flags)
		if sets := slices.Concat(before, after); slices.Min(sets) != 4 || len(pauses) == 0 {
			t.Errorf("%s: the sums have %v hospitals, want 4 after a pause; the pauses are %v", flags, sets, pauses)
		}
	}
}

func TestTheSumsBeforeAPrivateGradientGoOnWithoutAHospitalThatIsLost(t *testing.T) {
	long.SkipIfShort(t)

	for flags, want := range map[string]int{
		"--scheme paillier --drop 2@1":              3,
		"--scheme masked --drop 2@0":                3,
		"--scheme shamir --drop 2@1 --helper relay": 4,
	} {
		before, after, _ := privateSets(t, flags) // whether the short wait shows as a pause depends on the machine's speed
		if sets := slices.Concat(before[1:], after); slices.Min(sets) != want || slices.Max(sets) != want {
			t.Errorf("%s: the sums after the count have %v members, want %d", flags, sets, want)
		}
	}

	const ofThree = "demo ../../examples/dropouts/patients.csv --outcome readmitted --hospitals 3 --helper relay --drop 1@3"
	if printed := typeCommand(t, exitInput, strings.Fields(ofThree)...); !strings.Contains(printed, "needs 4 of the 4") {
		t.Errorf("two hospitals and a helper are not refused: %s", printed)
	}
}

func TestASweepReportsTheWaitBeforeTheFirstGradient(t *testing.T) {
	long.SkipIfShort(t)

	for drop, want := range map[string]string{"2@2+2h": `4\.0 +8\d % +2\.[45] h`, "2@2": `3\.0 +9\d % +24 h`} {
		printed := typeCommand(t, exitOK, strings.Fields("sim "+privateSweepLine+"--verbose --drop "+drop)...)
		if !regexp.MustCompile(want).MatchString(printed) || !strings.Contains(printed, "for all, before the first gradient") {
			t.Errorf("--drop %s: want a row with %q, and the cause of the pause, in\n%s", drop, want, printed)
		}
	}
}

// Real nodes must end in the state of the simulation, in which the helper is no hospital.
func TestAPrivateSweepHasAHelper(t *testing.T) {
	long.SkipIfShort(t)

	w := &workspace{t: t, dir: t.TempDir()}
	printed := typeCommand(t, exitOK, strings.Fields("sim "+privateSweepLine+"--verbose --helper relay --mode virtual --out "+w.dir)...)
	w.expect(printed, "4 hospitals and 1 helper", " 4.0 ")
}

// The large hospital misses all gradients but the first, and its patients differ from the others', so the saved model is poor.
func TestThePrivateRowOfADemoIsTheSavedModel(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	random := rand.New(rand.NewPCG(1, 2))
	for _, h := range []struct {
		name     string
		patients int
		effect   float64
	}{{"large", 3000, 2}, {"ash", 700, -2}, {"birch", 700, -2}, {"cedar", 700, -2}} {
		var text strings.Builder
		text.WriteString("marker,ill\n")
		for range h.patients {
			marker := random.NormFloat64()
			fmt.Fprintf(&text, "%.3f,%t\n", marker, h.effect*marker+random.NormFloat64() > 0)
		}
		w.write(h.name+".csv", text.String())
	}

	auc := func(flags string) float64 {
		printed := w.run(exitOK, "demo large.csv ash.csv birch.csv cedar.csv --outcome ill --scheme shamir"+flags)
		return figuresAfter(t, printed, `all together, private +[\d,]+ +(\S+)`)[0]
	}
	if whole, without := auc(""), auc(" --drop large@train2"); !(whole > 0.53 && without < 0.47) {
		t.Errorf("the private row has an AUC of %v, and of %v without the large hospital", whole, without)
	}
}

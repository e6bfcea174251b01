package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/testnet/comparison"
)

// figuresAfter returns the numbers that the groups of a pattern match.
func figuresAfter(t *testing.T, text, pattern string) (figures []float64) {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("want %s in:\n%s", pattern, text)
	}
	for _, group := range match[1:] {
		x, err := strconv.ParseFloat(group, 64)
		require.NoError(t, err)
		figures = append(figures, x)
	}
	return figures
}

func TestADemoEndsWithItsComparisonAndTheNextStep(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.write("new.csv", w.read("dresden.csv"))
	const demo = "demo " + threeTables + " --outcome readmitted --exact --rounds 8"
	const method = "Each hospital holds back"

	// The table is computed in the clear, and the line from the nodes' sums.
	printed := w.run(exitOK, demo+" --verbose")
	line := slices.Concat(figuresAfter(t, printed, `\n +accuracy +([\d.]+)`), figuresAfter(t, printed, `readmitted = yes with an AUC of ([\d.]+)`))
	joint := figuresAfter(t, printed, `chur alone.*\n +all together +[\d,]+ +(\S+) +(\S+)`)
	alone := figuresAfter(t, printed, `bern alone +[\d,]+ +(\S+) +(\S+)`)
	if !(math.Abs(line[0]-joint[0]) <= 0.006 && math.Abs(line[1]-joint[1]) <= 0.015) || slices.Equal(alone, joint) {
		t.Errorf("the line has %v, all together %v, and Bern alone %v", line, joint, alone)
	}
	w.expect(printed, method)

	// The short form has one AUC for the model.
	printed = w.run(exitOK, demo+" --out model")
	if auc := figuresAfter(t, printed, `all together +[\d,]+ +(\S+)`)[0]; auc != joint[1] || strings.Count(printed, "AUC") != 1 {
		t.Errorf("want only the AUC %v in:\n%s", joint[1], printed)
	}
	for _, unwanted := range []string{method, "Warning", "network", "Equation", "Again"} {
		if strings.Contains(printed, unwanted) {
			t.Errorf("want no %q in:\n%s", unwanted, printed)
		}
	}
	w.followAdvice(printed)
	w.expect(w.read("model/index.html"), method, "The model's equation", "<strong>Joining ")

	var document struct {
		Answers    []struct{ Note, Text string }
		Comparison comparison.Table
		Caveat     string
	}
	require.NoError(t, json.Unmarshal([]byte(w.run(exitOK, demo+" --json --quiet")), &document))
	if a := document.Answers[0]; !strings.Contains(a.Note, method) || !strings.Contains(a.Text, fmt.Sprintf("AUC %.2f", line[1])) {
		t.Errorf("the JSON has %+v, want the whole note and the terminal's AUC", a)
	}

	if table := document.Comparison; len(table.Alone) != 3 || !(math.Abs(table.Together[0].Metrics["auc"]-joint[1]) <= 0.0005) {
		t.Errorf("the JSON has %+v, want three hospitals and the AUC %v", table, joint[1])
	}
	w.expect(document.Caveat, "could read another's update")

	w.expect(w.run(exitOK, demo+" --outcome age --verbose"), "MSE", "R²")
}

func TestADemoReadsLikeATraining(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	const demo = "demo patients.csv --outcome readmitted --exact --model mlp --scheme shamir --rounds 12"
	printed := w.run(exitOK, demo+" --drop 2@train4+1 --without sex,smoker,systolic")
	w.expect(printed, "The model leaves out", "Shamir secret shares; any 3 nodes", "could read another's update")

	opening := regexp.MustCompile(`(?s)Training a neural network to predict readmitted = yes.*?\n  rounds 1-3`).FindString(printed)
	if count := len(strings.Fields(opening)); count == 0 || count > 130 || strings.Contains(printed, "nnet(") {
		t.Errorf("want at most 130 words before the first round, got %d, and no call:\n%s", count, printed)
	}
	if unwanted := regexp.MustCompile(`question|\bask\b|(s|min) left|inferred`).FindString(printed); unwanted != "" {
		t.Errorf("want no %q in:\n%s", unwanted, printed)
	}

	printed = w.run(exitOK, demo+" --verbose")
	if losses := figuresAfter(t, printed, `(?s)round 4 of .*?test loss (\S+).*round 12 of .*?test loss (\S+)`); !(losses[1] < losses[0]) {
		t.Errorf("the test losses are %v, want them to fall", losses)
	}
	w.expect(printed, "Neural network with 8 hidden units", "The dot stands for age,", "nnet(readmitted ~ .")
}

func TestAPrivateDemoEndsWithItsMethodWithoutNoise(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	printed := w.run(exitOK, "demo "+threeTables+" dresden.csv --outcome readmitted --privacy 8 --scheme shamir --out model --verbose")
	w.expect(printed, "Regression; 4 hospitals", "round 22 of 22", "22 were training steps",
		"estimated through noise", "bern alone", "trained by the same method")
	if sums := figuresAfter(t, printed, `(\d+) sums in`)[0]; sums != 32 && sums != 33 { // noise can feign patients with several rows
		t.Errorf("it has taken %v sums, want 32 or 33", sums)
	}
	w.expect(w.read("model/index.html"), "A regression predicts readmitted = yes with an AUC of", "estimated through noise from the training patients")
	for _, page := range []string{"model/index.html", "model/report.html"} {
		w.expect(w.read(page), "epsilon = 8, delta = 0.00001", "all together, private", "Choosing a threshold")
	}
	w.expect(w.read("model/model-1.json"), `"epsilon": 8`)
	for _, untrue := range []string{"The remedies are", "All other rounds wait"} {
		if strings.Contains(printed, untrue) {
			t.Errorf("a private demo prints %q:\n%s", untrue, printed)
		}
	}

	exact := figuresAfter(t, printed, `all together, no noise +2,000 +\S+ +(\S+)`)[0]
	private := figuresAfter(t, printed, `all together, private +2,000 +\S+ +(\S+)`)[0]
	if !(math.Abs(exact-private) <= 0.05) {
		t.Errorf("the private AUC is %v, want one near the exact %v", private, exact)
	}
	w.expect(w.read("model/model-1.json"), `"cutoff": `)
	w.run(exitOK, "predict dresden.csv --model model")
}

func TestASweepDescribesAScriptedAbsence(t *testing.T) {
	const sweep = "sim ../../examples/guide/bern.csv --outcome readmitted --exact --rounds 25 --runs 1 --verbose "
	w := &workspace{t: t}
	w.expect(typeCommand(t, exitInput, strings.Fields(sweep+"--away 0 --hospitals 4,8")...), "--hospitals 4 and then --hospitals 8")
	w.expect(typeCommand(t, exitInput, strings.Fields(sweep+"--away c:0.5")...), `away = "0.5" in its [[hospital]]`)

	long.SkipIfShort(t)
	printed := typeCommand(t, exitOK, strings.Fields(sweep+"--drop 2@train3+1")...)
	w.expect(typeCommand(t, exitOK, strings.Fields(sweep+"--rounds 2 --away 0,0.1 --out "+t.TempDir())...), "Training alone, the best hospital")
	if auc := figuresAfter(t, printed, `AUC +in a sum.*\n.* (0\.\d+) +3\.9\d `)[0]; !(auc > 0.5) || strings.Contains(printed, "random outage") {
		t.Errorf("want an AUC, and no random outages:\n%s", printed)
	}
}

func TestADemoOffersAnotherSeedAfterAPoorOptimum(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	printed := w.run(exitOK, "demo aachen.csv chur.csv dresden.csv --outcome readmitted --exact --model mlp --seed 19")
	line := regexp.MustCompile(`aachen alone is clearly better.*\n +hospital-node (.*)`).FindStringSubmatch(printed)
	if line == nil {
		t.Fatalf("want a line with another seed in:\n%s", printed)
	}

	before := figuresAfter(t, printed, `all together +[\d,]+ +(\S+)`)
	if after := figuresAfter(t, w.run(exitOK, line[1]), `AUC of ([\d.]+) \(`); !(after[0] > before[0]) {
		t.Errorf("the AUC goes from %v to %v", before, after)
	}
}

func TestADemoNamesThePartnersThatContradictMergedStages(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	for i, name := range []string{"a.csv", "b.csv", "c.csv"} {
		rows := "age,stage,referred,died\n50,,no,no\n"
		for row := range 300 {
			isReferred := i == 0 && row%4 == 3 || i > 0 && row%5 == 0
			word := map[bool]string{false: "no", true: "yes"}
			rows += fmt.Sprintf("%d,%s,%s,%s\n", 30+row*7%53, []string{"I", "II", "III", "IV"}[row%4], word[isReferred], word[row%7 <= row%4])
		}
		w.write(name, rows)
	}

	const demo = "demo a.csv b.csv c.csv --exact --outcome died"
	printed := w.run(exitOK, demo)
	const contradicts = ": Stage: the model tells I and IV apart only by Referred"
	if w.expect(printed, "\nb"+contradicts, "\nc"+contradicts, "--without referred"); strings.Contains(printed, "\na"+contradicts) {
		t.Errorf("the proposer contradicts itself:\n%s", printed)
	}
}

func TestTheWidestTableIsRefusedWithItsLimit(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	var text strings.Builder
	for row := range 13 {
		for column := 1; column < table.MostColumns; column++ {
			if row == 0 {
				fmt.Fprintf(&text, "probe%dx,", column)
			} else {
				fmt.Fprintf(&text, "%d.5,", row*column%89+row)
			}
		}
		text.WriteString([]string{"ill", "yes", "no"}[min(row, 1+row%2)] + "\n")
	}
	file := filepath.Join(t.TempDir(), "wide.csv")
	require.NoError(t, os.WriteFile(file, []byte(text.String()), 0o600))

	if out := typeCommand(t, exitInput, "demo", file, "--outcome", "ill", "--exact"); !strings.Contains(out, "at most 200: leave some out") {
		t.Errorf("got %.500s, want the limit and the next step", out)
	}
}

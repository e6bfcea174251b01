package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

var (
	baselineRow = regexp.MustCompile(`(\S+ alone|all together, no noise) +([\d,]+) +(0\.\d+) +(0\.\d+)`)
	htmlTag     = regexp.MustCompile(`<[^>]*>`)
)

// baselinesIn returns the accuracy and the AUC of each model without noise in a closing table.
func baselinesIn(text string) (figures []string) {
	for _, row := range baselineRow.FindAllStringSubmatch(text, -1) {
		figures = append(figures, row[3], row[4])
	}
	return figures
}

func TestEveryRehearsalHasTheSameBaselines(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	const study = "patients.csv --outcome readmitted --model mlp --scheme shamir --seed 1"
	printed := w.run(exitOK, "demo --verbose "+study)
	want := baselinesIn(printed)
	if alone := figuresAfter(t, printed, `hospital-1 alone +500 +\S+ +(\S+)`)[0]; len(want) != 10 || !(alone > 0.92) {
		t.Fatalf("want five models without noise, and an AUC above 0.92 for 500 patients alone:\n%s", printed)
	}

	w.run(exitOK, "sim "+study+" --away 0 --runs 1 --out sweep")
	type metrics struct{ Accuracy, AUC float64 }
	var saved struct {
		Baselines struct {
			Alone  []metrics
			Pooled metrics
		}
	}
	require.NoError(t, json.Unmarshal([]byte(w.read("sweep/runs/baselines-seed-1.json")), &saved))
	var swept []string
	for _, m := range append(saved.Baselines.Alone, saved.Baselines.Pooled) {
		swept = append(swept, fmt.Sprintf("%.3f", m.Accuracy), fmt.Sprintf("%.3f", m.AUC))
	}
	if !slices.Equal(swept, want) {
		t.Errorf("the sweep has %v, want the demo's %v", swept, want)
	}

	up := w.startTestnet(study)
	w.latestStudy("testnet/hospital-2", 1)
	watch := w.start("study watch --home testnet/hospital-2")
	address := regexp.MustCompile(`http://\S+`).FindString(up.output())
	var page string
	await.Until(t, "the testnet's page has the table", func() bool {
		response, err := http.Get(address)
		require.NoError(t, err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)

		page = htmlTag.ReplaceAllString(string(text), " ")
		return strings.Contains(page, "all together, private")
	})
	if shown := baselinesIn(page); !slices.Equal(shown, want) {
		t.Errorf("the testnet has %v, want the demo's %v", shown, want)
	}
	if strings.Contains(page, "AUC of") {
		t.Errorf("the page has a second AUC beside its table:\n%s", page)
	}

	up.prints("hospital-node predict")
	w.expect(up.output(), "Joining ", "one hospital alone", "epsilon = 3")
	expectAtMost(t, up.output(), 20, 170)

	results := w.run(exitOK, "study results --home testnet/hospital-2 "+w.latestStudy("testnet/hospital-2", 1))
	w.expect(results, "with an estimated AUC", "events at Hospital-2", "epsilon = 3", "Report: ", "hospital-node predict")
	expectAtMost(t, results, 12, 110)
	watch.wait()
	w.expect(watch.output(), results)
	expectAtMost(t, watch.output(), 16, 130)
}

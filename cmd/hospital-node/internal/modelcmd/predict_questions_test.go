package modelcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestPredictAsksForTheDecimalMarkAndTheUnit(t *testing.T) {
	// Both models predict x. The centre of the network is 50.
	regression := func(keys string) string {
		return `{"question": "lm(y ~ x)", "scale": "value", "outcome": {"variable": "y"},
			"coefficients": [{"name": "x", "factors": [{"variable": "x"}], "estimate": 1}],
			"dictionary": {"variables": [{"name": "x", "range": [0, 9000]` + keys + `}]}}`
	}
	network := func(keys string) string {
		return `{"question": "nnet(y ~ x)", "scale": "value", "outcome": {"variable": "y"}, "network": {"weights": [50, 4],
			"columns": [{"name": "x", "factors": [{"variable": "x"}], "mean": 50, "sd": 4}], "missing": "typical", "tolerant": true},
			"dictionary": {"variables": [{"name": "x", ` + keys + `}]}}`
	}
	const confirm, wide = `confirm.x = ["unit"]`, `"range": [0, 1200]`

	for name, c := range map[string]struct {
		model, format    string // of row 10 to 49
		question, answer string
		first            float64
	}{
		"three decimals":    {regression(""), "2.1%d", "may be about one", `decimal = "."`, 2.11},
		"thousands":         {regression(""), "2.1%d", "may be about one", `decimal = ","`, 2110},
		"a skewed marker":   {regression(`, "magnitude": 1000, "skewed": true`), "%d", "far below", `column.x = "x * 100"`, 1000},
		"pounds":            {regression(`, "magnitude": 56`), "1%d", "times the dictionary's magnitude", confirm, 110},
		"above the centre":  {network(wide), "5%d.5", "typically 530 here, but 50 in the model", `column.x = "x / 10"`, 51.05},
		"below the centre":  {network(wide), "1.%d", "typically 1.3 here", confirm, 1.1},
		"out of range":      {network(`"range": [0, 90]`), "5%d", "40 of 40 values lie outside", `column.x = "x / 10"`, 51},
		"two decimals":      {model: regression(""), format: "2.%d", first: 2.1},
		"the same unit":     {model: network(wide + `, "magnitude": 30`), format: "%d", first: 10},
		"a grid of another": {model: regression(`, "magnitude": 1`), format: "80%.0s", first: 80},
	} {
		t.Run(name, func(t *testing.T) {
			rows := "id;x\n"
			for i := 10; i < 50; i++ {
				rows += fmt.Sprintf("p%d;"+strings.Replace(c.format, "%d", "%s", 1)+"\n", i, fmt.Sprint(i))
			}
			f := &predictFlags{file: filepath.Join(t.TempDir(), "model.json"), patients: cli.StdinName}
			require.NoError(t, os.WriteFile(f.file, []byte(c.model), 0o600))
			predict := func() (*predictReport, error) {
				return runPredict(t.Context(), &cli.App{Stdin: strings.NewReader(rows), Stdout: io.Discard, Stderr: io.Discard, JSON: true}, f)
			}

			r, err := predict()
			if c.question != "" {
				open, is := errors.AsType[*table.QuestionsError](err)
				if !is || len(open.Questions) != 1 || !strings.Contains(open.Questions[0].Text, c.question) {
					t.Fatalf("got %v, want one question with %q", err, c.question)
				}
				f.answers = []string{c.answer}
				r, err = predict()
			}
			require.NoError(t, err)
			if got := float64(r.Predictions[0]); !(got-c.first < 1e-9 && c.first-got < 1e-9) {
				t.Errorf("the first prediction is %v, want %v", got, c.first)
			}
		})
	}
}

func TestTimesInAnotherUnitAreNotScored(t *testing.T) {
	for decile, isScored := range map[int]bool{30: true, 1000: false} {
		model := strings.Replace(survivalModel("nnet(Surv(days, died) ~ x)", "died", "yes"), `"followed"`,
			fmt.Sprintf(`"ninth_decile": %d, "followed"`, decile), 1)
		score, _ := scoreAt(t, model, survivalRows("yes", "no"), 10)
		if (score.Survival != nil) != isScored || strings.Contains(score.Reason, `confirm.days = ["unit"]`) == isScored {
			t.Errorf("with the ninth decile %d, got %+v, want figures: %v", decile, score, isScored)
		}
	}
}

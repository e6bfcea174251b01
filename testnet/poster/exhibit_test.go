package poster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/figure"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// invented is an exhibit without an experiment.
type invented struct {
	drawn
	name string
}

func (i *invented) Section() Section {
	return Section{Title: "Title", Answer: "Answer " + i.name, Head: []string{"a", "b"}, Rows: [][]string{{"1", "for the page"}}, Long: 1}
}

func (i *invented) Figure() *figure.Figure {
	return &figure.Figure{
		Curves: []figure.Curve{
			{Name: "one, long, on shares", X: []float64{1, 2}, Y: []float64{1, 2}},
			{Name: "two", Style: figure.Dashed},
		},
	}
}

// An interrupted run of all experiments leaves a page of the finished ones. The page names the others.
func TestPosterPageGrows(t *testing.T) {
	long.SkipIfShort(t)

	dir := t.TempDir()
	r := &allReport{dir: dir, Report: filepath.Join(dir, "report.html")}
	for done, want := range []string{"Done so far: 1 of 7 " +
		"experiments.", "2 of 7", "3 of 7", "4 of 7", "5 of 7", "6 of 7", "the explosion that it left open has a cure"} {
		name := r.missing()[0]
		require.NoError(t, r.add(name, &invented{name: name}, Options{Seed: 1}))
		text, err := os.ReadFile(r.Report)
		require.NoError(t, err)
		page := string(text)
		for _, says := range []string{
			want, "Answer " + name, `stroke-dasharray="5 3 "/></svg>two</li>`, "one, long, on " +
				"shares</li>", "<td>for the page</td>", "hospital-node reproduce " + name,
		} {
			if !strings.Contains(page, says) {
				t.Errorf("after %s the page does not say %q", name, says)
			}
		}
		if missing := strings.Contains(page, "Not done yet"); missing != (done < 6) {
			t.Errorf("after %s: not done yet: %v", name, missing)
		}
	}
	if text := (&invented{}).Section().text(); strings.Contains(text, "for the page") {
		t.Errorf("the terminal shows what only a page has room for: %s", text)
	}
}

// The command that repeats an experiment has exactly the flags that change it.
func TestAgain(t *testing.T) {
	opt := Options{Data: "data", Quick: true, Bits: 512, Seed: 7, AsPublished: true}
	for name, want := range map[string]string{
		"table1":     "table1 --data DIR --as-published --quick --bits 512",
		"xor":        "xor --quick --bits 512 --seed 7",
		"reference1": "reference1 --quick --seed 7",
	} {
		if got := again(name, opt); got != "hospital-node reproduce "+want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// A training that a check kept from exploding did leave the interval, and its line says so.
func TestCheckedTrainingSaysThatItLeft(t *testing.T) {
	at := 305
	for want, run := range map[string]ExplosionRun{
		"4 times, undone": {On: "shares", Halvings: 4}, "305": {On: "shares", LeftAt: &at}, "never": {On: "shares"},
	} {
		if got := run.columns()[3]; got != want {
			t.Errorf("left the interval: %s, want %s", got, want)
		}
	}
}

package testnet

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/testnet/sweep"
)

const comparedSweep = "hospitals = 4\naway = [0, 0.3]\nruns = 1\n[study]\ntask = \"synthetic\"\nrounds = 3\nseed = 1\n"

func readText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func TestASweepComparesSchemesAndThresholds(t *testing.T) {
	long.SkipIfShort(t)

	manifest := write(t, comparedSweep, nil)
	opt := SweepOptions{Dir: t.TempDir(), Schemes: []string{"shamir", "paillier"}, Dropouts: []int{0, 1}}
	report, err := SweepFile(t.Context(), manifest, opt)
	require.NoError(t, err)

	for _, file := range []string{"runs.csv", "rounds.csv", "hospitals.csv"} {
		text := readText(t, opt.Dir, file)
		if !strings.HasPrefix(text, "away,scheme,tolerate_dropouts,seed,") || !strings.Contains(text, "\n0.3,paillier,1,1,") {
			t.Errorf("%s is\n%s", file, text)
		}
	}
	for _, file := range []string{"quality.svg", "duration.svg", "overview.svg", "quality-by-round.svg", "quality-by-time.svg"} {
		if text := readText(t, opt.Dir, file); !strings.Contains(text, "shamir, tolerating 0") || !strings.Contains(text, "paillier, tolerating 1") {
			t.Errorf("%s lacks the line of a variant", file)
		}
	}
	if seconds := column(t, opt.Dir, "runs.csv", "estimated_processor_seconds"); !(0 < seconds[0] && seconds[0] < seconds[2]) {
		t.Errorf("the estimates are %v, want more for paillier than for shamir", seconds)
	}
	if text := report.Text(); !strings.Contains(text, "is an estimate") {
		t.Errorf("the report is\n%s", text)
	}

	// The last variant gives what a sweep of its values alone gives, which has neither the columns nor the estimate.
	alone := t.TempDir()
	sweepInto(t, alone, write(t, "tolerate_dropouts = 1\n"+comparedSweep+"scheme = \"paillier\"\n", nil))
	replayed := t.TempDir()
	sweepInto(t, replayed, filepath.Join(opt.Dir, "runs", "paillier-tolerate-1-away-0.3-seed-1.toml"))
	for _, name := range []string{"seconds", "mb_each", "loss"} {
		want := column(t, opt.Dir, "runs.csv", name)[7]
		if a, b := column(t, alone, "runs.csv", name)[1], column(t, replayed, "runs.csv", name)[0]; a != want || b != want {
			t.Errorf("%s is %v alone and %v replayed, want %v", name, a, b, want)
		}
	}
	if text := readText(t, alone, "runs.csv"); !strings.HasPrefix(text, "away,seed,") || strings.Contains(text, "estimated") {
		t.Errorf("a single variant has\n%s", text)
	}

	// A run ends at its own time, and until then it has the absences of all others.
	var first []sweep.Attendance
	for _, name := range []string{"shamir-tolerate-1", "shamir-tolerate-0", "paillier-tolerate-1"} {
		var saved struct{ Run sweep.Run }
		require.NoError(t, json.Unmarshal([]byte(readText(t, opt.Dir, "runs", name+"-away-0.3-seed-1.json")), &saved))
		if first == nil {
			first = saved.Run.Hospitals
		}
		compared := 0
		for i, h := range saved.Run.Hospitals {
			for k := range min(len(h.Absences), len(first[i].Absences)) {
				if compared++; h.Absences[k].From != first[i].Absences[k].From {
					t.Errorf("%s: %s has the absences %v, want %v", name, h.Name, h.Absences, first[i].Absences)
				}
			}
		}
		if compared == 0 {
			t.Errorf("%s has no absence", name)
		}
	}

	if again, err := SweepFile(t.Context(), manifest, opt); err != nil || again.Reused != 8 || again.Text() != report.Text() {
		t.Errorf("the same sweep again: %+v, %v", again, err)
	}
}

func TestAMistakeInAnyVariantStopsTheSweepAtOnce(t *testing.T) {
	for want, opt := range map[string]SweepOptions{
		"tolerating 3: ": {Dropouts: []int{1, 3}},
		"spdz: ":         {Schemes: []string{"shamir", "spdz"}},
		"shamri: ":       {Schemes: []string{"masked", "shamri"}},
	} {
		opt.Progress = func(int, int) { t.Errorf("%sthe sweep has begun", want) }
		if _, err := SweepFile(t.Context(), write(t, comparedSweep, nil), opt); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want an error that begins with %q", err, want)
		}
	}
}

func TestOnlyPaillierKeepsTheKeyHybrid(t *testing.T) {
	var m Manifest
	m.Study.Hybrid = true
	got := convert(SweepOptions{Schemes: []string{"masked", "paillier"}}.choices(), func(c sweep.Choice) bool { return withChoice(m, c).Study.Hybrid })
	if !slices.Equal(got, []bool{false, true}) {
		t.Errorf("hybrid is %v under masked and paillier", got)
	}
}

package sweep

import (
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/testnet/availability"
)

// inventedRuns returns a finished run for each loss. A run whose loss is NaN has no model.
func inventedRuns(away float64, minutes int, losses ...float64) (runs []*Run) {
	for _, loss := range losses {
		run := &Run{Away: away, Finished: true, Duration: time.Duration(minutes) * time.Minute, Hospitals: make([]Attendance, 1)}
		if !math.IsNaN(loss) {
			metrics := Metrics{lossMetric: loss, accuracyMetric: 1 - loss}
			run.Scores = &Scores{All: metrics, Hospitals: []Metrics{metrics}, Tested: []int{100}}
			run.Rounds = []Round{{Trains: 1, End: run.Duration / 2, Metrics: metrics}, {Trains: 2, End: run.Duration, Metrics: metrics}}
		}
		runs = append(runs, run)
	}
	return runs
}

// withEach applies a change to the runs, and returns them.
func withEach(runs []*Run, change func(*Run)) []*Run {
	for _, run := range runs {
		change(run)
	}
	return runs
}

func underScheme(scheme string, runs []*Run) []*Run {
	return withEach(runs, func(run *Run) { run.choice.Scheme = scheme })
}

func TestTheTextBeginsWithATrueConclusion(t *testing.T) {
	none := math.NaN()
	stall := func(run *Run) { run.Finished = false }
	stopEarly := func(run *Run) { run.Rounds = run.Rounds[:1] }
	drop := func(run *Run) { run.Hospitals[0].Absences = []availability.Interval{{To: time.Minute}} }
	warn := func(run *Run) { run.Cautions = []string{editedCaution, otherSetsCaution} }
	note := func(run *Run) { run.Cautions = []string{asCaution(curve.NotCompared)} }

	present := inventedRuns(0, 10, 0.29, 0.31)
	absent := inventedRuns(0.3, 20, 0.45, 0.55)
	stalled := withEach(inventedRuns(0.3, 90, 0.9, 0.9), stall)
	dropped := withEach(inventedRuns(0, 10, 0.29, 0.31), drop)
	const (
		at30   = "At 30 % absence, the median run takes 20 min"
		nobody = "; the real absence meanwhile is 0 %."
		slower = at30 + " instead of 10 min at 0 %" + nobody
		rises  = " The mean loss rises from 0.300 to 0.500."
		worse  = slower + rises
		atZero = "At 0 % absence, the median run takes 10 min. The mean loss is 0.300."
		given  = "With the given absences, the median run takes 10 min; the real absence meanwhile is 10 %. The mean loss is 0.300."
	)

	for name, c := range map[string]struct {
		runs      []*Run
		elsewhere int // runs that other shards have
		want      string
	}{
		"rates in any order": {
			runs: slices.Concat(absent, present, inventedRuns(0.1, 15, 0.4, 0.4)),
			want: worse,
		},
		"no rate of 0, and a gain by chance": {
			runs: slices.Concat(inventedRuns(0.1, 20, 0.51, 0.53), absent),
			want: at30 + ", as at 10 %" + nobody + " The mean loss falls from 0.520 to 0.500, within the variation between seeds.",
		},
		"a wait, and fewer absences than the rate": {
			runs: slices.Concat(present, withEach(inventedRuns(0.3, 20, 0.45, 0.55), func(run *Run) { drop(run); run.StartWait = 3 * time.Hour })),
			want: "At 30 % absence, the median run waits 3.0 h for all hospitals, and then takes 20 min instead of 10 min at 0 %; " +
				"the real absence meanwhile is 5.0 %." + rises,
		},
		"a change that is rounded away": {
			runs: slices.Concat(present, inventedRuns(0.3, 20, 0.29, 0.3101)),
			want: slower + " The mean loss stays at 0.300.",
		},
		"statistical questions": {
			runs: slices.Concat(inventedRuns(0, 10, none, none), inventedRuns(0.3, 20, none, none)),
			want: slower,
		},
		"no model at one rate": {
			runs: slices.Concat(present, inventedRuns(0.3, 20, none, none)),
			want: slower + " At 30 %, the loss is missing for 2 finished runs.\n" +
				"The trainings stopped after 0 to 2 rounds, so a short duration may mean an early stop.",
		},
		"given absences stall some runs": {
			runs: slices.Concat(dropped, withEach(inventedRuns(0, 90, 0.9), stall)),
			want: given + " With the given absences alone, only 2 of 3 runs finished, and the figures leave out the rest.",
		},
		"early stops": {
			runs: slices.Concat(present, withEach(inventedRuns(0.3, 20, 0.45, 0.55), stopEarly)),
			want: worse + "\nThe trainings stopped after 1 to 2 rounds, so a short duration may mean an early stop.",
		},
		"some runs stall": {
			runs: slices.Concat(present, absent, stalled),
			want: worse + " At 30 %, only 2 of 4 runs finished, and the figures leave out the rest.",
		},
		"one rate stalls": {
			runs: slices.Concat(present, stalled),
			want: atZero + " At 30 %, no run finished.",
		},
		"all runs stall": {
			runs: stalled,
			want: "No run finished.",
		},
		"one run": {
			runs: inventedRuns(0, 10, 0.3),
			want: atZero + "\nEach result comes from a single run, and another seed may change it.",
		},
		"a scripted dropout": {
			runs: dropped,
			want: given,
		},
		"a scripted dropout beside rates": {
			runs: slices.Concat(dropped, absent),
			want: slower + " The runs at 0 % have absences too." + rises,
		},
		"a shard": {
			runs:      present,
			elsewhere: 4,
			want:      atZero + "\nThese are 2 of 6 runs: other shards have the rest.",
		},
		"warnings and a note": {
			runs: slices.Concat(withEach(inventedRuns(0, 10, 0.3), warn), withEach(inventedRuns(0, 10, 0.3), note)),
			want: atZero + "\nThere is a warning below for 1 of 2 runs.",
		},
		"variants": {
			runs: slices.Concat(
				underScheme("shamir", inventedRuns(0, 10, 0.3, 0.3)),
				underScheme("masked", withEach(inventedRuns(0, 10, none, none), stall))),
			want: "Shamir: " + atZero + "\nMasked: No run finished.\n" +
				"All schemes add exactly, but their timing can change which hospitals are in a sum.",
		},
	} {
		r := &Report{runs: c.runs, Done: len(c.runs), Planned: len(c.runs) + c.elsewhere}
		if got, _, _ := strings.Cut(r.Brief(), "\n\n"); got != c.want {
			t.Errorf("%s: the report begins with\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func TestThePageBeginsWithTheConclusionAndRepeatsNoSentence(t *testing.T) {
	prose := regexp.MustCompile(`<(?:p|figcaption)>([^<]+)`)
	for _, schemes := range [][]string{{""}, {"shamir", "masked"}} {
		r := &Report{}
		for _, away := range []float64{0, 0.3} {
			for i, scheme := range schemes {
				r.runs = append(r.runs, underScheme(scheme, inventedRuns(away, 10, 0.3+away, 0.4+away+0.1*float64(i)))...)
			}
		}

		dir := t.TempDir()
		require.NoError(t, r.Write(dir))
		content, err := os.ReadFile(filepath.Join(dir, curve.PageFile))
		require.NoError(t, err)
		page := string(content)

		paragraphs := prose.FindAllStringSubmatch(page, -1)
		if got, want := paragraphs[0][1], r.conclusion()[0]; got != want {
			t.Errorf("%q: the page begins with %q, want %q", schemes, got, want)
		}
		if got := strings.Count(page, "<figure>"); got != 9 {
			t.Errorf("%q: the page has %d figures, want 9", schemes, got)
		}
		if !strings.Contains(page, "</svg>"+map[bool]string{false: "30 % away", true: "masked"}[r.compares()]+"</li>") {
			t.Errorf("%q: the page has no legend as text", schemes)
		}
		for _, paragraph := range paragraphs {
			for sentence := range strings.SplitSeq(strings.TrimSpace(paragraph[1]), ". ") {
				if count := strings.Count(page, sentence); count > 1 {
					t.Errorf("%q: the page has %q %d times, want once", schemes, sentence, count)
				}
			}
		}
	}
}

func TestOnlyAProgramsCaptionMentionsBatches(t *testing.T) {
	for _, isProgram := range []bool{false, true} {
		r := &Report{runs: inventedRuns(0, 10, 0.3), baselines: []*Baselines{{Pooled: Metrics{lossMetric: 0.3}}}}
		r.runs[0].Setting.IsProgram = isProgram
		if caption := r.qualitySection().Caption; strings.Contains(caption, "batches") != isProgram {
			t.Errorf("a program: %v, but the caption is %q", isProgram, caption)
		}
	}
}

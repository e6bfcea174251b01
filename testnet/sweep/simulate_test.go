package sweep

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
	"consilium/testnet/availability"
	"consilium/testnet/rig"
)

// synthetic returns hospitals that train the synthetic task, on lines of 20 ms, with steps of a second and nobody away. keys are further
// keys of the study.
func synthetic(t testing.TB, hospitals int, seed uint64, keys string) *Federation {
	t.Helper()
	s, err := study.Parse([]byte("name = \"test\"\ntask = \"synthetic\"\n"+keys), nil)
	require.NoError(t, err)
	thresholds := protocol.Thresholds{Parties: hospitals, Dropouts: scheme.MostDropouts(s.Scheme, hospitals, 0)}
	_, err = s.Settle(thresholds)
	require.NoError(t, err)
	program, err := s.Program(thresholds)
	require.NoError(t, err)
	tables, err := s.ModelTask().Load("", hospitals, seed)
	require.NoError(t, err)

	links, err := rig.Links{}.Parse()
	require.NoError(t, err)
	f := &Federation{Study: s, Thresholds: thresholds, Seed: seed, Links: &links, WithoutQuorum: make([]float64, hospitals)}
	f.Assumptions = func(bool) string { return "" }
	task := Task{Program: program.Unlimited()}
	for _, h := range tables {
		train, test, err := s.Split(h.Data)
		require.NoError(t, err)
		task.Splits = append(task.Splits, model.Split{Train: train, Test: test})
		f.Hospitals = append(f.Hospitals, Hospital{Name: h.Name, Bandwidth: 100e6, Step: time.Second})
	}
	f.Learner = task
	return f
}

func (f *Federation) away(rate float64, outage time.Duration) *Federation {
	for i := range f.Hospitals {
		f.Hospitals[i].Absences = availability.Model{Rate: rate, Outage: outage}
	}
	return f
}

// trace makes hospitals absent by rows of hospital,from,to.
func (f *Federation) trace(t *testing.T, rows string) *Federation {
	t.Helper()
	file := filepath.Join(t.TempDir(), "trace.csv")
	require.NoError(t, os.WriteFile(file, []byte("hospital,from,to\n"+rows), 0o600))

	var names []string
	for _, h := range f.Hospitals {
		names = append(names, h.Name)
	}
	traces, err := availability.ReadTraces(file, names, "")
	require.NoError(t, err)
	for i := range f.Hospitals {
		f.Hospitals[i].Absences.Trace = traces[i]
	}
	return f
}

func (f *Federation) fault(t *testing.T, text string) *Federation {
	t.Helper()
	fault, err := protocoltest.ParseFault(text, []string{"north", "south", "east", "west"})
	require.NoError(t, err)
	f.Faults = append(f.Faults, fault)
	return f
}

func finished(t *testing.T, f *Federation) *Run {
	t.Helper()
	run, err := Simulate(t.Context(), f)
	require.NoError(t, err)
	if !run.Finished {
		t.Fatalf("seed %d has not finished: %s", f.Seed, run.Why)
	}
	return run
}

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got-want) <= tolerance) {
		t.Errorf("%s is %v, want %v ± %v", what, got, want, tolerance)
	}
}

var schemes = []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier}

func withScheme(name string, rounds int) string {
	return fmt.Sprintf("scheme = %q\nrounds = %d", name, rounds)
}

func TestStudiesFinishAlthoughTheQuorumIsOftenLost(t *testing.T) {
	for _, name := range schemes {
		for _, outage := range []time.Duration{200 * time.Millisecond, 2 * time.Second, 3 * time.Hour} {
			for seed := range long.Seeds(t, 1, 30) {
				hospitals := 4 + int(seed%4)
				run := finished(t, synthetic(t, hospitals, seed, withScheme(name, 6)).away(0.4, outage))
				if got := run.trainingRounds(); got != 6 {
					t.Errorf("%s, outages of %v, seed %d: %d rounds of training, want 6", name, outage, seed, got)
				}
			}
		}
	}
}

func TestARunFollowsFromItsSeed(t *testing.T) {
	run := func(seed uint64) *Run { return finished(t, synthetic(t, 5, seed, "rounds = 5").away(0.3, time.Second)) }
	first := run(1)
	if again := run(1); !reflect.DeepEqual(first, again) {
		t.Errorf("seed 1 gave %+v, and then %+v", first, again)
	}
	if other := run(2); reflect.DeepEqual(first.Hospitals[0].Absences, other.Hospitals[0].Absences) {
		t.Error("seeds 1 and 2 have the same absences")
	}
}

func TestALostQuorumIsAPause(t *testing.T) {
	run := finished(t, synthetic(t, 4, 1, "rounds = 5").trace(t, "north,1.5s,30d\nsouth,2.5s,2d\n"))

	want := []availability.Interval{{From: 2500 * time.Millisecond, To: 48 * time.Hour}}
	if !slices.Equal(run.Pauses, want) {
		t.Errorf("the pauses are %v, want %v", run.Pauses, want)
	}
	near(t, "the duration in hours", run.Duration.Hours(), 48, 0.05)
	if last := run.Rounds[len(run.Rounds)-1].Included; !slices.Equal(last, []protocol.Party{2, 3, 4}) {
		t.Errorf("the last sum is over %v, want all but the first", last)
	}
	if run.Scores.Tested[0] == 0 || run.Scores.Hospitals[0] == nil {
		t.Errorf("the absent hospital's patients have no score: %+v", run.Scores)
	}
}

// North is many rounds behind when it returns, and the round that the others are in has no quorum without it.
func TestAHospitalThatIsFarBehindCompletesTheQuorum(t *testing.T) {
	for _, name := range schemes {
		run := finished(t, synthetic(t, 4, 1, withScheme(name, 8)).trace(t, "north,0.5,100\n").fault(t, "kill:west@6"))
		near(t, name+": the duration in seconds", run.Duration.Seconds(), 110, 10)
	}
}

// The three hospitals of the agreed set hold its shares, so North's return does not replace West.
func TestWaitingForAHolderIsAPause(t *testing.T) {
	run := finished(t, synthetic(t, 4, 1, "rounds = 5").trace(t, "north,0.5,100\n").fault(t, "partition:west@4:open+1000s"))
	near(t, "the paused share", run.Paused(), 0.99, 0.01)
}

func TestAQuorumThatIsLostForGoodEndsTheRun(t *testing.T) {
	run, err := Simulate(t.Context(), synthetic(t, 4, 1, "rounds = 5").away(0.1, time.Hour).fault(t, "kill:east@2").fault(t, "kill:west@2"))
	require.NoError(t, err)
	if run.Finished || !run.NoQuorum || !strings.HasPrefix(run.Why, "round 2:") {
		t.Errorf("finished %v, without a quorum %v, because of %q; want no quorum in round 2", run.Finished, run.NoQuorum, run.Why)
	}
}

func TestAStragglerAndAThinLineSetThePace(t *testing.T) {
	duration := func(change func(*Hospital)) time.Duration {
		f := synthetic(t, 4, 1, "rounds = 5")
		change(&f.Hospitals[2])
		run := finished(t, f)
		near(t, "the size of a sum", run.InSum(), 4, 0)
		return run.Duration
	}

	usual := duration(func(*Hospital) {})
	slowStep := duration(func(h *Hospital) { h.Step = time.Minute })
	near(t, "the seconds that five slow steps add", (slowStep - usual).Seconds(), 5*59, 1)

	// A hospital sends about 13 kB in a round, which takes 1.6 s at 64 kbit/s.
	if thin := duration(func(h *Hospital) { h.Bandwidth = 64_000 }); thin < usual+5*time.Second {
		t.Errorf("a thin line gives %v, want at least 5 s more than %v", thin, usual)
	}
}

// The default deadlines are 300 s for a training and 70 s for a stall.
func TestAStragglerIsAwaitedUntilTheDeadlineOfTraining(t *testing.T) {
	for _, name := range schemes {
		for step, inSum := range map[time.Duration]float64{4 * time.Minute: 4, time.Hour: 3} {
			f := synthetic(t, 4, 1, withScheme(name, 2))
			f.Hospitals[2].Step = step

			run := finished(t, f)
			near(t, name+": the size of a sum", run.InSum(), inSum, 0)
			if i := slices.IndexFunc(run.Rounds, func(r Round) bool { return r.Repeated }); i >= 0 {
				t.Errorf("%s, a step of %v: round %d is repeated, want none", name, step, i)
			}
		}
	}
}

// The expected shares are R's pbinom(0:2, 8, 0.03, lower.tail = FALSE). Long steps let a cheap run see thousands of outages.
func TestThePausedShareIsBinomial(t *testing.T) {
	rounds := 4
	if long.Run() {
		rounds = 150
	}

	for tolerated, want := range []float64{0.21626, 0.02234, 0.00135} {
		f := synthetic(t, 8, 1, fmt.Sprintf("rounds = %d\n[deadlines]\ntraining = 100000", rounds)).away(0.03, 2*time.Second)
		f.Thresholds.Dropouts = tolerated
		for i := range f.Hospitals {
			f.Hospitals[i].Step = 5 * time.Minute
		}

		// A pause lasts about 2 s/(c+1), and the tolerance is three standard errors of a sum of so many exponential lengths.
		run := finished(t, f)
		pauses := want * run.Duration.Seconds() * float64(tolerated+1) / 2
		near(t, fmt.Sprintf("the paused share with %d tolerated", tolerated), run.Paused(), want, 3*want*math.Sqrt(2/pauses))
		t.Logf("%d tolerated: paused for %.3f %% of %v", tolerated, 100*run.Paused(), run.Duration)
	}
}

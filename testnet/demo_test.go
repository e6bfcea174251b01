package testnet

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/curve"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/input"
)

func TestMain(m *testing.M) {
	long.PrepareNodes()
	overallWait = 30 * time.Minute // under the race detector, one round on oblivious transfer takes minutes
	returnWait = 5 * time.Minute
	if !long.Run() {
		defaultKeyBits = 512
	}
	goleak.VerifyTestMain(m)
}

func quiet(Event) {}

// noTestRows spares a study the three rounds of its evaluation.
var noTestRows = new(0.0)

func run(t *testing.T, opt DemoOptions) (*DemoReport, error) {
	t.Helper()
	ctx, cancel := await.Context(t)
	defer cancel()
	opt.quorumTimeout = time.Second
	return Demo(ctx, opt, Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet})
}

// exact checks what every finished demonstration must show.
func exact(t *testing.T, r *DemoReport, err error) {
	t.Helper()
	require.NoError(t, err)
	if r.AggregateError != 0 || r.WeightsMaxDiff > 1e-4 || len(r.Weights) != len(r.Features) {
		t.Fatalf("aggregate error %d, weights %v apart, %d weights of %d", r.AggregateError, r.WeightsMaxDiff, len(r.Weights),
			len(r.Features))
	}
	if r.WeightsBound != nil && r.WeightsMaxDiff > *r.WeightsBound {
		t.Fatalf("weights %v apart, fixed point allows %v", r.WeightsMaxDiff, *r.WeightsBound)
	}
}

func round(t *testing.T, r *DemoReport, number uint64) RoundResult {
	t.Helper()
	for _, round := range r.Rounds {
		if round.Round == number {
			return round
		}
	}
	t.Fatalf("no round %d in %+v", number, r.Rounds)
	return RoundResult{}
}

// The default demonstration has the synthetic task, four hospitals and scheme shamir. One hospital is killed in the opening phase
// of round 2, misses three rounds, and is back in round 6.
func TestDefaultDemo(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{Seed: 1, Rounds: 7, Faults: DefaultFaults()})
	exact(t, r, err)
	if r.Task != "synthetic" || r.Scheme != "shamir" || len(r.Hospitals) != 4 || r.Threshold != 3 || len(r.Rounds) != 7 {
		t.Fatalf("%+v", r)
	}
	killed := r.Hospitals[2]
	second := round(t, r, 2)
	sixth := round(t, r, 6)
	if !slices.Equal(second.Dropped, []Dropped{{killed, "open"}}) || !slices.Contains(second.Included, killed) {
		t.Errorf("round 2: %+v", second)
	}
	if away := []curve.Absence{{Hospital: killed, From: 3, To: 5}}; !slices.Equal(r.training[0].Absences, away) {
		t.Errorf("absences %v, want %v", r.training[0].Absences, away)
	}
	if len(sixth.Dropped) != 0 || len(sixth.Included) != 4 {
		t.Errorf("round 6: %+v", sixth)
	}
	if second.BytesGossip <= 0 || second.Seconds <= 0 {
		t.Errorf("round 2 cost nothing: %+v", second)
	}
	joint := *r.Accuracy.Joint
	pooled := *r.Accuracy.Pooled
	if math.Abs(joint-pooled) > 0.01 {
		t.Errorf("accuracy %v jointly and %v pooled", joint, pooled)
	}
	if r.SecureMetrics == nil || *r.SecureMetrics.Accuracy != joint {
		t.Errorf("the securely counted accuracy is %v, the exact one %v", r.SecureMetrics, joint)
	}
}

// A neural network learns under every scheme. Secure aggregation is exact, so the three schemes that open sums give one model.
func TestNeuralNetworkInEveryScheme(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	var first []float64
	for _, scheme := range []string{"shamir", "masked", "paillier", "spdz"} {
		r, err := run(t, DemoOptions{Model: "mlp", Scheme: scheme, Bits: map[string]int{"paillier": 512}[scheme], Rounds: 5, Seed: 1})
		if err != nil {
			t.Fatalf("%s: %v", scheme, err)
		}

		points := r.training[0].Points
		last := points[len(points)-1]
		if r.Model != "mlp" || len(r.Weights) != 121 || *r.AUC.Joint < 0.8 || last.Round != 5 ||
			last.Metrics["accuracy"] != *r.Accuracy.Joint {
			t.Errorf("%s: model %s with %d weights, AUC %v, last point %+v", scheme, r.Model, len(r.Weights), *r.AUC.Joint, last)
		}

		if first == nil {
			first = r.Weights
		}
		if scheme != "spdz" && !slices.Equal(r.Weights, first) {
			t.Errorf("%s gives another model than shamir", scheme)
		}
	}
}

// With scheme paillier the sums and the dropouts are the same.
func TestPaillier(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	r, err := run(t, DemoOptions{
		Scheme:       "paillier",
		Bits:         512,
		Rounds:       2,
		Faults:       []string{"kill:west@1:deal+1", "kill:east@2:open+1"},
		TestFraction: noTestRows,
	})
	exact(t, r, err)
	if r.Threshold != 3 || len(round(t, r, 1).Included) != 3 || len(round(t, r, 2).Included) != 4 {
		t.Fatalf("%+v", r)
	}
	r, err = run(t, DemoOptions{Scheme: "paillier", Bits: 512, FreshKey: true, Hospitals: 3, Rounds: 1, TestFraction: noTestRows})
	exact(t, r, err)
}

// A hospital drops out in any phase, for good. The report lists it in every round that it did not finish, whether it was included
// or not. This runs in virtual time; cmd/hospital-node kills processes.
func TestDropInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)

	some := long.Some(t, 3)
	for _, phase := range shamirPhases(t) {
		if !some() {
			continue
		}
		t.Run(phase.String(), func(t *testing.T) {
			faults := []string{"kill:west@1:" + phase.String()}
			r, err := run(t, DemoOptions{Mode: Virtual, Seed: 2, Rounds: 2, Faults: faults, TestFraction: noTestRows})
			exact(t, r, err)
			first := round(t, r, 1)
			second := round(t, r, 2)
			if !slices.Equal(first.Dropped, []Dropped{{"west", phase.String()}}) {
				t.Errorf("round 1: dropped %v", first.Dropped)
			}
			if dealt := phase > protocol.Deal; slices.Contains(first.Included, "west") != dealt {
				t.Errorf("round 1: included %v, though it dealt: %v", first.Included, dealt)
			}
			if !slices.Equal(second.Dropped, []Dropped{{"west", "describe"}}) || slices.Contains(second.Included, "west") {
				t.Errorf("round 2: %+v", second)
			}
		})
	}
}

func TestOtherFaults(t *testing.T) {
	long.SkipIfShort(t)

	some := long.Some(t, 5)
	for _, fault := range []string{
		"pause:east@1:deal+1", "disconnect:east@1:attest+1", "slow:east@1:commit+1", "lossy:east@1:commit+2",
		"corrupt:east@1:commit+1", "duplicate:east@1:describe+1", "disk-full:east@1:agree+1", "disconnect:east@1:describe+2",
	} {
		if !some() {
			continue
		}
		t.Run(fault, func(t *testing.T) {
			r, err := run(t, DemoOptions{Mode: Virtual, Seed: 3, Rounds: 3, Faults: []string{fault}, TestFraction: noTestRows})
			exact(t, r, err)
			if last := round(t, r, 3); len(last.Included) != 4 {
				t.Errorf("round 3, after the fault: %+v", last)
			}
		})
	}
}

// With one more dropout the exit code is 6, and the error names the missing hospitals.
func TestQuorumLost(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	_, err := run(t, DemoOptions{Seed: 1, Rounds: 3, Faults: []string{"kill:north@2:open", "kill:south@2:deal"}})
	var quorum *QuorumError
	if !errors.As(err, &quorum) || quorum.Round != 2 || !slices.Equal(quorum.Missing, []string{"north", "south"}) {
		t.Fatalf("%v", err)
	}
}

func TestOneOfThreeMayDropOutOnlyAfterItHasDealt(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	_, err := run(t, DemoOptions{Seed: 1, Hospitals: 3, Rounds: 2, Faults: []string{"kill:north@1:deal"}})
	var quorum *QuorumError
	if !errors.As(err, &quorum) || !slices.Equal(quorum.Missing, []string{"north"}) {
		t.Fatalf("%v", err)
	}
	r, err := run(t, DemoOptions{Seed: 1, Hospitals: 3, Rounds: 2, Faults: []string{"kill:north@1:check+1"}, TestFraction: noTestRows})
	exact(t, r, err)
}

// A fault in the last round ends with the study, and the hospital returns for the model.
func TestFaultInTheLastRound(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{Seed: 1, Rounds: 1, Faults: []string{"kill:east@2:open+1"}})
	exact(t, r, err)
	if !slices.Equal(r.Evaluate.Dropped, []Dropped{{"east", "open"}}) {
		t.Fatalf("%+v", r.Evaluate)
	}
}

func TestMoreHospitalsAndOtherTrainers(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{
		Seed:         5,
		Hospitals:    7,
		Dropouts:     new(3),
		Rounds:       2,
		Trainer:      "fedavg",
		Faults:       []string{"kill:1@1:open", "kill:2@1:open", "kill:3@1:open"},
		TestFraction: noTestRows,
	})
	exact(t, r, err)
	if len(round(t, r, 1).Included) != 7 || len(round(t, r, 2).Included) != 4 {
		t.Fatalf("%+v", r.Rounds)
	}
	if r.WeightsBound != nil {
		t.Error("no bound is known for fedavg")
	}
}

// newton on heart has aggregate_error 0 and weights_max_diff ≤ 1e-4 within 10 rounds. With --test-fraction 0 the coefficients are
// those of the pooled fit. A hospital that would return long after the fit returns for the model.
func TestNewton(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{Seed: 1, Trainer: "newton", TestFraction: noTestRows, Faults: []string{"kill:east@3:open+15"}})
	exact(t, r, err)
	if len(r.Rounds) > 10 || len(r.Coefficients) != len(r.Features) || r.Coefficients[0].Name != "(Intercept)" {
		t.Errorf("%d rounds, coefficients %+v", len(r.Rounds), r.Coefficients)
	}
	if len(round(t, r, 3).Included) != 4 || len(round(t, r, 4).Included) != 3 || r.Accuracy.Joint != nil {
		t.Errorf("%+v", r)
	}
	r, err = run(t, DemoOptions{Seed: 1, Hospitals: 3, Trainer: "newton"})
	exact(t, r, err)
	if r.Evaluate == nil || *r.Accuracy.Joint != *r.Accuracy.Pooled || *r.SecureMetrics.Accuracy != *r.Accuracy.Joint {
		t.Errorf("%+v", r)
	}
	if r.Evaluate.Round != uint64(len(r.Rounds))+1 {
		t.Errorf("evaluated in round %d after %d", r.Evaluate.Round, len(r.Rounds))
	}
}

// A study that finds no fit has run all the same, and gives the reason.
func TestNewtonOutOfRounds(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{Seed: 1, Hospitals: 3, Trainer: "newton", Rounds: 2})
	var noFit *model.NoFitError
	if !errors.As(err, &noFit) || noFit.Outcome != model.Unfinished {
		t.Fatal(err)
	}
	if len(r.Rounds) != 2 || r.Evaluate != nil || r.Coefficients != nil || r.AggregateError != 0 || r.Accuracy.Joint != nil {
		t.Errorf("%+v", r)
	}
}

func TestWithoutTestRows(t *testing.T) {
	long.SkipIfShort(t)

	r, err := run(t, DemoOptions{Seed: 1, Hospitals: 3, Rounds: 1, TestFraction: noTestRows})
	exact(t, r, err)
	if r.Accuracy.Joint != nil || r.Evaluate != nil || r.SecureMetrics != nil {
		t.Fatalf("metrics without rows: %+v", r)
	}
}

// For the four real hospitals, aggregate_error is 0 in every round, weights_max_diff ≤ 1e-4, and the accuracy is within 0.1
// points of pooled training.
func TestRealHospitals(t *testing.T) {
	long.SkipIfShort(t)

	rounds := 6
	if long.Run() {
		rounds = 0 // the task's
	}
	r, err := run(t, DemoOptions{
		Task:   "heart",
		Data:   realdata.Of(t, "heart"),
		Seed:   1,
		Rounds: rounds,
		Faults: []string{"kill:va@5:open+1"},
	})
	exact(t, r, err)
	if got := *r.Accuracy.Joint - *r.Accuracy.Pooled; math.Abs(got) > 0.001 {
		t.Errorf("accuracy is %v points from pooled", 100*got)
	}
	want := []Rows{{"cleveland", 207, 96, 0}, {"hungarian", 166, 95, 33}, {"switzerland", 29, 17, 77}, {"va", 81, 49, 70}}
	if !slices.Equal(r.Rows, want) {
		t.Errorf("rows %+v", r.Rows)
	}
	if len(r.Features) != 14 {
		t.Errorf("features %v", r.Features)
	}
	fit, err := run(t, DemoOptions{Task: "heart", Data: realdata.Of(t, "heart"), Seed: 1, Trainer: "newton"})
	exact(t, fit, err)
	if len(fit.Rounds) > 10 || *fit.Accuracy.Joint != *fit.Accuracy.Pooled {
		t.Errorf("%d rounds, accuracy %v", len(fit.Rounds), fit.Accuracy)
	}
	linear, err := run(t, DemoOptions{Task: "diabetes442", Data: realdata.Of(t, "diabetes442"), Seed: 1, Rounds: 3})
	exact(t, linear, err)
	if linear.MSE == nil || linear.Accuracy != nil {
		t.Errorf("metrics of a linear model: %+v", linear)
	}
}

func TestInterruptLeavesNothing(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // other processes make testnets too
	before := temporaries(t)
	ctx, cancel := context.WithCancel(t.Context())
	_, err := Demo(ctx, DemoOptions{Seed: 1, Hospitals: 3}, Options{
		Logger: slog.New(slog.DiscardHandler),
		Tell: func(e Event) {
			if e.What == RoundDone && e.Round == 1 {
				cancel()
			}
		},
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want %v", err, context.Canceled)
	}
	if after := temporaries(t); len(after) > len(before) {
		t.Fatalf("left behind: %v", after)
	}
}

func temporaries(t *testing.T) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(os.TempDir(), "consilium-*"))
	require.NoError(t, err)
	return found
}

func TestBadOptions(t *testing.T) {
	half := 0.5
	for name, c := range map[string]struct {
		opt  DemoOptions
		want string
	}{
		"one hospital":       {DemoOptions{Hospitals: 1}, "nobody to train with"},
		"two hospitals":      {DemoOptions{Hospitals: 2}, "use at least three"},
		"unknown task":       {DemoOptions{Task: "haert"}, "did you mean \"heart\"?"},
		"no data":            {DemoOptions{Task: "heart"}, "--data DIR"},
		"missing files":      {DemoOptions{Task: "heart", Data: "nowhere"}, "`hospital-node data get heart` gets the files"},
		"later scheme":       {DemoOptions{Scheme: "molten"}, "this version knows auto, shamir"},
		"unknown trainer":    {DemoOptions{Trainer: "newtom"}, "did you mean \"newton\"?"},
		"no such test key":   {DemoOptions{Scheme: "paillier", Bits: 1000}, "--fresh-key"},
		"key without a use":  {DemoOptions{Bits: 1024}, "the scheme is shamir"},
		"no such mode":       {DemoOptions{Mode: "sim"}, "inprocess, process, virtual"},
		"phase not there":    {DemoOptions{Faults: []string{"kill:1@1:mask"}}, "has no phase mask"},
		"round not there":    {DemoOptions{Rounds: 3, Faults: []string{"kill:1@9:open"}}, "rounds 0 (standardisation) to 6"},
		"hospital not there": {DemoOptions{Faults: []string{"kill:up@1:open"}}, `unknown hospital "up": there are north`},
		"kind not there":     {DemoOptions{Faults: []string{"burn:1@1:open"}}, "unknown kind"},
		"phase unknown":      {DemoOptions{Faults: []string{"kill:1@1:lunch"}}, "unknown phase"},
		"no round":           {DemoOptions{Faults: []string{"kill:1"}}, "it does not say when"},
		"empty phase":        {DemoOptions{Faults: []string{"kill:1@2:"}}, "phase"},
		"for no rounds":      {DemoOptions{Faults: []string{"kill:1@2:open+0"}}, "not a number of rounds"},
		"a clock of its own": {DemoOptions{Faults: []string{"clock-skew:1@1:deal"}}, "share a clock"},
		"too many of one table": {DemoOptions{
			Task:         "heart",
			Hospitals:    5,
			Data:         "nowhere",
			TestFraction: &half,
		}, "files for 4"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := run(t, c.opt)
			var input *input.Error
			if !errors.As(err, &input) || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%v, want %q", err, c.want)
			}
		})
	}
}

func shamirPhases(t *testing.T) []protocol.Phase {
	t.Helper()
	phases, err := scheme.Phases(protocol.SchemeShamir)
	require.NoError(t, err)
	return phases
}

// prepare returns the scenario of a task's demo.
func prepare(o DemoOptions) (*scenario, error) { return o.reader().taskScenario(context.Background()) }

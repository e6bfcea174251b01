package trainer

import (
	"encoding/json"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/loop"
	"consilium/model/privacy"
	"consilium/protocol"
)

// scriptBundle returns a program with two tensors of three weights, as it is read back from its file.
func scriptBundle(t *testing.T, l loop.Loop, metrics ...string) *Bundle {
	t.Helper()
	b := &Bundle{Method: methodFit, Metrics: metrics, Loop: &l, PerPatient: canClip, Untrained: digest(make([]byte, 24))}
	for _, name := range []string{"body", "head"} {
		b.Tensors = append(b.Tensors, Tensor{Name: name, DType: "F32", Shape: []int{3}, Kind: "weight"})
	}
	b, err := ParseBundle(b.Encode())
	require.NoError(t, err)
	return b
}

func sgdLoop(epochs, batch int, rates ...float64) loop.Loop {
	return loop.Loop{Epochs: epochs, Batch: batch, Optimiser: Average, Groups: []loop.Group{{Tensors: []string{"body", "head"}, Rates: rates}}}
}

// scriptedHospitals are four, of which number h has 10·h examples.
type scriptedHospitals struct {
	gradient func(hospital, i int, weight float64) float64 // nil: −1, so that a weight adds up the rates
	loss     func(round int) float64
	isAbsent func(step int) bool // of the fourth
	isScored bool                // the second metric is an AUC, which never changes without score
	// score is the log-odds of test example i, of 100, of which the last 50 have the event.
	score func(round, i int) float64
}

// train returns the final state.
func (h scriptedHospitals) train(t *testing.T, plan Plan) (*Plan, []byte) {
	t.Helper()
	plan.Parties = 4
	p, err := NewPlan(plan)
	require.NoError(t, err)

	encoded := p.initialState(nil)
	for step, length, _ := p.Next(encoded); step != ""; step, length, _ = p.Next(encoded) {
		s, _ := p.decodeState(encoded)
		sum := make(protocol.Vector, length)
		for hospital := 1; hospital <= 4; hospital++ {
			if hospital == 4 && h.isAbsent != nil && s.pendingEvaluation() == nil && h.isAbsent(s.step()) {
				continue
			}
			v, err := p.encode(s, h.update(s, hospital))
			require.NoError(t, err)
			for i, word := range v {
				sum[i] += word
			}
		}
		encoded, err = p.Apply(encoded, sum)
		require.NoError(t, err)
	}
	return p, encoded
}

func (h scriptedHospitals) update(s state, hospital int) *update {
	u := &update{hospital: hospital, examples: int64(10 * hospital), testExamples: 10, isGradient: true, values: make([]byte, 24)}
	for i := range 6 {
		putFloat(u.values, i, 1)
		if h.gradient != nil {
			putFloat(u.values, i, -h.gradient(hospital, i, float32At(s.model, i)))
		}
	}
	u.metrics = []float64{1}
	if h.isScored {
		u.metrics, u.testExamples = append(u.metrics, 0), 100
		for i := range 100 {
			u.scores, u.labels = append(u.scores, float64(i%10+3*(i/50))), append(u.labels, float64(i/50))
		}
	}
	if e := s.pendingEvaluation(); e != nil {
		u.metrics[0] = h.loss(e.Round)
		for i := 0; h.score != nil && i < len(u.scores); i++ {
			u.scores[i] = h.score(e.Round, i)
		}
	}
	return u
}

func TestAScriptsStepsAreThoseOfTorch(t *testing.T) {
	cmd := exec.Command(long.Torch(t), "-B", "testdata/loops.py")
	cmd.Env = os.Environ()
	cmd.Stderr = os.Stderr
	require.NoError(t, provideLibrary(cmd, t.TempDir()))
	printed, err := cmd.Output()
	require.NoError(t, err)
	var recipes []struct {
		Name string
		Loop loop.Loop
		Want []float64
	}
	require.NoError(t, json.Unmarshal(printed, &recipes))
	if len(recipes) != 66 {
		t.Fatalf("%d recipes, want 66", len(recipes))
	}

	// Each hospital pulls towards its own number. Weighted by the examples, their mean is 3.
	hospitals := scriptedHospitals{gradient: func(hospital, i int, w float64) float64 { return float64(i+1) * (w - float64(hospital)) / 4 }}
	worst := 0.0
	for _, r := range recipes {
		r.Loop.Batch = 40
		p, final := hospitals.train(t, Plan{Bundle: scriptBundle(t, r.Loop)})
		s, _ := p.decodeState(final)
		for i, want := range r.Want {
			gap := math.Abs(float32At(s.model, i)/want - 1)
			worst = max(worst, gap)
			if !(gap <= 1e-5) {
				t.Errorf("%s: weight %d is %v, want %v", r.Name, i, float32At(s.model, i), want)
			}
		}
	}
	t.Logf("the largest difference is %.2g of a weight's change", worst)
}

func TestEpochsBecomeRoundsAndTheStudyOverridesThem(t *testing.T) {
	halving := sgdLoop(2, 30, 1, 0.5)
	dropping, full := halving, halving
	dropping.DropLast = true
	full.FullBatch = true

	for _, c := range []struct {
		loop     loop.Loop
		plan     Plan
		isAbsent func(int) bool
		rounds   int
		moved    float64
		warning  string
	}{
		{loop: halving, rounds: 8, moved: 6},
		{loop: dropping, rounds: 6, moved: 4.5},
		{loop: full, rounds: 2, moved: 1.5},
		{loop: halving, plan: Plan{Rounds: 20}, rounds: 20, moved: 15, warning: "rounds = 20 replaces the script's 2 epochs"},
		{loop: halving, plan: Plan{Settings: Settings{Batch: 50}}, rounds: 4, moved: 3, warning: "batch = 50 replaces"},
		{loop: halving, plan: Plan{Settings: Settings{Rate: 0.1}}, rounds: 8, moved: 0.6, warning: "rate = 0.1 replaces"},
		{loop: halving, plan: Plan{Settings: Settings{Schedule: "constant"}}, rounds: 8, moved: 8, warning: "the script's schedule"},
		{loop: halving, plan: Plan{Settings: Settings{Warmup: 2}}, rounds: 8, moved: 5.5, warning: "warmup = 2 lowers"},
		{loop: halving, isAbsent: func(step int) bool { return step == 0 }, rounds: 4, moved: 3, warning: "when the examples were counted"},
	} {
		c.plan.Bundle = scriptBundle(t, c.loop)
		p, final := scriptedHospitals{isAbsent: c.isAbsent}.train(t, c.plan)
		s, _ := p.decodeState(final)
		report, err := p.Report(final)
		require.NoError(t, err)

		if moved := float32At(s.model, 0); report.Rounds != c.rounds || report.Round() != c.rounds || !(math.Abs(moved-c.moved) <= 1e-5) {
			t.Errorf("%d of %d rounds have moved a weight by %v, want %d and %v", report.Round(), report.Rounds, moved, c.rounds, c.moved)
		}
		if got := strings.Join(p.warningsAt(s), " "); !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("the warnings are %q, want %q", got, c.warning)
		}
	}
}

func TestAPlateauLowersTheRateButAnAbsenceIsNone(t *testing.T) {
	l := sgdLoop(8, 100, 1)
	l.Plateau = &loop.Plateau{Factor: 0.5, Patience: 1, MinRate: 0.3}
	moved := func(h scriptedHospitals) float64 {
		p, final := h.train(t, Plan{Bundle: scriptBundle(t, l, "loss")})
		s, _ := p.decodeState(final)
		return float32At(s.model, 0)
	}

	// The losses of epochs 3 and 5 exhaust the patience, and are known after steps 4 and 6.
	if got, want := moved(scriptedHospitals{loss: func(int) float64 { return 1 }}), 4+2*0.5+2*0.3; !(math.Abs(got-want) <= 1e-5) {
		t.Errorf("on a plateau the rates add up to %v, want %v", got, want)
	}

	// Without the fourth hospital the loss is higher, and still falls.
	losses := []float64{9, 8, 7, 20, 19, 18, 17, 16, 15}
	leaving := scriptedHospitals{loss: func(round int) float64 { return losses[round] }, isAbsent: func(step int) bool { return step > 3 }}
	if got := moved(leaving); !(math.Abs(got-8) <= 1e-5) {
		t.Errorf("after a dropout the rates add up to %v, want 8", got)
	}
}

func TestAPlateauThatMaximisesFollowsTheMetricOfBest(t *testing.T) {
	l := sgdLoop(8, 100, 1)
	l.Plateau = &loop.Plateau{Factor: 0.5, Patience: 1, Threshold: 0.1, Maximises: true}
	l.Best = "dice"
	for name, c := range map[string]struct {
		dice func(round int) float64
		want float64 // the sum of the rates
	}{
		"rising":                  {func(round int) float64 { return float64(round) }, 8},
		"falling":                 {func(round int) float64 { return 9 - float64(round) }, 4 + 2*0.5 + 2*0.25},
		"rising by the threshold": {func(round int) float64 { return 1 + 0.01*float64(round) }, 4 + 2*0.5 + 2*0.25},
	} {
		// The first metric is the one that the hospitals vary. The plan has no rule, as under a study's best = "last".
		p, final := scriptedHospitals{loss: c.dice}.train(t, Plan{Bundle: scriptBundle(t, l, "dice", "loss")})
		if s, _ := p.decodeState(final); !(math.Abs(float32At(s.model, 0)-c.want) <= 1e-5) {
			t.Errorf("%s: the rates add up to %v, want %v", name, float32At(s.model, 0), c.want)
		}
	}

	for _, l.Best = range []string{"", "last", "loss", "least dice"} {
		_, err := l.PlateauMetric([]string{"dice", "loss"})
		wantError(t, err, `name one, as in best="auc"`)
	}
}

// Ten epochs have 20 rounds, and an evaluation every second epoch. One without an improvement exhausts a patience of one epoch.
func TestAPrivatePlateauCountsEpochs(t *testing.T) {
	for _, c := range []struct {
		metric        string
		maximises     bool
		change, rates float64 // of the metric in a round, and the sum of the rates
	}{
		{"loss", false, -0.02, 20},
		{"loss", false, 0.02, 9 + 4*0.5 + 4*0.25 + 3*0.125},
		{"accuracy", true, 0.02, 20},
		{"accuracy", true, -0.02, 9 + 4*0.5 + 4*0.25 + 3*0.125},
	} {
		p := privatePlan(t, func(p *Plan) {
			p.Metrics, p.Rounds = []string{c.metric}, 0
			p.Loop = &loop.Loop{Epochs: 10, Best: c.metric, Optimiser: Average, Groups: []loop.Group{{Tensors: []string{"in", "out"}, Rates: []float64{1}}},
				Plateau: &loop.Plateau{Factor: 0.5, Patience: 1, Maximises: c.maximises}}
		})
		state := p.initialState(nil)
		for round := 0; round <= p.LastRound(); round++ {
			state = privateRound(t, p, state, 2+c.change*float64(round), 1, 2, 3, 4)
		}
		if s, _ := p.decodeState(state); !(math.Abs(float32At(s.model, 0)/-0.6-c.rates) <= 0.1) {
			t.Errorf("%+v: the rates add up to %v", c, float32At(s.model, 0)/-0.6)
		}
	}
}

func TestAPlateauIgnoresWhatNoiseExplains(t *testing.T) {
	plateau := &loop.Plateau{Factor: 0.5}
	first := plateau.Follow(nil, curve.Evaluation{Value: 1}, 1, 0.1)
	for loss, want := range map[float64]float64{1.09: 1, 1.11: 0.5} {
		if got := plateau.Reduce(plateau.Follow(first, curve.Evaluation{Value: loss}, 1, 0.1), 1); got != want {
			t.Errorf("after a loss of 1 and one of %v ± 0.1, the rate is %v, want %v", loss, got, want)
		}
	}

	// The standard error is that of the noise which the rounds add.
	const draws = 400
	p := privatePlan(t, nil)
	metrics, squares := p.dp.metrics, 0.0
	exact := metrics.Encode([]float64{3000, 7000})
	for draw := range draws {
		sum := slices.Clone(exact)
		for hospital := range 3 {
			privacy.AddNoise(sum, [32]byte{byte(draw), byte(draw >> 8), byte(hospital)})
		}
		means, _ := metrics.Means(sum, 3)
		squares += math.Pow((means[0]-1.5)/metrics.StandardError(sum, 0, 3), 2)
	}
	if ratio := math.Sqrt(squares / draws); !(math.Abs(ratio-1) <= 0.15) {
		t.Errorf("the noise is %.2f standard errors, want 1", ratio)
	}
}

func TestAScriptEndsWithItsLastModelAndKeepsTheOneThatAllTested(t *testing.T) {
	hospitals := scriptedHospitals{loss: func(round int) float64 { return math.Abs(float64(round) - 2) }}
	plan := Plan{Bundle: scriptBundle(t, sgdLoop(6, 100, 1), "loss")}
	p, final := hospitals.train(t, plan)
	if course, _ := p.Course(final); course.Chosen != 6 || course.Other != nil {
		t.Errorf("the result is of round %d, and another of round %d: want 6, and no other", course.Chosen, course.OtherRound)
	}

	hospitals.isAbsent = func(step int) bool { return step > 4 }
	p, final = hospitals.train(t, plan)
	course, _ := p.Course(final)
	if course.Chosen != 6 || course.OtherRound != 2 || !(math.Abs(float32At(course.Other, 0)-2) <= 1e-5) {
		t.Errorf("after a dropout the models are of rounds %d and %d, want 6 and 2", course.Chosen, course.OtherRound)
	}
}

func TestAStudyThatCannotFollowAScriptIsRefused(t *testing.T) {
	plain := sgdLoop(3, 30, 1)
	clipping, reducing := plain, plain
	clipping.MaxGradNorm = 1
	reducing.Plateau, reducing.Best = &loop.Plateau{Factor: 0.5, Maximises: true}, "dice"
	private := &privacy.Settings{Epsilon: 3, Delta: 1e-5, Noises: 3}
	byAUC := reducing
	byAUC.Best = "auc"
	scored := scriptBundle(t, byAUC, "loss", "auc")
	scored.Scores = true

	for want, plan := range map[string]Plan{
		`best="accuracy"`:      {Bundle: scored, Privacy: private},
		"local_steps cannot":   {Bundle: scriptBundle(t, plain), Settings: Settings{LocalSteps: 2}},
		"exact joint gradient": {Bundle: scriptBundle(t, clipping), Settings: Settings{Bits: 8}},
		"with max_grad_norm":   {Bundle: scriptBundle(t, clipping), Privacy: private},
		"and dice has none":    {Bundle: scriptBundle(t, reducing, "loss", "dice"), Privacy: private},
	} {
		plan.Parties = 4
		_, err := NewPlan(plan)
		wantError(t, err, want)
	}

	p, err := NewPlan(Plan{Bundle: scriptBundle(t, plain), Parties: 4, Privacy: private})
	require.NoError(t, err)
	if m := p.Mechanism(); p.Rounds != 30 || m.Rounds != 30 || m.Sampling != defaultSampling {
		t.Errorf("3 private epochs have %d rounds and noise for %d, at a sampling of %v: want 30 at 0.1", p.Rounds, m.Rounds, m.Sampling)
	}
}

func TestAPeersLoopIsChecked(t *testing.T) {
	text := string(scriptBundle(t, sgdLoop(3, 30, 1)).Encode())
	for _, edit := range [][2]string{
		{"rates = [1.0]", "rates = []"}, {"rates = [1.0]", "rates = [1.0, nan]"}, {"rates = [1.0]", "rates = [0.0]"},
		{"epochs = 3", "epochs = -3"}, {`"average"`, `"lion"`}, {`"average"`, `"rmsprop"`}, {`["body", "head"]`, `["body", "body"]`},
	} {
		_, err := ParseBundle([]byte(strings.Replace(text, edit[0], edit[1], 1)))
		wantError(t, err, "the script's loop")
	}
}

func TestAScriptMustHaveThePackedLoop(t *testing.T) {
	packed := sgdLoop(3, 30, 1, 0.5)
	p, err := NewPlan(Plan{Bundle: scriptBundle(t, packed), Parties: 4})
	require.NoError(t, err)

	rounded := sgdLoop(3, 30, 1, 0.5+1e-9, 0.5)
	rounded.FullBatch = true // this hospital happens to have 30 examples
	require.NoError(t, p.compareLoop(&rounded))

	rounded.Classes = "of a hospital that lacks one"
	wantError(t, p.compareLoop(&rounded), "other classes")

	for _, other := range []loop.Loop{sgdLoop(4, 30, 1, 0.5), sgdLoop(3, 31, 1, 0.5), sgdLoop(3, 30, 1), sgdLoop(3, 30)} {
		wantError(t, p.compareLoop(&other), "packed")
	}
}

func TestASamplerSetsTheLengthOfAnEpoch(t *testing.T) {
	sampled := func(passes float64, draws int) *loop.Loop {
		l := sgdLoop(3, 30, 1)
		l.Sampler = &loop.Sampler{Passes: passes, Draws: draws}
		return &l
	}
	for _, c := range []struct {
		author, agreeing, other *loop.Loop // at hospitals with 70, 100 and 100 examples
		rounds                  int        // for 300 examples in all
	}{
		{sampled(1, 70), sampled(1, 100), sampled(0, 70), 30},
		{sampled(0.5, 35), sampled(0.5, 50), sampled(1, 100), 15},
		{sampled(0, 200), sampled(2, 200), sampled(0, 201), 21},
	} {
		b := scriptBundle(t, sgdLoop(3, 30, 1))
		b.takeLoop(c.author)
		b, err := ParseBundle(b.Encode())
		require.NoError(t, err)
		p, err := NewPlan(Plan{Bundle: b, Parties: 4})
		require.NoError(t, err)

		if s := b.Loop.Sampler; p.RoundsFor(300) != c.rounds || s.Passes > 0 && s.Draws != 0 {
			t.Errorf("%+v makes %d rounds, want %d, and no multiple of the author's examples", s, p.RoundsFor(300), c.rounds)
		}
		require.NoError(t, p.compareLoop(c.agreeing))
		wantError(t, p.compareLoop(c.other), "num_samples")

		p.Privacy = &privacy.Settings{Epsilon: 1}
		wantError(t, p.checkLoopKeys(), "consilium.counts")
	}
}

func TestAScriptsPatienceAndHistoryCountEpochs(t *testing.T) {
	// An epoch has four rounds, and the loss is least after the second.
	hospitals := scriptedHospitals{loss: func(round int) float64 { return math.Abs(float64(round) - 8) }}
	l := sgdLoop(9, 25, 1)
	l.Patience = 3

	for _, every := range []int{0, 1, 2} {
		rule := curve.Rule{Metric: "loss", Least: true, Patience: 3, ForAll: true, InEpochs: true}
		p, final := hospitals.train(t, Plan{Bundle: scriptBundle(t, l, "loss"), Rule: rule, EvaluateEvery: every})
		s, _ := p.decodeState(final)
		course, _ := p.Course(final)

		got, err := json.Marshal(p.historyOf(s, course))
		const want = `{"epochs":5,"kept":2,"metrics":{"1":{"loss":4},"2":{"loss":0},"3":{"loss":4},"4":{"loss":8},"5":{"loss":12}}}`
		if string(got) != want || course.Round() != 20 {
			t.Errorf("evaluate_every = %d: %s after %d rounds, %v; want %s after 20", every, got, course.Round(), err, want)
		}
	}
}

// An epoch has ten rounds and an evaluation, and the loss rises from the first on.
func TestAPrivateScriptCountsEpochsAtTheDefaultSampling(t *testing.T) {
	for untrained, want := range map[string]int{"": 3, "of a stored pack": 5} {
		p := privatePlan(t, func(p *Plan) {
			p.Untrained, p.Rounds, p.Sampling = untrained, 0, 0
			p.takeLoop(&loop.Loop{Epochs: 5, Patience: 2})
			p.Untrained = ""
			p.Rule = curve.Rule{Metric: "loss", Least: true, Patience: 2, InEpochs: true}
		})
		state := p.initialState(nil)
		for step, _, _ := p.Next(state); step != ""; step, _, _ = p.Next(state) {
			s, _ := p.decodeState(state)
			state = privateRound(t, p, state, 1+0.05*float64(s.step()), 1, 2, 3, 4)
		}

		s, _ := p.decodeState(state)
		course, _ := p.Course(state)
		if h := p.historyOf(s, course); h.Epochs != want || len(h.Metrics) != want || h.Kept != 1 {
			t.Errorf("with the untrained model %q, the history is %+v, want %d epochs", untrained, h, want)
		}
	}
}

func TestAScriptsBestMustBeAMetric(t *testing.T) {
	text := string(scriptBundle(t, sgdLoop(3, 30, 1), "dice", "accuracy").Encode())
	for keys, want := range map[string]string{
		`best = "auc"`:                "dice, accuracy",
		"patience = 2":                "dice, accuracy",
		"patience = -2":               "patience must be",
		"best = 'last'\npatience = 2": "leave out one",
	} {
		_, err := ParseBundle([]byte(strings.Replace(text, "epochs = 3", keys, 1)))
		wantError(t, err, want)
	}
}

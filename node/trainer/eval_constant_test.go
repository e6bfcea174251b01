package trainer

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/loop"
)

// finish plays a training of two rounds to its end. answer gets the state that a round of training or the last evaluation begins with.
func (f *federation) finish(answer func(s state, number int) *update) curve.Report {
	f.Helper()
	f.plan.Rounds = 2
	for f.report().End == curve.Running {
		s, _ := f.plan.decodeState(f.state)
		f.round(func(number int, model []byte) *update {
			t := answer(s, number)
			if t != nil {
				t.examples = 100
				t.values = floats(float32At(model, 0) + 1)
			}
			return t
		})
	}
	return f.report()
}

func newJudged(t *testing.T, kind string, metrics ...string) *federation {
	b := oneWeight(metrics...)
	b.Scores = slices.Contains(metrics, metricAUC)
	b.options.Constant = kind
	return newFederation(t, Settings{}, b)
}

// scoredPatients returns the answer of hospital k, which has k times size test patients with the log-odds intercept + slope·x. A model
// turns these into its scores.
func scoredPatients(k, size int, intercept, slope float64, model func(logOdds float64) float64) *update {
	t := &update{testExamples: int64(k * size), metrics: make([]float64, 3)}
	for i := range k * size {
		serial := float64(10_000*k + i)
		logOdds := intercept + slope*2*math.Sin(serial)
		label := 0.0
		if math.Mod(serial*math.Phi, 1) < sigmoidOf(logOdds) {
			label = 1
		}

		score := model(logOdds)
		t.scores = append(t.scores, score)
		t.labels = append(t.labels, label)
		t.metrics[0] -= math.Log(sigmoidOf((2*label-1)*score)) / float64(k*size)
		if (score > 0) == (label == 1) {
			t.metrics[1] += 1 / float64(k*size)
		}
	}
	return t
}

func sigmoidOf(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
func trueOdds(x float64) float64  { return x }

const (
	wrongRisks = "but the risks themselves are wrong"
	unjudged   = curve.NotCompared
)

// wantFlaw expects a flaw with some text, or that the result is unjudged, or with "" that it has passed.
func wantFlaw(t *testing.T, name string, r curve.Report, want string) {
	t.Helper()
	if (r.Flaws == nil) != (want == "" || want == unjudged) || (r.Unjudged != nil) != (want == unjudged) || !strings.Contains(strings.Join(r.Warnings, " "), want) {
		t.Errorf("%s: got %q, want %q", name, r.Warnings, want)
	}
}

func TestAClassifierIsComparedWithAConstant(t *testing.T) {
	weighted := func(x float64) float64 { return x + 2.5 }
	smoothed := func(x float64) float64 { return -math.Log(1/(0.05+0.9*sigmoidOf(x)) - 1) }
	for name, c := range map[string]struct {
		kind             string
		size             int
		intercept, slope float64
		model            func(float64) float64
		want             string
	}{
		"sound":                     {constantEntropy, 100, -1, 1, trueOdds, ""},
		"weak":                      {constantEntropy, 100, -1, 0.15, trueOdds, ""},
		"too weak to tell":          {constantEntropy, 40, -1, 0.15, trueOdds, unjudged},
		"rare":                      {constantEntropy, 300, -4.3, 0.7, trueOdds, ""},
		"too rare for groups":       {constantEntropy, 20, -4.3, 0.7, trueOdds, unjudged},
		"smoothed labels":           {constantScores, 300, -3, 1, smoothed, ""},
		"weighted":                  {constantRanks, 100, -3, 1, weighted, "expected with class weights"},
		"weighted in an older pack": {"", 100, -3, 1, weighted, wrongRisks},
		"weighted in a loop":        {constantScores, 100, -3, 1, weighted, wrongRisks},
		"shifted":                   {constantEntropy, 100, -3, 1, weighted, "It predicts 41.7 % on average, and 9.3 % of the test examples"},
		"saturated":                 {constantMeasured, 100, 0, 1, func(x float64) float64 { return 20 * x }, wrongRisks},
		"two sigmoids":              {constantEntropy, 100, -1, 1, sigmoidOf, wrongRisks},
		"two sigmoids, balanced":    {constantEntropy, 100, 0.5, 1.5, sigmoidOf, wrongRisks},
		"two sigmoids, no groups":   {constantEntropy, 20, -4.3, 0.7, sigmoidOf, "judged by its accuracy"},
		"dead":                      {constantEntropy, 100, -1, 0, trueOdds, "no better than a constant"},
		"dead and weighted":         {constantRanks, 100, -1, 0, weighted, "no better than a constant"},
	} {
		r := newJudged(t, c.kind, "loss", "accuracy", "auc").finish(func(_ state, k int) *update {
			return scoredPatients(k, c.size, c.intercept, c.slope, c.model)
		})
		wantFlaw(t, name, r, c.want)
	}
}

func TestAConfusionMatrixIsComparedWithAConstant(t *testing.T) {
	for name, c := range map[string]struct {
		kind  string
		loss  float64
		cells [9]int
		want  string
	}{
		"sound":                 {constantEntropy, 0.6, [9]int{780, 10, 10, 50, 40, 10, 50, 10, 40}, ""},
		"behind hidden cells":   {constantEntropy, 0.6, [9]int{78, 1, 1, 6, 4, 0, 6, 0, 4}, unjudged},
		"weak":                  {constantEntropy, 0.69, [9]int{60, 10, 10, 4, 4, 4, 4, 4, 4}, ""},
		"too high":              {constantEntropy, 0.71, [9]int{60, 10, 10, 4, 4, 4, 4, 4, 4}, "every patient gives 0.700"},
		"majority":              {constantEntropy, 0.64, [9]int{80, 0, 0, 10, 0, 0, 10, 0, 0}, "judged by its loss"},
		"weighted":              {constantRanks, 1.1, [9]int{80, 0, 0, 10, 0, 0, 10, 0, 0}, "the same class"},
		"within the margin":     {constantEntropy, 0.638, [9]int{80, 0, 0, 10, 0, 0, 10, 0, 0}, "hardly better"},
		"weighted and sound":    {constantRanks, 1.1, [9]int{150, 45, 45, 12, 36, 12, 12, 12, 36}, ""},
		"weighted and shuffled": {constantRanks, 1.1, [9]int{40, 20, 20, 10, 5, 5, 10, 5, 5}, unjudged},
	} {
		f := newJudged(t, c.kind, "loss")
		f.plan.Classes = 3
		wantFlaw(t, name, f.finish(func(state, int) *update { return classified(nil, c.loss, c.cells) }), c.want)
	}
}

// regression answers as hospital k, whose 10·k test outcomes have the mean k and the variance 1. The pooled ones have 3 and 2.
func (f *federation) regression(s state, k int, loss float64) *update {
	t := &update{testExamples: int64(10 * k), metrics: []float64{loss}}
	switch request := f.plan.constantRequest(s); {
	case request == nil:
	case request.Mean == nil:
		t.constant = []float64{float64(k)}
	default:
		t.constant = []float64{1 + math.Pow(float64(k)-*request.Mean, 2)}
	}
	return t
}

func TestARegressionIsComparedWithThePooledMean(t *testing.T) {
	for name, c := range map[string]struct {
		loss float64
		lost int // a hospital that misses the last evaluation
		want string
	}{
		"weak":                    {1.9, 0, ""},
		"within the margin":       {1.98, 0, "hardly better"},
		"sound with a dropout":    {1, 1, ""},
		"useless":                 {2.01, 0, "Its loss is 2.010, and predicting the same for every patient gives 2.000."},
		"doubtful with a dropout": {2.2, 1, unjudged},
		"useless with a dropout":  {3, 1, "no better than a constant"},
	} {
		f := newJudged(t, constantMeasured, "loss")
		wantFlaw(t, name, f.finish(func(s state, k int) *update {
			if k == c.lost && s.modelRound() == 2 {
				return nil
			}
			return f.regression(s, k, c.loss)
		}), c.want)
	}
}

// A figure that does not depend on the model would give one hospital away if it were summed over too few hospitals, or over two sets.
func TestTheConstantRevealsNoHospital(t *testing.T) {
	for answering, wantRequests := range map[int]int{2: 4, 3: 3, 4: 3} { // the count makes the first request twice
		f := newJudged(t, constantMeasured, "loss")
		requests := 0
		f.finish(func(s state, k int) *update {
			answer := f.regression(s, k, 1)
			if k == 1 {
				requests += len(answer.constant)
			}
			if k > answering {
				answer.constant = nil
			}
			return answer
		})

		s, _ := f.plan.decodeState(f.state)
		if isSummed := s.baseline().Mean != nil; isSummed != (answering >= 3) || requests != wantRequests {
			t.Errorf("%d hospitals answer: summed %v after %d requests, want %d", answering, isSummed, requests, wantRequests)
		}
	}

	rare := newJudged(t, constantMeasured, "loss", "accuracy", "auc")
	rare.finish(func(_ state, k int) *update { return scoredPatients(k, 20, -4.3, 0.7, trueOdds) })
	if s, _ := rare.plan.decodeState(rare.state); s.section(sectionBaseline) != nil || rare.plan.constantRequest(s) != nil {
		t.Errorf("an outcome that is too rare for its groups is summed: %s", s.section(sectionBaseline))
	}

	private := privatePlan(t, func(p *Plan) { p.options.Constant = constantMeasured })
	s, err := private.decodeState(private.initialState(nil))
	require.NoError(t, err)
	s.setHead(headStep, uint64(private.Rounds+1))
	if !private.evaluates(s) || private.constantRequest(s) != nil {
		t.Error("a private training asks for an exact figure, or does not evaluate its last model")
	}
}

func TestAScriptWithoutTestExamplesIsNotSaidToPredictNaN(t *testing.T) {
	p := &Plan{Bundle: &Bundle{Loop: &loop.Loop{NoTest: true}}}
	report := curve.Report{End: curve.Finished}
	report.Metrics = []string{"loss"}

	flaws, lines := p.judgeResult(state{}, report)
	if flaws != nil || len(lines) != 1 || !strings.Contains(lines[0], "test=") {
		t.Errorf("got %v and %q, want no flaw, and advice to pass test=", flaws, lines)
	}
}

func TestAModelThatLosesItsLossIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		best string
		from int
		want string
	}{
		"kept":           {"", 2, "The result has no value for loss, although earlier models had one. It may predict NaN"},
		"after the best": {"loss", 2, "The last model has no value for loss"},
		"from the start": {"", 0, "or it predicts NaN"},
		"never":          {"", 3, unjudged},
	} {
		f := newJudged(t, "", "loss", "accuracy")
		f.plan.Rule = curve.Rule{Metric: c.best, Least: true}
		wantFlaw(t, name, f.finish(func(s state, _ int) *update {
			answer := &update{testExamples: 50, metrics: []float64{1 / float64(1+s.modelRound()), 0.5}}
			if s.modelRound() >= c.from {
				answer.metrics[0] = math.NaN()
			}
			return answer
		}), c.want)
	}
}

// The expected figures are scikit-learn's recall_score and precision_score for either label, on the pooled patients of the best round.
func TestCutoffsEqualScikitLearn(t *testing.T) {
	f := newJudged(t, constantEntropy, "loss", "accuracy", "auc")
	f.plan.Rule = curve.Rule{Metric: "loss", Least: true}
	r := f.finish(func(s state, k int) *update {
		return scoredPatients(k, 150, -2.5, 0.6, func(x float64) float64 { return x + float64(s.modelRound()-1) })
	})

	want := [][]float64{
		{0.143667088, 0.580000000, 0.734814815, 0.195505618, 0.940284360},
		{0.195961370, 0.306666667, 0.878518519, 0.219047619, 0.919379845},
	}
	var got [][]float64
	for _, c := range r.Cutoffs {
		got = append(got, []float64{c.Risk, c.Sensitivity, c.Specificity, c.PPV, c.NPV})
	}
	if !slices.EqualFunc(slices.Concat(got...), slices.Concat(want...), func(a, b float64) bool { return math.Abs(a-b) <= 1e-8 }) {
		t.Errorf("got %v, want %v", got, want)
	}

	page, err := curve.HTML([]curve.Report{r})
	require.NoError(t, err)
	for _, shown := range []string{r.Text(), string(page)} {
		if !strings.Contains(shown, "positive predictive value") || !strings.Contains(shown, "Confidence interval") {
			t.Error(shown)
		}
	}
}

func TestOneGroupOfScoresHasNoCutoffs(t *testing.T) {
	r := newJudged(t, constantEntropy, "loss", "accuracy", "auc").finish(func(_ state, k int) *update {
		return scoredPatients(k, 18, -1.5, 1.5, trueOdds)
	})
	if text := r.Text(); r.Cutoffs != nil || !strings.Contains(text, "on both sides of a threshold") {
		t.Error(text)
	}
	for _, detail := range []string{"Worst-case bounds", "The disclosure rules ask"} {
		if details := curve.Details([]curve.Report{r}); strings.Contains(r.Text(), detail) || !strings.Contains(details, detail) {
			t.Errorf("want %q only in the details:\n%s\n%s", detail, r.Text(), details)
		}
	}
}

// The third outcome has too few events for more than one group.
func TestEachOfSeveralOutcomesHasItsCutoffs(t *testing.T) {
	outcomes := [][2]float64{{-1, 1}, {-3.4, 1.2}, {-2.5, 0.6}}
	b := oneWeight("auc_1", "auc_2", "auc_3")
	b.Scores = true
	b.options.Constant = constantRanks
	r := newFederation(t, Settings{}, b).finish(func(_ state, k int) *update {
		all := &update{}
		for _, o := range outcomes {
			one := scoredPatients(k, 60, o[0], o[1], trueOdds)
			all.scores = append(all.scores, one.scores...)
			all.labels = append(all.labels, one.labels...)
		}
		return all
	})

	var want []curve.Cutoff
	for i, o := range outcomes {
		single := newJudged(t, constantRanks, "loss", "accuracy", "auc").finish(func(_ state, k int) *update {
			return scoredPatients(k, 60, o[0], o[1], trueOdds)
		})
		for _, c := range single.Cutoffs {
			c.Metric = b.Metrics[i]
			want = append(want, c)
		}
	}
	text := r.Text()
	if !slices.Equal(r.Cutoffs, want) || !strings.Contains(text, "outcome 2 above") || !strings.Contains(text, "specificity for outcome 3. The") {
		t.Errorf("got %v, want %v\n%s", r.Cutoffs, want, text)
	}
}

// Without hospital 4, the last evaluation has too few events for an AUC.
func TestAWithheldAUCIsNoSignOfNaN(t *testing.T) {
	r := newJudged(t, constantEntropy, "loss", "accuracy", "auc").finish(func(s state, k int) *update {
		if k == 4 && s.modelRound() == 2 {
			return nil
		}
		return scoredPatients(k, 30, -3.4, 1.2, trueOdds)
	})
	if _, hadAUC := r.Points[1].Metrics["auc"]; !hadAUC || r.Flaws != nil || !strings.Contains(r.Text(), "AUC is withheld") {
		t.Errorf("%v\n%s", r.Points, r.Text())
	}
}

// Two of four classes are too rare to be counted, so the constant's cross-entropy is known only to be between 0.644 and 0.661.
func TestOneClassIsNoticedBehindHiddenCells(t *testing.T) {
	for name, c := range map[string]struct {
		kind     string
		loss     float64
		majority int // at each hospital, beside 18 of the second class, and one of each other
		found    int // of the second class
		want     string
	}{
		"another loss":           {constantRanks, 0.5, 60, 0, "only one class right"},
		"a loop":                 {"", 0.5, 60, 0, "only one class right"},
		"within the bounds":      {constantEntropy, 0.645, 60, 0, "only one class right"},
		"weak":                   {constantEntropy, 0.63, 60, 0, ""},
		"rare, another loss":     {constantRanks, 0.5, 600, 0, unjudged},
		"a second class is seen": {constantRanks, 0.5, 60, 1, unjudged},
	} {
		f := newJudged(t, c.kind, "loss", "accuracy")
		f.plan.Classes = 4
		wantFlaw(t, name, f.finish(func(state, int) *update {
			tested := c.majority + 20
			answer := &update{testExamples: int64(tested), metrics: []float64{c.loss, float64(c.majority+c.found) / float64(tested)}}
			answer.labels = slices.Concat(slices.Repeat([]float64{1}, 18), []float64{2, 3}, make([]float64, c.majority))
			answer.scores = append(slices.Repeat([]float64{1}, c.found), make([]float64, tested-c.found)...)
			return answer
		}), c.want)
	}
}

func TestAPrivateResultIsJudgedByItsNoisyFigures(t *testing.T) {
	for name, c := range map[string]struct {
		metric string
		value  float64
		tested int
		warns  bool
	}{
		"two sigmoids":      {"accuracy", 0.3, 1000, true},
		"class weights":     {"accuracy", 0.55, 1000, false},
		"drowned in noise":  {"accuracy", 0.3, 30, false},
		"diverged":          {"loss", 3, 1000, true},
		"a weak regression": {"loss", 1.2, 1000, false},
	} {
		p := privatePlan(t, func(p *Plan) { p.Metrics = []string{c.metric} })
		if p.Scores = c.metric == "accuracy"; !p.Scores {
			p.options.Corrections = []string{standardisedOutcome}
		}
		s, err := p.decodeState(p.initialState(nil))
		require.NoError(t, err)

		r := curve.Report{End: curve.Finished}
		r.Points = []curve.Point{{Tested: c.tested, Metrics: map[string]float64{c.metric: c.value}}}
		if flaws, line := p.judgeResult(s, r); (flaws != nil) != c.warns || (line != nil) == c.warns {
			t.Errorf("%s: got %v, want a warning: %v", name, flaws, c.warns)
		}
	}
}

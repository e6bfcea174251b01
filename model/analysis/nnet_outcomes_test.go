package analysis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/table"
)

var tumours = &table.Dictionary{Variables: []table.Variable{
	numeric("a", -10, 10, 0), numeric("b", -10, 10, 0), levels("kind", "ductal", "lobular", "mixed", "other"),
}}

// tumourTables returns four hospitals, each of which has only two of four well separated classes.
func tumourTables(spread float64) (tables []*table.Table) {
	r := rand.New(rand.NewPCG(1, 1))
	for hospital := range 4 {
		rows := &table.Table{Dictionary: tumours, Rows: 120, Columns: map[string][]float64{}}
		for i := range rows.Rows {
			kind := (hospital + i%2) % 4
			for name, centre := range map[string]float64{"a": float64(kind%2*4 - 2), "b": float64(kind/2*4 - 2), "kind": float64(kind)} {
				rows.Columns[name] = append(rows.Columns[name], centre)
			}
			rows.Columns["a"][i] += spread * r.NormFloat64()
			rows.Columns["b"][i] += spread * r.NormFloat64()
		}
		tables = append(tables, rows)
	}
	return tables
}

func TestNetworkLearnsManyClasses(t *testing.T) {
	tables := tumourTables(0.8)
	a := ask(t, unlimited(t, "nnet(kind ~ ., hidden = 8, rounds = 60)", Context{Dictionary: tumours}), tables)[0]
	if a.Refused != "" || !(a.Glance["accuracy"] >= 0.93) {
		t.Fatalf("%q, %v", a.Refused, a.Glance)
	}

	text, err := a.Model.Text()
	require.NoError(t, err)
	m, err := fitted.Read(text)
	require.NoError(t, err)

	rows := tables[0]
	rows.Columns["a"][0] = math.NaN()
	classes := m.Predict(rows)
	probabilities := m.Probabilities(rows)
	right := 0
	for i, class := range classes[1:] {
		right += int(num.Indicator(class == rows.Columns["kind"][1+i]))
		if p := probabilities[1+i]; len(p) != 4 || !(math.Abs(num.Sum(p)-1) <= 1e-12) {
			t.Fatalf("patient %d has the probabilities %v", 1+i, p)
		}
	}
	if right < 110 || !math.IsNaN(classes[0]) {
		t.Errorf("%d of 119 are predicted, and one without a value as %v", right, classes[0])
	}
}

// slopesOf returns the coefficients of one output of a network without hidden layers.
func slopesOf(n *result.Network, output int) (slopes []float64) {
	for j, sd := range n.SD {
		slopes = append(slopes, n.Weights[output*(1+len(n.SD))+1+j]/sd)
	}
	return slopes
}

// TestNetworksWithoutHiddenLayersAreRegressions compares with the kinds that are themselves compared with R.
func TestNetworksWithoutHiddenLayersAreRegressions(t *testing.T) {
	tables := invented()
	c := Context{Dictionary: ward}
	const converged = ", test = 0, rounds = 250, rate = 0.05)"
	answer := func(text string) Answer { return ask(t, question(t, text, c), tables)[0] }
	compare := func(name string, got []float64, want []Term) {
		for j, term := range want {
			if !(math.Abs(got[j]-float64(term.Estimate)) <= 0.01*float64(term.StdError)) {
				t.Errorf("%s: %s is %v, want %v", name, term.Term, got[j], term.Estimate)
			}
		}
	}

	cox := answer("nnet(Surv(days, died) ~ age + arm" + converged)
	compare("Cox", slopesOf(cox.Network, 0), answer("coxph(Surv(days, died) ~ age + arm + strata(hospital))").Terms)
	if cox.Model.Scale != fitted.Hazard || !(math.Abs(cox.Network.Weights[0]) <= 1e-12) {
		t.Errorf("the model has the scale %q, and the average patient the score %v", cox.Model.Scale, cox.Network.Weights[0])
	}

	logistic := answer(`nnet(died ~ age + arm, optimizer = "adam"` + converged)
	compare("logistic", slopesOf(logistic.Network, 0), answer("glm(died ~ age + arm, binomial)").Terms[1:])

	classes := answer("nnet(smoker ~ age + arm" + converged).Network
	compare("multinomial", num.Subtract(slopesOf(classes, 1), slopesOf(classes, 0)), answer("multinom(smoker ~ age + arm)").Terms[1:3])
}

// TestDecayIsARidgePenalty: for one standardised column, half the squared error plus decay·w² shrinks the slope by n/(n + 2·decay).
func TestDecayIsARidgePenalty(t *testing.T) {
	tables := invented()
	c := Context{Dictionary: ward}
	plain := ask(t, question(t, "lm(bmi ~ age)", c), tables)[0]
	n := float64(plain.Rows.Used)

	for _, options := range []string{"rate = 0.5, rounds = 40", `optimizer = "adam", rate = 0.05, rounds = 250`} {
		a := ask(t, question(t, "nnet(bmi ~ age, decay = 100, test = 0, "+options+")", c), tables)[0]
		if got, want := slopesOf(a.Network, 0)[0], float64(plain.Terms[1].Estimate)*n/(n+200); !(math.Abs(got/want-1) <= 1e-3) {
			t.Errorf("%s: the slope is %v, want %v", options, got, want)
		}
	}
}

func TestTheBestRoundIsKept(t *testing.T) {
	tables := tumourTables(2.5)
	all := Together{unlimited(t, "nnet(kind ~ a + b, hidden = 8, rate = 0.1, patience = 7)", Context{Dictionary: tumours})}
	known := learn(t, all, tables)
	training := all.Trainings(known)[0]
	a := all.Answer(known)[0]

	last := training.Curve[len(training.Curve)-1]
	if !training.StoppedEarly || last.Round != training.BestRound+7 || training.Last == nil || last.Hospitals != 4 {
		t.Fatalf("the best round is %d, and the last %+v", training.BestRound, last)
	}
	best := training.Curve[training.BestRound]
	for round, e := range training.Curve {
		if e.Round != round || !(e.Metrics["loss"] >= best.Metrics["loss"]) {
			t.Errorf("round %d is %+v, and the best %+v", round, e, best)
		}
	}
	if float64(a.Glance["loss"]) != best.Metrics["loss"] || !slices.Equal(a.Network.Weights, training.Model.Network.Weights) {
		t.Errorf("the answer has %v, and the best round %v", a.Glance, best.Metrics)
	}

	// The model of the answer has that loss, and the hospitals' own figures add up to those of the last round.
	var bestLoss, lastLoss float64
	for _, rows := range tables {
		_, test := all[0].network().Split(all[0].usable(rows))
		for i, p := range a.Model.Probabilities(test) {
			bestLoss -= math.Log(p[int(test.Columns["kind"][i])])
		}
		own := all.EvaluateHere(known, rows)[0]
		lastLoss += own.Metrics["loss"] * float64(own.Tested)
	}
	if n := float64(last.Tested); !(math.Abs(bestLoss/n-best.Metrics["loss"]) <= 1e-9) || !(math.Abs(lastLoss/n-last.Metrics["loss"]) <= 1e-9) {
		t.Errorf("the losses are %v and %v, and the curve has %v and %v", bestLoss/n, lastLoss/n, best.Metrics, last.Metrics)
	}
}

// TestNoFigureIsSummedTwiceAtTheSameWeights: after a dropout, a repeated figure would differ by one hospital's. So the final test of
// an earlier round's model has a name of its own, and lacks the figures of that round.
func TestNoFigureIsSummedTwiceAtTheSameWeights(t *testing.T) {
	tables := invented()
	all := Together{question(t, `nnet(died ~ age, hidden = 4, optimizer = "adam", rate = 0.3, patience = 3)`, Context{Dictionary: ward})}

	var names []string
	known := Known{}
	for all.Next(known) > 0 {
		sum := make([]float64, all.Next(known))
		if models, _ := all.Networks(known); models != nil {
			names = append(names, models[0])
		}
		for _, rows := range tables {
			for i, x := range all.Add(known, rows) {
				sum[i] += x
			}
		}
		var err error
		known, err = all.Take(known, sum)
		require.NoError(t, err)
	}

	first := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, "-test") })
	if first < 0 || len(slices.Compact(slices.Sorted(slices.Values(names[:first])))) != first {
		t.Errorf("the sums are named %v", names)
	}
	training := all.Trainings(known)[0]
	if got, want := float64(all.Answer(known)[0].Glance["accuracy"]), training.Curve[training.BestRound].Metrics["accuracy"]; got != want {
		t.Errorf("the answer has the accuracy %v, and its round %v", got, want)
	}
}

func TestAnAnswerSaysIfItsFiguresAreOfDifferentTestPatients(t *testing.T) {
	tables := invented()
	for _, lost := range []int{0, 1} { // hospitals that miss the final test
		all := Together{question(t, `nnet(died ~ age, hidden = 4, optimizer = "adam", rate = 0.3, patience = 3)`, Context{Dictionary: ward})}
		present := tables
		known := Known{}
		for all.Next(known) > 0 {
			if models, _ := all.Networks(known); models != nil && strings.HasSuffix(models[0], "-test") {
				present = tables[lost:]
			}

			sum := make([]float64, all.Next(known))
			for _, rows := range present {
				floats.Add(sum, all.Add(known, rows))
			}
			var err error
			known, err = all.Take(known, sum)
			require.NoError(t, err)
		}

		if note := all.Answer(known)[0].Note; strings.Contains(note, "The accuracy is that of the model's own round") != (lost > 0) {
			t.Errorf("with %d hospitals lost the note is %q", lost, note)
		}
	}
}

func TestNetworkOptionsAreChecked(t *testing.T) {
	closed := Context{Dictionary: ward, Coefficients: true, Closed: true}
	for _, c := range []struct {
		text, want string
		context    Context
	}{
		{`nnet(died ~ age, optimizer = "newton")`, "adam or carried-lbfgs", Context{Dictionary: ward}},
		{`nnet(died ~ age, best = "mse")`, "loss, accuracy or last", Context{Dictionary: ward}},
		{`nnet(died ~ age, patience = 5, test = 0)`, "need test patients", Context{Dictionary: ward}},
		{`nnet(pain ~ age, epochs = 5, optimiser = "adam")`, "local steps are plain", Context{Dictionary: ward}},
		{`nnet(died ~ age, epochs = 5, local_steps = 5)`, "the same option", Context{Dictionary: ward}},
		{`nnet(died ~ age, hidden = c(1000, 1000))`, "the limit is 1000000", Context{Dictionary: ward}},
		{`nnet(Surv(months, days, died) ~ age)`, "delayed entry", Context{Dictionary: ward}},
		{`nnet(pain ~ age)`, "a number or two classes", closed},
		{`nnet(died ~ age, optimizer = "adam")`, "plain gradient steps", closed},
	} {
		if _, err := Ask(c.text, c.context); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: the error is %v, want %q", c.text, err, c.want)
		}
	}
}

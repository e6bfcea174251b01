package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model"
	"consilium/model/analysis/internal/num"
	"consilium/model/disclosure"
	"consilium/model/fitted"
	"consilium/model/table"
)

var riskFactors = &table.Dictionary{Variables: []table.Variable{
	numeric("age", 18, 110, 1), numeric("marker", -10, 10, 0), numeric("twin", -10, 10, 0), numeric("lactate", 0, 1000, 0),
	numeric("square", 0, 15000, 1), levels("sex", "female", "male"), levels("died", "no", "yes"),
}}

// riskTables returns hospitals with the given shares of the patients and of the events, whose test patients are drawn as a node draws
// them. twin correlates with marker at 0.95, square is that of age,
// lactate is skewed, and effect multiplies all log odds ratios.
func riskTables(seed uint64, patients int, effect float64, shares, prevalences []float64) (tables []*table.Table) {
	r := rand.New(rand.NewPCG(seed, 63))
	for h, share := range shares {
		rows := &table.Table{Dictionary: riskFactors, Rows: int(share * float64(patients)), Columns: map[string][]float64{}}
		secrets := disclosure.Secrets{Key: fmt.Append(nil, seed, h)}
		scores := make([]float64, rows.Rows)
		for i := range scores {
			age := float64(40 + r.IntN(51))
			marker := r.NormFloat64()
			sex := float64(r.IntN(2))
			z := r.NormFloat64()
			twin := 0.95*marker + 0.31*r.NormFloat64()
			own := map[string]float64{"age": age, "square": age * age, "marker": marker, "twin": twin, "lactate": math.Exp(z), "sex": sex}
			for name, x := range own {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
			scores[i] = effect * (0.05*(age-65) + marker - 0.4*twin + 0.4*z + 0.3*sex)
			rows.HeldBack = append(rows.HeldBack, secrets.HeldBack(uint64(i)))
		}

		intercept := interceptFor(scores, prevalences[h])
		for _, score := range scores {
			rows.Columns["died"] = append(rows.Columns["died"], num.Indicator(r.Float64() < model.Sigmoid(intercept+score)))
		}
		tables = append(tables, rows)
	}
	return tables
}

// interceptFor finds by bisection the intercept at which the mean risk is a prevalence.
func interceptFor(scores []float64, prevalence float64) float64 {
	low, high := -20.0, 20.0
	for range 20 {
		middle := (low + high) / 2
		risks := 0.0
		for _, score := range scores {
			risks += model.Sigmoid(middle + score)
		}
		if risks < prevalence*float64(len(scores)) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

func similarHospitals(seed uint64, patients int, effect, prevalence float64) []*table.Table {
	return riskTables(seed, patients, effect, []float64{0.3, 0.3, 0.2, 0.2}, []float64{prevalence, prevalence, prevalence, prevalence})
}

func trainingSets(tables []*table.Table) (sets []*table.Table) {
	for _, rows := range tables {
		sets = append(sets, rows.Select(func(row int) bool { return !rows.HeldBack[row] }))
	}
	return sets
}

// judge returns the events that a model expects in some tables, the observed ones, and its summed log-loss.
func judge(m *fitted.Model, tables []*table.Table) (expected, observed, loss float64) {
	for _, rows := range tables {
		for i, risk := range m.Predict(rows) {
			died := rows.Columns["died"][i]
			expected += risk
			observed += died
			loss -= math.Log(math.Abs(1 - died - risk))
		}
	}
	return expected, observed, loss
}

func TestADefaultNetworkWithoutHiddenLayersIsTheLogisticRegression(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 23)
	for _, prevalence := range []float64{0.01, 0.02, 0.05, 0.1, 0.25, 0.5} {
		for _, effect := range []float64{0, 1, 3} {
			for i, formula := range []string{"age + marker", "age*sex + marker + twin + lactate", "age + square + marker*sex"} {
				if !takes() {
					continue
				}
				name := fmt.Sprintf("%v events, effect %v, %s", prevalence, effect, formula)
				tables := similarHospitals(uint64(i), int(max(1500, 60/prevalence)), effect, prevalence)
				train := trainingSets(tables)

				a := ask(t, question(t, "nnet(died ~ "+formula+")", Context{Dictionary: riskFactors}), tables)[0]
				reference := ask(t, question(t, "glm(died ~ "+formula+", binomial)", Context{Dictionary: riskFactors}), train)[0]
				if a.Model == nil || reference.Model == nil {
					t.Fatalf("%s: refused: %q, %q", name, a.Refused, reference.Refused)
				}

				expected, observed, loss := judge(a.Model, train)
				_, _, least := judge(reference.Model, train)
				t.Logf("%s: expected/observed %.4f, log-loss/glm's %.5f", name, expected/observed, loss/least)
				if !(math.Abs(expected/observed-1) <= 0.1) || !(loss <= 1.01*least) {
					t.Errorf("%s: %.1f events expected, %v observed; the log-loss is %.1f, glm's %.1f", name, expected, observed, loss, least)
				}
				if strings.Contains(a.Note, "not converged") && loss < 1.00001*least {
					t.Errorf("%s: a false warning: %s", name, a.Note)
				}
				if got := float64(a.Glance["nevent.expected"]); !(math.Abs(got-expected) <= 1e-6) || float64(a.Glance["nevent.observed"]) != observed {
					t.Errorf("%s: the answer has %v, and its model expects %v of %v events", name, a.Glance, expected, observed)
				}
			}
		}
	}
}

// TestNetworksPredictThePooledEventsWithAReferralCentre: one hospital has a tenth of the patients, and ten times the prevalence.
func TestNetworksPredictThePooledEventsWithAReferralCentre(t *testing.T) {
	long.SkipIfShort(t)

	for seed := range long.Seeds(t, 1, 10) {
		tables := riskTables(seed, 2000, 1, []float64{0.3, 0.3, 0.3, 0.1}, []float64{0.04, 0.04, 0.04, 0.4})
		for _, options := range []string{"", ", hidden = 4"} {
			a := ask(t, question(t, "nnet(died ~ age + marker + sex"+options+")", Context{Dictionary: riskFactors}), tables)[0]
			expected, observed, _ := judge(a.Model, tables)
			t.Logf("seed %d%s: %.3f; %s", seed, options, expected/observed, a.Note)
			mayLag := options != "" && long.IsFresh() // a hidden layer is still learning at the last round in a few draws of a hundred

			// The network sees only the training set, so even an exact fit misses the total by the sampling error of the split.
			standardError := math.Sqrt(observed * disclosure.TestShare / (1 - disclosure.TestShare))
			if !(math.Abs(expected-observed) <= 0.1*observed+standardError) || strings.Contains(a.Note, "not converged") && !mayLag {
				t.Errorf("seed %d%s: %.1f events expected, %v observed. %s", seed, options, expected, observed, a.Note)
			}

			inTraining, events, _ := judge(a.Model, trainingSets(tables))
			mayMiss := options != "" && strings.Contains(a.Note, "risks are too")
			if !(math.Abs(inTraining/events-1) <= 0.1) && !mayMiss {
				t.Errorf("seed %d%s: %.1f events expected in the training set, %v observed", seed, options, inTraining, events)
			}
			if !(math.Abs(float64(a.Glance["nevent.expected"])-inTraining) <= 1e-6) {
				t.Errorf("seed %d%s: the answer has %v, and its model expects %v events", seed, options, a.Glance, inTraining)
			}
		}
	}
}

func TestAnUnconvergedNetworkSaysSo(t *testing.T) {
	tables := similarHospitals(1, 1500, 2, 0.05)
	for options, warnings := range map[string][]string{
		"rounds = 100":                        nil,
		"rounds = 5":                          {"not converged"},
		"rounds = 30, rate = 0.000001":        {"not converged"},
		"rounds = 30, rate = 0.1, test = 0":   {"not converged"},
		"rounds = 30, rate = 60":              {"not converged"},
		"rounds = 10, rate = 0.1, epochs = 2": {"not converged", "local steps"},
		"rounds = 1, rate = 20, test = 0":     {"not converged", "risks are too high"},
	} {
		a := ask(t, question(t, "nnet(died ~ age + marker, "+options+")", Context{Dictionary: riskFactors}), tables)[0]
		if warnings == nil && (strings.Contains(a.Note, "not converged") || strings.Contains(a.Note, "risks are too")) {
			t.Errorf("%s: a false warning: %s", options, a.Note)
		}
		for _, want := range append(warnings, "were observed") {
			if !strings.Contains(a.Note, want) {
				t.Errorf("%s: %q%s lacks %q", options, a.Note, a.Refused, want)
			}
		}
	}
}

func TestATrainingDoesNotGoOnFromTheStepsOfRelease030(t *testing.T) {
	tables := similarHospitals(1, 2000, 1, 0.04)
	for _, options := range []string{"", `, optimizer = "adam"`, `, optimizer = "carried-lbfgs"`, ", hidden = 2"} {
		q := Together{question(t, "nnet(died ~ age + marker, rounds = 30"+options+")", Context{Dictionary: riskFactors})}
		state := func(own Known) Known { return q.With(Known{}, 0, own) }
		own := learnUntil(t, q[0], tables, func(own Known) bool {
			if err := q.CheckResumable(state(own)); err != nil {
				t.Fatalf("today's training with %q: %v", options, err)
			}
			return own["round"] != nil && own["round"][0] == 3
		})

		delete(own, "loss change")
		if q.CheckResumable(state(own)) == nil {
			t.Errorf("a training with %q goes on", options)
		}
	}
}

func TestNetworksSplitAndCountByPatient(t *testing.T) {
	q := question(t, "nnet(y ~ x0 + x1 + x2 + x3 + lab, hidden = 5, rounds = 1)", Context{Dictionary: visits})
	train, test := q.network().Split(q.usable(visitTables()[0]))
	trained := map[uint64]bool{}
	for _, patient := range train.Subjects {
		trained[patient] = true
	}
	if len(trained)*8 != train.Rows || test.Rows == 0 {
		t.Errorf("%d training rows are of %d patients, and %d rows are held back", train.Rows, len(trained), test.Rows)
	}

	a := ask(t, question(t, "nnet(y ~ x0 + x1 + x2 + x3 + lab, hidden = 12, test = 0)", Context{Dictionary: visits}), visitTables())[0]
	if !strings.HasPrefix(a.Refused, "the network has 85 weights, and each needs at least 3 patients") {
		t.Errorf("240 patients with 1,920 rows: %q", a.Refused)
	}
}

func TestARehearsalUnderTheRulesHoldsBackWhatANodeDoes(t *testing.T) {
	tables := similarHospitals(1, 2000, 1, 0.3)
	for _, rows := range tables {
		rows.HeldBack = nil
	}

	a := ask(t, question(t, "nnet(died ~ age, rounds = 1, test = 0.1)", Context{Dictionary: riskFactors}), tables)[0]
	if got := float64(a.Glance["nobs.test"]) / 2000; !(math.Abs(got-disclosure.TestShare) <= 0.04) || !strings.Contains(a.Note, "about 34 %") {
		t.Errorf("%v are held back, want %v. %s", got, disclosure.TestShare, a.Note)
	}
}

// Release 0.4.0 stopped comparing models when a hospital left, so its best model may be that of an early round, and hardly trained.
func TestAStoredSearchThatWentStaleKeepsTheLastNetwork(t *testing.T) {
	tables := similarHospitals(1, 1000, 2, 0.3)
	q := question(t, "nnet(died ~ age + marker, hidden = 2, rounds = 30)", Context{Dictionary: riskFactors})
	known := learnUntil(t, q, tables, func(known Known) bool { return known["round"] != nil && known["round"][0] == 4 })
	known = continueUntil(t, q, known, tables[:3], func(Known) bool { return false })
	known["search"] = []float64{2, 0, 340, 0.7, 31, 28}
	known["best round"] = []float64{2}

	a := q.Answer(known)[0]
	training := Together{q}.Trainings(Together{}.With(Known{}, 0, known))[0]
	if training.BestRound != 30 || training.Last != nil || !strings.Contains(a.Note, "last model and not the best") {
		t.Errorf("the network of round %d is kept. %s", training.BestRound, a.Note)
	}
	r, _ := training.Report()
	if want := "the last model is kept"; !strings.Contains(r.Text(), want) {
		t.Errorf("got %v, want it to contain %q", r.Text(), want)
	}
	if _, compared := a.Glance["nevent.expected"]; compared {
		t.Errorf("three hospitals' expected events are compared with the events of four: %s", a.Note)
	}
}

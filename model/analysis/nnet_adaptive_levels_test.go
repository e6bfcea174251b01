package analysis

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
	"consilium/model"
	"consilium/model/table"
)

// dialysisCohort has a rare level. Its effect and that of age are on the log-odds of death and of stage I, and on the cost.
type dialysisCohort struct {
	share, baseline, effect, ageEffect float64
}

func (c dialysisCohort) draw(random *rand.Rand) *table.Table {
	rows := &table.Table{Dictionary: rangeless, Rows: 2000, Columns: map[string][]float64{}}
	for range rows.Rows {
		dialysis := math.Floor(c.share + random.Float64())
		age := random.NormFloat64()
		score := c.baseline + c.effect*dialysis + c.ageEffect*age
		died := math.Floor(model.Sigmoid(score) + random.Float64())

		values := map[string]float64{
			"dialysis": 1 - dialysis,
			"age":      50 + 10*age,
			"died":     died,
			"stage":    (1 - died) * float64(1+random.IntN(2)),
			"cost":     20 + score + random.NormFloat64(),
		}
		for name, x := range values {
			rows.Columns[name] = append(rows.Columns[name], x)
		}
	}
	return rows
}

// Clipping and the last sum's bins both cut off exactly the patients with a rare level, and more patients do not help.
func TestAdaptiveModelsAreRightAboutARareLevel(t *testing.T) {
	long.SkipIfShort(t)
	random := rand.New(rand.NewPCG(long.Seed(t), 3))
	patient := &table.Table{Dictionary: rangeless, Rows: 1, Columns: map[string][]float64{"dialysis": {0}, "age": {50}}}

	for _, c := range []dialysisCohort{
		{share: 0.04, baseline: -2.2, effect: 2.2},
		{share: 0.04, baseline: 2.2, effect: -2.2},
		{share: 0.06, baseline: -2.2, effect: 1.35, ageEffect: 0.7},
		{share: 0.12, baseline: -2.2, effect: 3.6, ageEffect: 0.7},
	} {
		tables := []*table.Table{c.draw(random), c.draw(random), c.draw(random), c.draw(random)}
		answer := func(outcome string) Answer {
			return adaptiveAnswer(t, "nnet("+outcome+" ~ dialysis + age, adaptive = TRUE, revision = 6)", 3, tables)
		}
		expect := func(what string, got, want, tolerance float64) {
			if !(math.Abs(got-want) <= tolerance) {
				t.Errorf("%+v: %s is %.3f, want about %.3f", c, what, got, want)
			}
		}

		risk := model.Sigmoid(c.baseline + c.effect)
		expect("the risk of death", answer("died").Model.Predict(patient)[0], risk, 0.16)
		expect("the risk of stage I", answer("stage").Model.Probabilities(patient)[0][0], risk, 0.15)

		cost := answer("cost")
		expect("the cost", cost.Model.Predict(patient)[0], 20+c.baseline+c.effect, 0.3)
		checkStatedShare(t, cost, c.draw(random))
	}
}

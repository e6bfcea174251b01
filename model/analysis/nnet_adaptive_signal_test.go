package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/curve"
	"consilium/model/table"
)

const (
	labCall   = "nnet(died ~ ., adaptive = TRUE, revision = 6)"
	labInputs = 24
	labSeeds  = 6
)

// labCohort has independent laboratory values, a third of which determine the log-odds of death.
type labCohort struct {
	patients int
	mean, sd float64 // of the log-odds
}

var rareEvents = labCohort{patients: 2000, mean: -3.2, sd: 1.6}

func (c labCohort) draw(d *table.Dictionary, random *rand.Rand, patients int) *table.Table {
	rows := &table.Table{Dictionary: d, Rows: patients, Columns: map[string][]float64{}}
	for range patients {
		score := c.mean
		for i := range labInputs {
			x := random.NormFloat64()
			if i%3 == 0 {
				score += c.sd * x / math.Sqrt(labInputs/3)
			}
			name := fmt.Sprint("lab", i)
			rows.Columns[name] = append(rows.Columns[name], 50+10*x)
		}
		rows.Columns["died"] = append(rows.Columns["died"], math.Floor(model.Sigmoid(score)+random.Float64()))
	}
	return rows
}

// labFigures describes the private models of several seeds, by their means on outside patients.
type labFigures struct {
	score       float64 // the percentage of a constant's loss that is removed
	slope       float64 // of calibration
	auc, stated float64
	warned      int // answers that say that they have found no signal
}

func labDictionary(t *testing.T) *table.Dictionary {
	t.Helper()
	text := "[variable]\ndied = { levels = ['no', 'yes'] }\n"
	for i := range labInputs {
		text += fmt.Sprintf("lab%d = { range = [-4294967296, 4294967296] }\n", i)
	}
	d, err := table.ParseDictionary([]byte(text))
	require.NoError(t, err)
	return d
}

func measureLabModels(t *testing.T, call string, c labCohort) (mean labFigures) {
	t.Helper()
	d := labDictionary(t)
	random := rand.New(rand.NewPCG(1, 2))
	outside := c.draw(d, random, 10_000)
	events := outside.Columns["died"]
	n := privateNetwork(t, d, call, 3, 4)

	for seed := range uint64(labSeeds) {
		var tables []*table.Table
		for range 4 {
			tables = append(tables, c.draw(d, random, c.patients/4))
		}
		a := n.questions.Answer(trainWithNoise(t, n, tables, seed, nil))[0]

		_, observed, loss := judge(a.Model, []*table.Table{outside})
		share := observed / float64(outside.Rows)
		ofConstant := -float64(outside.Rows) * (share*math.Log(share) + (1-share)*math.Log(1-share))
		risks := a.Model.Predict(outside)

		mean.score += 100 * (1 - loss/ofConstant) / labSeeds
		mean.slope += calibrationSlope(risks, events) / labSeeds
		mean.auc += curve.MeasureAUC("auc", risks, events, 0)[0].Estimate / labSeeds
		mean.stated += float64(a.Glance["auc"]) / labSeeds
		mean.warned += strings.Count(a.Note, "No signal stood out")
		if strings.Contains(a.Note, "the same for every patient") && slices.Max(risks)-slices.Min(risks) > 1e-9 {
			t.Errorf("the risks run from %v to %v, but the note is %q", slices.Min(risks), slices.Max(risks), a.Note)
		}
	}
	return mean
}

// calibrationSlope fits a logistic regression of the events on the predicted log-odds, by half steps of Newton's method.
func calibrationSlope(risks, events []float64) (slope float64) {
	intercept := 0.0
	for range 20 {
		var byIntercept, bySlope, a, b, c float64
		for i, risk := range risks {
			x := math.Log(risk / (1 - risk))
			p := model.Sigmoid(intercept + slope*x)
			byIntercept += events[i] - p
			bySlope += (events[i] - p) * x
			a += p * (1 - p)
			b += p * (1 - p) * x
			c += p * (1 - p) * x * x
		}
		intercept += (c*byIntercept - b*bySlope) / (a*c - b*b) / 2
		slope += (a*bySlope - b*byIntercept) / (a*c - b*b) / 2
	}
	return slope
}

func TestAdaptiveModelKeepsTheSignalOfRareEvents(t *testing.T) {
	long.SkipIfShort(t)

	isGood := func(f labFigures) bool { return f.score >= 12 && math.Abs(f.stated-f.auc) <= 0.04 && f.warned == 0 }
	if got := measureLabModels(t, labCall, rareEvents); !isGood(got) {
		t.Errorf("got %+v, want a score of at least 12, about the true AUC, and no warning", got)
	}
}

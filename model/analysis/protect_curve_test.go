package analysis

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
)

// working reads a curve as somebody would who wants the counts that are not told: from how far it falls,
// and how its spread grows, follow those who had the event and those at risk. It returns the smallest
// number of patients that it finds in an interval, other than none.
func working(curve []Point) (least float64) {
	least = math.Inf(1)
	found := func(patients float64) {
		if patients > 1e-6 {
			least = min(least, patients)
		}
	}
	before := 1.0
	spread := 0.0
	for i, p := range curve {
		falls := 1 - float64(p.Estimate)/before
		growth := math.Pow(float64(p.StdError/p.Estimate), 2) - spread
		if falls > 0 && growth > 0 {
			risk := falls / growth / (1 - falls) // growth is events/(risk·(risk−events)), falls events/risk
			found(falls * risk)
			found(2 * (float64(p.Risk) - risk)) // last seen in the interval
		}
		left := p.Risk - p.Event - p.Censor
		if i+1 < len(curve) {
			left = curve[i+1].Risk
		}
		found(float64(left))
		found(float64(p.Risk - left - p.Event))
		before = float64(p.Estimate)
		spread = math.Pow(float64(p.StdError/p.Estimate), 2)
	}
	return least
}

// TestCurveTellsNoSmallCount attacks curves of studies: neither they nor the numbers beside them tell a
// count below 5. Those that the hospitals have do.
func TestCurveTellsNoSmallCount(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	open := 0
	worst := 0.0
	for range 2000 {
		moments := make([]survival.TimePoint, 2+random.IntN(12))
		for i := range moments {
			moments[i] = survival.TimePoint{
				Time:    float64(90 * i),
				Entered: []float64{0},
				Ended:   [][]float64{{float64(random.IntN(12)), float64(random.IntN(12))}},
			}
		}
		a := Answer{
			Curve:     result.Curves("all", nil, survival.LifeTable{}.Periods(survival.AtRisk(moments, 1), 0), ""),
			Intervals: true,
			Glance:    map[string]Number{},
		}
		for _, p := range a.Curve {
			a.Glance["nevent"] += Number(p.Event)
		}
		if working(a.Curve) < 4.99 {
			open++
		}
		shown := a.Protected()
		if least := working(shown.Curve); !(least >= 4.99) {
			t.Fatalf("%v patients follow from %+v\nof %+v", least, shown.Curve, a.Curve)
		}
		rest, told := shown.Glance["nevent"]
		for _, p := range shown.Curve {
			rest -= Number(p.Event)
			for _, q := range a.Curve {
				if q.Time == p.Time && q.Risk > 40 {
					worst = max(worst, math.Abs(float64(p.Estimate-q.Estimate)))
				}
			}
		}
		if told && rest > 0 && rest < result.MinCount {
			t.Fatalf("%v events follow from the total", rest)
		}
	}
	t.Logf("with 40 at risk a curve for readers is at most %.3f off", worst)
	if open < 1500 || !(worst <= 0.05) {
		t.Errorf("the attack finds small counts in %d of 2,000 open curves; readers' curves are %v off", open, worst)
	}
}

func TestCalibrationTellsNoSmallCount(t *testing.T) {
	a := Answer{
		Calibration: []result.Bin{
			{N: 100, Event: 3, Predicted: 0.04, Observed: 0.03},
			{N: 100, Event: 20, Predicted: 0.2, Observed: 0.2},
			{N: 100, Event: 40, Predicted: 0.39, Observed: 0.4},
		},
	}
	shown := a.Protected().Calibration
	if shown[0].Event != result.Small || shown[1].Event != result.Withheld || shown[2].Event != 40 ||
		!math.IsNaN(float64(shown[1].Observed)) {
		t.Errorf("%+v", shown)
	}
}

// TestIncidenceTellsNoSmallCount: the same of curves by cause. Whatever follows from how far they rise is a count that is told.
func TestIncidenceTellsNoSmallCount(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	open := 0
	for range 1000 {
		moments := make([]survival.TimePoint, 2+random.IntN(12))
		for i := range moments {
			moments[i] = survival.TimePoint{
				Time:    float64(90 * i),
				Entered: []float64{0},
				Ended:   [][]float64{{float64(random.IntN(12)), float64(random.IntN(12)), float64(random.IntN(6))}},
			}
		}
		causes := []string{"relapse", "died"}
		a := Answer{
			Curve:     result.Curves("all", causes, survival.LifeTable{}.Periods(survival.AtRisk(moments, 1), 0), ""),
			Intervals: true,
			Glance:    map[string]Number{},
		}
		if leastRise(a.Curve) < 4.99 {
			open++
		}
		if least := leastRise(a.Protected().Curve); !(least >= 4.99) {
			t.Fatalf("%v patients follow from %+v\nof %+v", least, a.Protected().Curve, a.Curve)
		}
	}
	if open < 500 {
		t.Errorf("the attack finds small counts in %d of 1,000 open curves", open)
	}
}

// leastRise is the smallest number of patients with an event, other than none, that follows from how far two curves rise.
func leastRise(curves []Point) (least float64) {
	least = math.Inf(1)
	times := len(curves) / 2
	left := 1.
	before := [2]float64{}
	for i := range times {
		rise := 0.
		for c := range 2 {
			p := curves[c*times+i]
			exposed := float64(p.Risk)
			if p.Time > 0 {
				exposed -= float64(p.Censor) / 2
			}
			if patients := (float64(p.Estimate) - before[c]) / left * exposed; patients > 1e-6 {
				least = min(least, patients)
			}
			rise += float64(p.Estimate) - before[c]
			before[c] = float64(p.Estimate)
		}
		left -= rise
	}
	return least
}

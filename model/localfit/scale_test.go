package localfit

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/model/fitted"
	"consilium/model/table"
)

func TestASkewedMarkerAloneIsNoOtherUnit(t *testing.T) {
	// The model has seen 3 % of carriers, whose antigen is 35. That of the others is near 0.05.
	antigen := fitted.Column{Name: "antigen", Factors: []fitted.Factor{{Variable: "antigen"}}}
	m := &fitted.Model{
		Dictionary: &table.Dictionary{Variables: []table.Variable{{Name: "antigen", Range: [2]float64{0, 60}, Step: 0.001}}},
		Network:    &fitted.Network{Columns: []fitted.Standardised{{Column: antigen, Mean: 1.1, SD: 6}}},
	}

	for name, c := range map[string]struct {
		patients, carriers int
		factor             float64
		isFound            bool
	}{
		"the same mix":         {600, 18, 1, false},
		"fewer carriers":       {2000, 25, 1, false},
		"small, with none":     {60, 0, 1, false},
		"a unit 100 times off": {600, 18, 0.01, true},
		"small, in grams":      {100, 3, 0.001, true},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		rows := &table.Table{Dictionary: m.Dictionary, Rows: c.patients, Columns: map[string][]float64{}}
		for row := range c.patients {
			x := math.Exp(-3 + 0.6*random.NormFloat64())
			if row < c.carriers {
				x = 35
			}
			rows.Columns["antigen"] = append(rows.Columns["antigen"], c.factor*x)
		}

		if findings := Scales(m, rows); (findings != nil) != c.isFound {
			t.Errorf("%s: got %v, want a finding: %t", name, findings, c.isFound)
		}
	}
}

package table

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestImplausibleValues(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	cholesterol := func() float64 { return math.Round(240 + 45*r.NormFloat64()) }
	every := func(n int, code float64, other func() float64) func(int) float64 {
		return func(row int) float64 {
			if row%n == 0 {
				return code
			}
			return other()
		}
	}

	for name, c := range map[string]struct {
		value func(row int) float64
		want  string
	}{
		"a whole hospital": {every(1, 0, nil), "is 0 in all 200 rows"},
		"a quarter":        {every(4, 0, cholesterol), "is 0 in 50 rows, far from"},
		"a high code":      {every(10, 999, cholesterol), "is 999 in 20 rows, far from"},
		"two patients":     {every(100, 0, cholesterol), ""},
		"only missing":     {every(1, math.NaN(), nil), ""},
		"measured":         {every(5, math.NaN(), cholesterol), ""},
		"pack-years":       {every(2, 0, func() float64 { return math.Ceil(20 * r.ExpFloat64()) }), ""},
		"end of follow-up": {every(2, 365, func() float64 { return float64(1 + r.IntN(364)) }), ""},
	} {
		rows := &Table{Dictionary: &Dictionary{Variables: []Variable{{Name: "x", Range: [2]float64{0, 1000}, Step: 1}}}}
		column := make([]float64, 200)
		for i := range column {
			column[i] = c.value(i)
		}
		rows.Columns = map[string][]float64{"x": column}

		notes := rows.Implausible(nil)
		if (c.want == "") != (notes == nil) || notes != nil && !strings.HasPrefix(notes[0].Message, c.want) {
			t.Errorf("%s: %+v, want %q", name, notes, c.want)
		}
		if rows.Implausible([]string{"y"}) != nil {
			t.Errorf("%s: a variable that is not asked about has a note", name)
		}
	}
}

// A hospital with one surgeon has the serial number 0 in all rows, which is no code for a missing value.
func TestIdentifierIsNeverImplausible(t *testing.T) {
	surgeon := Variable{Name: "surgeon"}
	surgeon.makeIdentifier()
	rows := &Table{Dictionary: &Dictionary{Variables: []Variable{surgeon}}, Columns: map[string][]float64{"surgeon": make([]float64, 200)}}

	if notes := rows.Implausible(nil); notes != nil {
		t.Errorf("notes %+v", notes)
	}
}

func TestTheAdviceOnAConvertedCodeRemovesIt(t *testing.T) {
	const (
		dictionary = "[variable]\ncreatinine = { range = [0, 20], step = 0.01 }\n"
		mapping    = "column.creatinine = \"umol / 88.4\"\n"
		advice     = `recode.creatinine = { 999 = "" }`
	)
	export := "umol\n" + strings.Repeat("60\n70\n80\n90\n100\n999\n", 6)

	rows, _ := readText(t, dictionary, mapping, export)
	if notes := rows.Implausible(nil); len(notes) != 1 || !strings.Contains(notes[0].Hint, advice) {
		t.Errorf("notes %+v, want the advice %s", notes, advice)
	}

	rows, _ = readText(t, dictionary, mapping+advice, export)
	if notes := rows.Implausible(nil); notes != nil {
		t.Errorf("notes %+v after the advice was followed", notes)
	}
}

package report

import (
	"fmt"
	"html"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/table"
)

// regressionWith returns the answer of a regression whose year is far from 0, and whose rare level lies beyond a cutoff of 3.
func regressionWith(t *testing.T, scale fitted.Scale, options string) analysis.Answer {
	m, err := fitted.Read(fmt.Appendf(nil, `{"question": "nnet(y ~ .)", "scale": %q, "outcome": {"variable": "y"},
		"network": {"hidden": [], "tolerant": true, %s, "columns": [
			{"name": "year", "factors": [{"variable": "year"}], "mean": 2019.123456789, "sd": 1.7},
			{"name": "crp", "factors": [{"variable": "crp"}], "mean": 31.41592653, "sd": 40.3},
			{"name": "stageII", "factors": [{"variable": "stage", "level": "II"}], "mean": 0.4321987, "sd": 0.5},
			{"name": "stageIII", "factors": [{"variable": "stage", "level": "III"}], "mean": 0.01, "sd": 0.1},
			{"name": "is.na(crp)", "factors": [{"variable": "crp", "function": "is.na"}], "mean": 0.2, "sd": 0.4}]},
		"dictionary": {"variables": [{"name": "year", "range": [2000, 2030]}, {"name": "crp", "unit": "mg/l", "range": [0, 500]},
			{"name": "stage", "levels": ["I", "II", "III"]}]}}`, scale, options))
	require.NoError(t, err)
	return analysis.Answer{Question: m.Question, Model: m, Network: &result.Network{}}
}

// readScores computes a patient's scores from a printed equation, as its reader would. An empty text is a missing value.
func readScores(t *testing.T, text string, patient map[string]string) []float64 {
	_, text, _ = strings.Cut(text, "\nEquation")
	lines := strings.Split("Equation"+text, "\n")

	// Each column ends where its heading does.
	headings := regexp.MustCompile(`\S+( \S+)*`).FindAllStringIndex(lines[0], -1)[1:]
	cell := func(line string, end int) (x float64, has bool) {
		if len(line) < end || line[end-1] == ' ' {
			return 0, false
		}
		x, err := strconv.ParseFloat(line[strings.LastIndex(line[:end], " ")+1:end], 64)
		require.NoError(t, err)
		return x, true
	}
	outputs := len(headings) - 3

	scores := make([]float64, outputs)
	for _, line := range lines[1:] {
		name, _, isRow := strings.Cut(line, "   ")
		if !isRow {
			break
		}
		variable, statement, _ := strings.Cut(strings.Trim(name, "[]"), " ")

		var x float64
		switch value := patient[variable]; {
		case name == "intercept", statement == "= "+value:
			x = 1
		case value == "":
			x, _ = cell(line, headings[outputs][1])
		case name[0] != '[':
			x, _ = strconv.ParseFloat(value, 64)
			low, _ := cell(line, headings[outputs+1][1])
			high, _ := cell(line, headings[outputs+2][1])
			x = min(max(x, low), high)
		}
		for i := range scores {
			coefficient, _ := cell(line, headings[i][1])
			scores[i] += coefficient * x
		}
	}
	return scores
}

func TestThePrintedEquationReproducesThePredictions(t *testing.T) {
	const one = `"weights": [-1.2, 0.31, 0.77, -0.4, 0.2, 0.13]`
	const three = `"levels": ["a", "b", "c"], "weights": [0, 0, 0, 0, 0, 0, 1, 0.3, -0.7, 0.1, 0.2, 0.5, -1, -0.2, 0.4, 0.9, 0.1, -0.3]`
	for _, c := range []struct {
		scale   fitted.Scale
		options string
	}{
		{fitted.Probability, one + `, "missing": "mean", "cutoff": 3`},
		{fitted.Probability, one + `, "missing": "typical"`},
		{fitted.Value, one + `, "missing": "mean", "cutoff": 3`},
		{fitted.Hazard, one + `, "missing": "typical"`},
		{fitted.Class, three + `, "missing": "mean", "cutoff": 3`},
	} {
		a := regressionWith(t, c.scale, c.options)
		d := a.Model.Dictionary
		text := Text(a, d)

		random := rand.New(rand.NewPCG(1, 1))
		for range 200 {
			patient := map[string]string{}
			rows := &table.Table{Dictionary: d, Rows: 1, Columns: map[string][]float64{}}
			for j, x := range []int{2010 + random.IntN(20), random.IntN(600), random.IntN(3)} {
				v := d.Variables[j]
				switch rows.Columns[v.Name] = []float64{float64(x)}; {
				case random.IntN(4) == 0:
					rows.Columns[v.Name][0] = math.NaN()
				case v.Levels != nil:
					patient[v.Name] = v.Levels[x]
				default: // the command clips a number to its range when it reads the table
					patient[v.Name] = strconv.Itoa(x)
					rows.Columns[v.Name][0] = min(float64(x), v.Range[1])
				}
			}

			got, want := readScores(t, text, patient), a.Model.Predict(rows)
			switch c.scale {
			case fitted.Probability:
				got[0] = 1 / (1 + math.Exp(-got[0]))
			case fitted.Hazard:
				want[0] = math.Log(want[0])
			case fitted.Class:
				sum := math.Exp(got[0]) + math.Exp(got[1]) + math.Exp(got[2])
				got, want = []float64{math.Exp(got[0]) / sum, math.Exp(got[1]) / sum, math.Exp(got[2]) / sum}, a.Model.Probabilities(rows)[0]
			}
			if !slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) <= 5e-5 }) {
				t.Fatalf("%v gets %v, want %v, from\n%s", patient, got, want, text)
			}
		}
	}
}

func TestAllFormsHaveTheSameEquation(t *testing.T) {
	a := regressionWith(t, fitted.Probability, `"weights": [-1.2, 0.31, 0.77, -0.4, 0.2, 0.13], "missing": "mean", "cutoff": 3`)
	d := a.Model.Dictionary
	page, err := HTML(Page{Dictionary: d, Answers: []analysis.Answer{a}})
	require.NoError(t, err)

	tables, rules := Shown(a, d)
	if len(tables) != 1 || !slices.Contains(rules, "Levels that add nothing: stage = I.") {
		t.Fatalf("programs get %q and %q, want the equation with its reference level", tables, rules)
	}
	for _, part := range slices.Concat(append(tables[0][1:], rules)...) {
		if !strings.Contains(html.UnescapeString(string(page)), part) || !strings.Contains(Text(a, d), part) {
			t.Errorf("the page or the terminal lacks %q", part)
		}
	}

	a.Model.Network.Hidden = []int{1}
	if text := equationText(a, false); text != "" {
		t.Errorf("a network with a hidden layer has the equation %s", text)
	}
}

func TestATerminalGetsALongEquationOnlyOnRequest(t *testing.T) {
	a := regressionWith(t, fitted.Probability, `"missing": "mean", "weights": [1, 2, 3, 4, 5, 6]`)
	if text := (Lead{IsShort: true}).Text(a, nil); !strings.Contains(text, "intercept") {
		t.Errorf("want the short equation in\n%s", text)
	}

	network, d := a.Model.Network, a.Model.Dictionary
	for i := range 30 {
		name := fmt.Sprint("marker", i)
		d.Variables = append(d.Variables, *d.Find("crp"))
		d.Variables[len(d.Variables)-1].Name = name
		network.Columns = append(network.Columns, fitted.Standardised{Name: name, Factors: []fitted.Factor{{Variable: name}}, SD: 1})
		network.Weights = append(network.Weights, 1)
	}
	for _, isShort := range []bool{false, true} {
		if text := (Lead{IsShort: isShort}).Text(a, nil); strings.Contains(text, "marker29") == isShort {
			t.Errorf("IsShort is %v, and the text is\n%s", isShort, text)
		}
	}
}

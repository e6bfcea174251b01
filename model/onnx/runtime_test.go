//go:build onnxruntime

package onnx

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

// runtime is onnxruntime, which knows nothing of this program.
const runtime = "../../tools/onnx"

type output struct {
	Runtime     string
	Inputs      []struct{ Name, Type string }
	Output      string
	Shape       []int
	Predictions []*float64
}

// run hands an exported model and patients to onnxruntime.
func run(t *testing.T, m *fitted.Model, rows *table.Table) output {
	t.Helper()
	if _, err := os.Stat(filepath.Join(runtime, "node_modules", "onnxruntime-node")); err != nil {
		t.Fatal("no onnxruntime here: `npm ci --ignore-scripts --prefix tools/onnx` installs it")
	}
	inputs := map[string][]any{}
	for _, name := range m.Variables() {
		levels := m.Dictionary.Find(name).Levels
		inputs[name] = make([]any, rows.Rows)
		for i, x := range rows.Columns[name] {
			switch {
			case levels == nil && table.IsInvalid(x):
				inputs[name][i] = m.Dictionary.Find(name).Range[1] + 1
			case table.IsInvalid(x):
				inputs[name][i] = "no level"
			case levels == nil && !math.IsNaN(x):
				inputs[name][i] = x
			case levels != nil && !math.IsNaN(x):
				inputs[name][i] = levels[int(x)]
			case levels != nil:
				inputs[name][i] = ""
			}
		}
	}
	return runOn(t, m, inputs)
}

// runOn is run for the inputs as a caller gives them, with nil for NaN.
func runOn(t *testing.T, m *fitted.Model, inputs map[string][]any) output {
	t.Helper()
	given, err := json.Marshal(inputs)
	require.NoError(t, err)
	exported, err := Marshal(m)
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "model.onnx")
	require.NoError(t, os.WriteFile(file, exported, 0o600))
	cmd := exec.Command("node", filepath.Join(runtime, "run.js"), file)
	errors := &bytes.Buffer{}
	cmd.Stdin = bytes.NewReader(given)
	cmd.Stderr = errors
	printed, err := cmd.Output()
	if err != nil {
		t.Fatalf("onnxruntime: %v: %s", err, errors)
	}
	var out output
	require.NoError(t, json.Unmarshal(printed, &out))
	return out
}

// same compares onnxruntime's predictions with this program's.
func same(t *testing.T, m *fitted.Model, rows *table.Table) {
	t.Helper()
	out := run(t, m, rows)
	want := m.Predict(rows)
	if len(out.Predictions) != rows.Rows || len(out.Shape) != 1 {
		t.Fatalf("%d predictions of shape %v for %d patients", len(out.Predictions), out.Shape, rows.Rows)
	}
	worst := 0.0
	none := 0
	for i, p := range out.Predictions {
		none += isNaN(want[i])
		if p == nil || isNaN(want[i]) == 1 {
			if p != nil || isNaN(want[i]) == 0 {
				t.Fatalf("patient %d: onnxruntime says %v, this program %v", i, p, want[i])
			}
			continue
		}
		worst = max(worst, math.Abs(*p-want[i])/max(1, math.Abs(want[i])))
	}
	if !(worst <= 1e-6) || none == rows.Rows {
		t.Errorf("onnxruntime differs by %g; %d of %d patients have no prediction", worst, none, rows.Rows)
	}
	t.Logf("onnxruntime %s: %s\n%s: %d patients, %d without a prediction, first %.9f, largest difference %.2g", out.Runtime, m.Formula,
		out.Output, rows.Rows, none, first(out.Predictions), worst)
}

func isNaN(x float64) int {
	if math.IsNaN(x) {
		return 1
	}
	return 0
}

func first(predictions []*float64) float64 {
	for _, p := range predictions {
		if p != nil {
			return *p
		}
	}
	return math.NaN()
}

// fit asks a question of some hospitals, as a study does, and returns the model.
func fit(t *testing.T, d *table.Dictionary, hospitals []*table.Table, question string) *fitted.Model {
	t.Helper()
	return fitIn(t, analysis.Context{Dictionary: d}, hospitals, question)
}

func fitIn(t *testing.T, c analysis.Context, hospitals []*table.Table, question string) *fitted.Model {
	t.Helper()
	q, err := analysis.Ask(question, c)
	require.NoError(t, err)
	known := analysis.Known{}
	for q.Next(known) > 0 {
		sum := make([]int64, 2*q.Next(known))
		for _, rows := range hospitals {
			part, err := analysis.Encode(q.Add(known, rows))
			require.NoError(t, err)
			for i, x := range part {
				sum[i] += x
			}
		}
		known, err = q.Take(known, analysis.Decode(sum))
		require.NoError(t, err)
	}
	answer := q.Answer(known)[0]
	if answer.Model == nil {
		t.Fatalf("%s: no model: %s", question, answer.Refused)
	}
	kept, err := json.Marshal(answer.Model)
	require.NoError(t, err)
	m, err := fitted.Read(kept)
	require.NoError(t, err)
	return m
}

func open(t *testing.T, m *table.Mapping, d *table.Dictionary) *table.Table {
	t.Helper()
	rows, report, err := table.Open(t.Context(), m, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	return rows
}

func together(hospitals []*table.Table) *table.Table {
	all := &table.Table{Dictionary: hospitals[0].Dictionary, Columns: map[string][]float64{}}
	for _, rows := range hospitals {
		all.Rows += rows.Rows
		for name, values := range rows.Columns {
			all.Columns[name] = append(all.Columns[name], values...)
		}
	}
	return all
}

func TestWardInAnotherRuntime(t *testing.T) {
	folder := filepath.Join("..", "..", "examples", "ward")
	d, err := table.ReadDictionary(filepath.Join(folder, "dictionary.toml"))
	require.NoError(t, err)
	var hospitals []*table.Table
	for _, name := range []string{"aachen", "bern", "chur", "dresden"} {
		hospitals = append(hospitals, open(t, &table.Mapping{File: filepath.Join(folder, name+".csv")}, d))
	}
	for _, question := range []string{
		"glm(readmitted ~ age + sex*arm + log(hba1c), binomial)",
		"glm(visits ~ age + hba1c + smoker + offset(log(months)), poisson)",
		"lm(bmi ~ age*sex + sqrt(hba1c))",
		"glm(readmitted ~ ns(age, 3)*sex + ns(log(hba1c), 2), binomial)",
		"coxph(Surv(days, died) ~ age + sex + arm + hba1c + strata(hospital))",
	} {
		same(t, fit(t, d, hospitals, question), together(hospitals))
	}

	rows := together(hospitals)
	copy(rows.Columns["hba1c"], []float64{math.NaN(), table.OutOfRange()})
	copy(rows.Columns["smoker"][2:], []float64{math.NaN(), table.Invalid()})
	same(t, fit(t, d, hospitals, "nnet(readmitted ~ age + smoker + log(hba1c), hidden = 2, rounds = 5, missing = 'typical')"), rows)
	typical := fit(t, d, hospitals, "nnet(readmitted ~ age + smoker + hba1c, hidden = 2, rounds = 5, missing = 'typical')")
	same(t, typical, rows)

	typical.Network.Joined = map[string][]string{"smoker": d.Find("smoker").Levels[:1]}
	same(t, typical, rows)
}

func TestATolerantNetworkInAnotherRuntime(t *testing.T) {
	folder := filepath.Join("..", "..", "examples", "ward")
	d, err := table.ReadDictionary(filepath.Join(folder, "dictionary.toml"))
	require.NoError(t, err)
	var hospitals []*table.Table
	for _, name := range []string{"aachen", "bern", "chur"} {
		hospitals = append(hospitals, open(t, &table.Mapping{File: filepath.Join(folder, name+".csv")}, d))
	}

	m := fit(t, d, hospitals, "nnet(readmitted ~ age + smoker + hba1c, hidden = 2, rounds = 5, missing = 'typical', simplify = TRUE, "+
		"tolerant = TRUE)")
	levels := d.Find("smoker").Levels
	m.Network.Joined = map[string][]string{"smoker": levels[:1]}
	m.Population = "age >= 18"

	inputs := map[string][]any{
		"age":    {60, 60, 60, 60, 60, 60, 60, 500},
		"hba1c":  {7, 400, 0.1, 999.9, -9, 7, 7, 7},
		"smoker": {levels[1], levels[1], levels[1], levels[1], levels[1], "unlisted", levels[0], levels[1]},
	}
	text := "age,hba1c,smoker\n"
	for row := range inputs["age"] {
		text += fmt.Sprintf("%v,%v,%v\n", inputs["age"][row], inputs["hba1c"][row], inputs["smoker"][row])
	}
	tolerance := &table.Tolerance{Selecting: []string{"age"}, Predicts: true}
	rows, _, err := table.Read([]byte(text), &table.Mapping{Lenient: true, Options: table.Options{Tolerance: tolerance}}, m.Dictionary)
	require.NoError(t, err)

	got := runOn(t, m, inputs).Predictions
	for row, want := range m.Predict(rows) {
		isOutside := row == 7
		if (got[row] == nil) != isOutside || math.IsNaN(want) != isOutside || !isOutside && !(math.Abs(*got[row]-want) <= 1e-9) {
			t.Errorf("row %d: onnxruntime says %v, this program %v", row, first(got[row:row+1]), want)
		}
	}
}

func TestAJoinedNeighbourInAnotherRuntime(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\ndays = { range = [0, 99] }\nstage = { levels = ['I', 'II', 'III'] }"))
	require.NoError(t, err)
	text := "days,stage\n"
	for row := range 60 {
		text += fmt.Sprintf("%d,I\n%d,II\n", row, row+30)
	}
	rows, _, err := table.Read([]byte(text), &table.Mapping{}, d)
	require.NoError(t, err)

	m := fitIn(t, analysis.Context{Dictionary: d}, []*table.Table{rows, rows, rows}, "nnet(days ~ stage, hidden = 2, rounds = 5, "+
		"missing = 'typical', simplify = TRUE, tolerant = TRUE, ordered = list(stage = c('I', 'II', 'III')))")
	got := runOn(t, m, map[string][]any{"stage": {"I", "II", "III"}}).Predictions
	want := m.Predict(rows)
	for stage, row := range []int{0, 1, 1} {
		if got[stage] == nil || !(math.Abs(*got[stage]-want[row]) <= 1e-9) {
			t.Errorf("stage %d: onnxruntime says %v, want %v", stage+1, first(got[stage:stage+1]), want[row])
		}
	}
}

func TestIndicatorsOfGapsAndTheCutoffInAnotherRuntime(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\ndose = { range = [-4294967296, 4294967296] }\nward = { levels = ['east', 'west'] }"))
	require.NoError(t, err)
	network := &fitted.Network{Weights: []float64{0.1, 0.5, -0.7, 0.3, 0.9}, Missing: table.ImputeMean, Tolerant: true, Cutoff: 4}
	for _, f := range []fitted.Factor{
		{Variable: "dose"}, {Variable: "dose", Function: table.ImputeIndicator}, {Variable: "ward", Level: "west"}, {Variable: "ward", Function: table.ImputeIndicator},
	} {
		network.Columns = append(network.Columns, fitted.Standardised{Factors: []fitted.Factor{f}, Mean: 0.25, SD: 0.5})
	}
	m := &fitted.Model{Scale: fitted.Value, Network: network, Dictionary: d}

	options := table.Options{Tolerance: &table.Tolerance{Codes: network.MissingCodes(), Predicts: true}}
	text := "dose,ward\n1,east\n1e6,west\n-1e12,east\nNA,west\n1,annex\n999,west\n"
	rows, _, err := table.Read([]byte(text), &table.Mapping{Lenient: true, Options: options}, d)
	require.NoError(t, err)

	inputs := map[string][]any{"dose": {1, 1e6, -1e12, nil, 1, 999}, "ward": {"east", "west", "east", "west", "annex", "west"}}
	got := runOn(t, m, inputs).Predictions
	for row, want := range []float64{0.6, 2.45, -2.15, -0.95, 2.55, -0.95} {
		if own := m.Predict(rows)[row]; got[row] == nil || !(math.Abs(*got[row]-want) <= 1e-9) || !(math.Abs(own-want) <= 1e-9) {
			t.Errorf("row %d: onnxruntime says %v and this program %v, want %v", row, first(got[row:row+1]), own, want)
		}
	}
}

func TestChosenUnitsInAnotherRuntime(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\ndose = { range = [-1e9, 1e9] }\nward = { levels = ['east', 'west'] }\n" +
		"stay = { range = [-1e9, 1e9] }"))
	require.NoError(t, err)
	rows := &table.Table{Dictionary: d, Rows: 600, Columns: map[string][]float64{}}
	for row := range rows.Rows {
		dose, ward := float64(row%41-20), float64(row%2)
		for name, x := range map[string]float64{"dose": dose, "ward": ward, "stay": 2*math.Abs(dose) + dose*(2*ward-1)} {
			rows.Columns[name] = append(rows.Columns[name], x)
		}
	}
	rows.Columns["dose"][0], rows.Columns["dose"][1] = math.NaN(), 1e6

	q, err := analysis.Ask("nnet(stay ~ ., adaptive = TRUE, revision = 6, hidden = 8)", analysis.Context{Dictionary: d, Private: true})
	require.NoError(t, err)
	n, err := analysis.Together{q}.WithSampling(privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 1}, 1)
	require.NoError(t, err)
	known := trainWithoutNoise(t, n, rows)

	m := n.Questions().Answer(known)[0].Model
	if m.Network.Activation != "relu" {
		t.Fatal("no units were chosen")
	}
	same(t, m, rows)
}

// TestOpenLevelsAndHeapsInAnotherRuntime gives onnxruntime the cells as a hospital has written them.
func TestOpenLevelsAndHeapsInAnotherRuntime(t *testing.T) {
	d, err := table.ParseDictionary([]byte("missing = ['na']\n[variable]\ndose = { range = [-4294967296, 4294967296] }\n" +
		"ward = { levels = ['east', 'west'] }\nsmoker = { levels = ['no', 'yes'] }\nstay = { range = [-1e9, 1e9] }"))
	require.NoError(t, err)

	export := "dose,ward,smoker,stay\n"
	inputs := map[string][]any{}
	for row := range 1200 {
		dose := []float64{0, 999, -9, float64(40 + row%41)}[min(3, row%5+row%400/5*(row%5/2))]
		ward := []string{"east", "WEST", "North Wing", "NA", "", fmt.Sprint("annex ", row)}[row%6]
		smoker := []string{"no", "Ja", "0", "yes", "TRUE", "nein", "oui"}[row%7]
		export += fmt.Sprintf("%v,%s,%s,%d\n", dose, ward, smoker, 3*(row%6)+2*(row%5)+row%7%2)
		for name, cell := range map[string]any{"dose": dose, "ward": ward, "smoker": smoker} {
			inputs[name] = append(inputs[name], cell)
		}
	}
	read := func(d *table.Dictionary) *table.Table {
		tolerance := &table.Tolerance{Outcome: []string{"stay"}, OpenLevels: true}
		rows, _, err := table.Read([]byte(export), &table.Mapping{Options: table.Options{Tolerance: tolerance}}, d)
		require.NoError(t, err)
		return rows
	}

	q, err := analysis.Ask("nnet(stay ~ ., adaptive = TRUE, revision = 6)", analysis.Context{Dictionary: d, Private: true})
	require.NoError(t, err)
	n, err := analysis.Together{q}.WithSampling(privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 1}, 1)
	require.NoError(t, err)
	rows := read(d)
	known := trainWithoutNoise(t, n.For(1, [32]byte{}), rows)

	m := n.Questions().Answer(known)[0].Model
	for _, want := range []string{"[dose = 0]", "[dose = 999]", "[ward = North Wing]", "unlisted(ward)", "is.na(ward)"} {
		if !strings.Contains(m.Formula, want) {
			t.Errorf("%s lacks %s", m.Formula, want)
		}
	}
	got := runOn(t, m, inputs).Predictions
	for row, want := range m.Predict(read(m.Dictionary)) {
		if got[row] == nil || !(math.Abs(*got[row]-want) <= 1e-9) {
			t.Fatalf("row %d: onnxruntime says %v, and this program %v", row, first(got[row:row+1]), want)
		}
	}
}

func TestHeartInAnotherRuntime(t *testing.T) {
	folder := realdata.Of(t, "heart")
	d, err := table.ReadDictionary("../../testnet/cohort/dictionaries/heart.toml")
	require.NoError(t, err)
	var hospitals []*table.Table
	for _, name := range []string{"cleveland", "hungarian", "switzerland", "va"} {
		m, err := table.ReadMapping("../../testnet/cohort/dictionaries/heart.table.toml")
		require.NoError(t, err)
		m.Folder = folder
		m.File = "processed." + name + ".data"
		hospitals = append(hospitals, open(t, m, d))
	}
	for _, question := range []string{
		"glm(disease ~ age*sex + cp + thalach + exang + oldpeak, binomial)",
		"lm(thalach ~ age + sex + age*cp)",
		"nnet(disease ~ age*sex + cp + thalach, hidden = c(4, 3), rounds = 30)",
		"nnet(thalach ~ age + cp, hidden = 3, rounds = 30)",
	} {
		same(t, fit(t, d, hospitals, question), together(hospitals))
	}
}

// TestInputsAreNamed: people find each variable with what it means.
func TestInputsAreNamed(t *testing.T) {
	m := invented(t)
	out := run(t, m, &table.Table{
		Dictionary: m.Dictionary,
		Rows:       4,
		Columns: map[string][]float64{
			"age": {60, 111, 60, math.NaN()}, "sex": {1, 0, math.NaN(), 0}, // one is too old, of one nobody knows the sex, of one the age
		},
	})
	if len(out.Inputs) != 2 || out.Inputs[0].Name != "age" || out.Inputs[0].Type != "float64" || out.Inputs[1].Type != "string" ||
		out.Output != "prediction" {
		t.Errorf("%+v", out)
	}
	if p := out.Predictions; p[0] == nil || math.Abs(*p[0]-1/(1+math.Exp(-1))) > 1e-12 || p[1] != nil || p[2] != nil || p[3] != nil {
		t.Errorf("%v", p)
	}
}

func invented(t *testing.T) *fitted.Model {
	t.Helper()
	m, err := fitted.Read([]byte(strings.TrimSpace(`{"question": "glm(died ~ age + sex, binomial)", "scale": "probability", "outcome": {"variable": "died", "level": "yes"},
		"coefficients": [{"name": "(Intercept)", "estimate": -6}, {"name": "age", "factors": [{"variable": "age"}], "estimate": 0.1},
			{"name": "sexmale", "factors": [{"variable": "sex", "level": "male"}], "estimate": 1}],
		"dictionary": {"variables": [{"name": "age", "unit": "years", "range": [18, 110]}, {"name": "sex", "levels": ["female", "male"]}]}}`)))
	require.NoError(t, err)
	return m
}

func trainWithoutNoise(t *testing.T, n *analysis.PrivateNetwork, rows *table.Table) analysis.Known {
	known := analysis.Known{}
	for {
		next, err := n.NextSum(known)
		require.NoError(t, err)
		if next.Length == 0 {
			return known
		}
		known, err = n.Take(known, n.Add(known, rows, [32]byte{}, 0), 0)
		require.NoError(t, err)
	}
}

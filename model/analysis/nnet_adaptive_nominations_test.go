package analysis

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

var staged, _ = table.ParseDictionary([]byte(`[variable]
stage = { levels = ["I", "II"] }
smoker = { levels = ["no", "yes"] }
pressure = { range = [-4294967296, 4294967296] }
died = { levels = ["no", "yes"] }`))

const stagedCall = "nnet(died ~ ., adaptive = TRUE, revision = 6)"

// readOpenly reads the lines of a table as a private study does.
func readOpenly(t *testing.T, d *table.Dictionary, lines ...string) *table.Table {
	t.Helper()
	tolerance := &table.Tolerance{Outcome: []string{"died"}, Event: "died", IsPrivate: true, OpenLevels: true}
	text := "stage,smoker,pressure,died\n" + strings.Join(lines, "\n") + "\n"
	rows, _, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: tolerance}}, d)
	require.NoError(t, err)
	return rows
}

// stagedTables returns four hospitals of 800. draw returns a patient's first three cells, and the log-odds of death.
func stagedTables(t *testing.T, draw func(random *rand.Rand, hospital int) (cells string, logOdds float64)) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(1, 2))
	for h := range 4 {
		var lines []string
		for range 800 {
			cells, logOdds := draw(random, h)
			lines = append(lines, cells+[]string{",no", ",yes"}[int(model.Sigmoid(logOdds)+random.Float64())])
		}
		tables = append(tables, readOpenly(t, staged, lines...))
	}
	return tables
}

// savedModel returns the model of some tables, as its file gives it back.
func savedModel(t *testing.T, tables []*table.Table) (*fitted.Model, Answer) {
	n := privateNetwork(t, staged, stagedCall, 3, 4)
	a := n.questions.Answer(trainWithNoise(t, n, tables, 1, nil))[0]
	text, err := a.Model.Text()
	require.NoError(t, err)
	m, err := fitted.Read(text)
	require.NoError(t, err)
	return m, a
}

// expectRisks reads each patient's cells by the model's dictionary and by the study's.
func expectRisks(t *testing.T, m *fitted.Model, want map[string]float64) {
	t.Helper()
	for cells, risk := range want {
		got := m.Predict(readOpenly(t, m.Dictionary, cells+",no"))[0]
		if !(math.Abs(got-risk) <= 0.09) {
			t.Errorf("%s has a risk of %.2f, want about %.2f", cells, got, risk)
		}
		if printed := riskByEquation(m, readOpenly(t, m.Dictionary, cells+",no")); !(math.Abs(printed-got) <= 1e-4) {
			t.Errorf("%s has a risk of %v by the equation, and of %v by the model", cells, printed, got)
		}
		if inStudy := m.Predict(readOpenly(t, staged, cells+",no"))[0]; inStudy != got {
			t.Errorf("%s has a risk of %v by the study's dictionary, and of %v by the model's", cells, inStudy, got)
		}
	}
}

// riskByEquation follows the rules that are printed below an equation, for the first row of a table.
func riskByEquation(m *fitted.Model, rows *table.Table) float64 {
	e := m.Equation()
	score := e.Intercept[0]
	for _, term := range e.Terms {
		x, levels := rows.Columns[term.Variable][0], m.Dictionary.Find(term.Variable).Levels
		isMissing := math.IsNaN(x) && !table.IsUnlisted(x) || slices.Contains(e.Codes[term.Variable], x)
		hasBrackets := slices.ContainsFunc(e.Terms, func(other fitted.EquationTerm) bool { return other.Factor == fitted.Heap(term.Variable, x) })

		value := 0.0
		switch {
		case isMissing, term.Low != nil && hasBrackets:
			value = *term.Filled
		case term.Low != nil:
			value = max(*term.Low, min(*term.High, x))
		case table.IsUnlisted(x) && term.Function == table.UnlistedIndicator, term.Factor == fitted.Heap(term.Variable, x) && levels == nil,
			levels != nil && x == float64(slices.Index(levels, term.Level)):
			value = 1
		}
		score += value * term.Coefficients[0]
	}
	return model.Sigmoid(score)
}

func TestLevelsThatTheDictionaryLacksGetTheirOwnRisks(t *testing.T) {
	logOdds := map[string]float64{"I": -2, "II": -1.5, "III": -2.5, "IV": 1.2, "": -2.2, "other": 0}
	tables := stagedTables(t, func(random *rand.Rand, hospital int) (string, float64) {
		stage := []string{"I", "II", "", "III", "IV", "other"}[random.IntN([]int{3, 6, 6, 6}[hospital])]
		cell := stage
		if stage == "other" {
			cell = fmt.Sprint("rare ", random.IntN(1000))
		} else if hospital == 3 {
			cell = strings.ToLower(stage)
		}
		return cell + ",no,120", logOdds[stage]
	})

	m, a := savedModel(t, tables)
	if got := m.Dictionary.Find("stage").Levels; len(got) != 4 || !strings.Contains(a.Note, "all other answers share a weight") {
		t.Errorf("the levels are %q, and the note is %q; want two more levels, and a weight for all others", got, a.Note)
	}
	expectRisks(t, m, map[string]float64{"I,no,120": 0.12, "III,no,120": 0.08, "Iv,no,120": 0.77, ",no,120": 0.1, "unheard of,no,120": 0.5})
}

func TestASynonymHasTheRiskOfItsLevel(t *testing.T) {
	tables := stagedTables(t, func(random *rand.Rand, hospital int) (string, float64) {
		smokes := random.IntN(2)
		return "I," + [][]string{{"no", "yes"}, {"Nein", "JA"}, {"0", "1"}, {"non", "oui"}}[hospital][smokes] + ",120", float64(3*smokes - 2)
	})

	m, _ := savedModel(t, tables)
	if got := m.Dictionary.Find("smoker").Levels; len(got) != 2 {
		t.Errorf("the levels are %q, want no and yes", got)
	}
	expectRisks(t, m, map[string]float64{"I,no,120": 0.12, "I,false,120": 0.12, "I,ja,120": 0.73, "I,1.0,120": 0.73})
}

func TestAHeapGetsItsOwnRiskAndARareCodeIsAGap(t *testing.T) {
	tables := stagedTables(t, func(random *rand.Rand, _ int) (string, float64) {
		pressure := math.Round(120 + 14*random.NormFloat64())
		switch percent := random.IntN(100); {
		case percent < 25:
			return "I,no,0", -2.5
		case percent < 40:
			return "I,no,999", 1
		case percent < 41 && random.IntN(3) == 0:
			return "I,no,-9", 0
		}
		return fmt.Sprint("I,no,", pressure), -1 - 0.06*(pressure-120)
	})

	m, a := savedModel(t, tables)
	if want := "pressure (0 has its own weight, 999 has its own weight)"; !strings.Contains(a.Note, want) {
		t.Errorf("the note %q lacks %q", a.Note, want)
	}
	expectRisks(t, m, map[string]float64{"I,no,-9": 0.3, "I,no,0": 0.08, "I,no,999": 0.73, "I,no,99": 0.56, "I,no,145": 0.08})
	if risks := m.Predict(readOpenly(t, staged, "I,no,-9,no", "I,no,9999,no", "I,no,,no")); risks[0] != risks[2] || risks[1] != risks[2] {
		t.Errorf("-9, 9999 and a gap have the risks %.3f, want one", risks)
	}
}

// surveyedColumns returns the features that a survey with the noise of a seed finds.
func surveyedColumns(t *testing.T, n *PrivateNetwork, tables []*table.Table, seed int) (names []string) {
	known := Known{}
	for round := range 3 {
		sum := make([]int64, n.Next(known))
		for h, rows := range tables {
			words := n.Add(known, rows, [32]byte{}, 0)
			if n.NeedsNoise(known) {
				privacy.AddNoise(words, sha256.Sum256(fmt.Append(nil, seed, round, h)))
			}
			for i, word := range words {
				sum[i] += word
			}
		}

		var err error
		known, err = n.Take(known, sum, 0)
		require.NoError(t, err)
	}

	f, err := n.questions[0].network().Adaptive.Load(n.state(known))
	require.NoError(t, err)
	for _, c := range f.Network().Columns {
		names = append(names, c.Name)
	}
	return names
}

// The reader of a table has its own figure for the survey's noise, which has to agree with the method's.
func TestTheSurveyFindsTheSmallestHeapThatNeedsNoQuestionAndNoOther(t *testing.T) {
	long.SkipIfShort(t)

	const surveys = 400
	read := func(zeros int) (*table.Table, error) {
		text := "stage,smoker,pressure,died\n"
		for row := range 200 {
			text += fmt.Sprintf("I,no,%d,%s\n", min(1, max(0, row+1-zeros))*(101+row%40), []string{"no", "yes"}[row%2])
		}
		tolerance := &table.Tolerance{Outcome: []string{"died"}, Event: "died", IsPrivate: true, OpenLevels: true}
		rows, report, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: tolerance, AsksDoubts: true}}, staged)
		require.NoError(t, err)
		return rows, report.Err()
	}

	others, _ := read(0)
	own, question := read(10)
	for zeros := 11; question != nil; zeros++ {
		own, question = read(zeros)
	}

	n := privateNetwork(t, staged, stagedCall, 3, 4)
	found, invented := 0, 0
	for seed := range surveys {
		for _, name := range surveyedColumns(t, n, []*table.Table{own, others, others, others}, seed) {
			if name == "[pressure = 0]" {
				found++
			} else if strings.HasPrefix(name, "[pressure") {
				invented++
			}
		}
	}
	if found < surveys*95/100 || found == surveys || invented > 0 {
		t.Errorf("%d of %d surveys find the heap, and %d invent one; want 95 %% but not all, and none", found, surveys, invented)
	}
}

func TestAModelKeepsItsCommonestFeatures(t *testing.T) {
	const flags = 230
	d := &table.Dictionary{Variables: []table.Variable{*staged.Find("died")}}
	rows := &table.Table{Dictionary: d, Rows: 200, Columns: map[string][]float64{}}
	for j := range flags {
		d.Variables = append(d.Variables, table.Variable{Name: fmt.Sprint("x", j), Levels: []string{"no", "yes"}})
	}
	for j, v := range d.Variables {
		for row := range rows.Rows {
			rows.Columns[v.Name] = append(rows.Columns[v.Name], float64(1-min(1, (row+j)%(2+j/201*8))))
		}
	}

	n := privateNetwork(t, d, stagedCall, 1000, 1)
	known := Known{}
	for range 3 {
		var err error
		known, err = n.Take(known, n.Add(known, rows, [32]byte{}, 0), 0)
		require.NoError(t, err)
	}
	f, err := n.questions[0].network().Adaptive.Load(n.state(known))
	require.NoError(t, err)
	if columns := f.Network().Columns; len(columns) != 200 || columns[199].Name != "x199yes" {
		t.Errorf("%d features, want the 200 that half of the patients have", len(columns))
	}
}

// nominationsOf returns what a hospital nominates with the secret of a number.
func nominationsOf(n *PrivateNetwork, rows *table.Table, secret int) map[string][]string {
	return n.questions.Nominations(rows, privacy.Guarantee{Epsilon: 3, Delta: 1e-5}, sha256.Sum256(fmt.Append(nil, secret)))
}

// TestNominationsCostNoMoreThanTheirShare estimates the noise from how often a text passes with two numbers of patients. One patient then
// shifts that text's total by at most √(2ρ) standard deviations, if it has no other text and however many rows.
func TestNominationsCostNoMoreThanTheirShare(t *testing.T) {
	const draws, apart = 4000, 16
	n := privateNetwork(t, staged, stagedCall, 3, 4)

	quantile := func(patients int, line string, rowsEach uint64) float64 {
		rows := readOpenly(t, staged, slices.Repeat([]string{line}, patients*int(rowsEach))...)
		rows.Subjects = nil
		for row := range uint64(rows.Rows) {
			rows.Subjects = append(rows.Subjects, row/rowsEach)
		}

		passed := 0.0
		for secret := range draws {
			passed += float64(len(nominationsOf(n, rows, secret)["stage"]))
		}
		return distuv.UnitNormal.Quantile(passed / draws)
	}

	allowed := math.Sqrt(2 * privacy.Rho(3, 1e-5) * n.questions[0].network().Adaptive.Share(2))
	for _, c := range []struct {
		line            string
		patients, texts int
		rowsEach        uint64
	}{{"IV,no,120,no", 46, 1, 1}, {"IV,no,120,no", 46, 1, 2}, {"IV,pipe,120,no", 68, 2, 1}} {
		shift := (quantile(c.patients+apart, c.line, c.rowsEach) - quantile(c.patients, c.line, c.rowsEach)) / apart
		if ratio := shift * math.Sqrt(float64(c.texts)) / allowed; !(ratio > 0.9 && ratio <= 1.05) {
			t.Errorf("%+v: a patient shifts the totals by %.2f of what is allowed, want 0.9 to 1.05", c, ratio)
		}
	}

	// The same line gives the chance of a text that one patient has.
	const passing = 54
	if z := quantile(passing, "IV,no,120,no", 1) - (passing-1)*allowed; !(distuv.UnitNormal.CDF(z) <= 1e-8) {
		t.Errorf("one patient's text passes with a probability of %.1g, want far less than delta", distuv.UnitNormal.CDF(z))
	}
}

func TestTheSumCarriesTheListThatWasShown(t *testing.T) {
	var lines []string
	for code := range 40 {
		lines = append(lines, slices.Repeat([]string{fmt.Sprintf("a rather long diagnosis %d,no,120,%s", code, staged.Find("died").Levels[code%2])}, 50+code)...)
	}
	rows := readOpenly(t, staged, append(lines, "the patient's own,no,120,no")...)

	n := privateNetwork(t, staged, stagedCall, 3, 4)
	shown := nominationsOf(n, rows, 1)["stage"]
	if len(shown) < 15 || len(shown) > 512/len("a rather long diagnosis") || slices.Equal(shown, nominationsOf(n, rows, 2)["stage"]) {
		t.Fatalf("it shows %q, want a full slot that depends on the secret", shown)
	}

	known, err := n.Take(Known{}, n.Add(Known{}, rows, [32]byte{}, 0), 0)
	require.NoError(t, err)
	for attempt := range byte(2) {
		after, err := n.Take(known, n.For(3, sha256.Sum256([]byte("1"))).Add(known, rows, [32]byte{attempt}, 0), 0)
		require.NoError(t, err)
		f, err := n.questions[0].network().Adaptive.Load(n.state(after))
		require.NoError(t, err)
		if got := f.Inputs[0].Levels[2:]; !slices.Equal(got, shown) || n.NeedsNoise(known) || !n.NeedsNoise(after) {
			t.Errorf("attempt %d adds %q, want %q in the only sum without further noise", attempt, got, shown)
		}
	}
}

func TestAPeersNominationsStayLevels(t *testing.T) {
	n := privateNetwork(t, staged, stagedCall, 3, 4)
	rows := stagedTables(t, func(*rand.Rand, int) (string, float64) { return "I,no,120", 0 })[0]
	known, err := n.Take(Known{}, n.Add(Known{}, rows, [32]byte{}, 0), 0)
	require.NoError(t, err)

	harmless := []string{"<script>", `=HYPERLINK("x")`, "$(rm) 'a\"", "2"}
	var slot []byte
	for _, text := range slices.Concat(harmless, []string{"a\nb", "\x1b[2J", "\u202egnp", "\xff", " padded", "ii", "2.0", "<SCRIPT>", "e\u0301"}) {
		slot = adaptive.Nomination{Input: 0, Text: text}.AppendTo(slot)
	}
	for input, text := range map[int]string{1: "ja", 2: "of a number", 3: "of the outcome", 60000: "of nothing"} {
		slot = adaptive.Nomination{Input: input, Text: text}.AppendTo(slot)
	}
	slot = append(slot, make([]byte, 512-len(slot))...)

	sum := n.Add(known, rows, [32]byte{}, 0)
	for i := range len(sum) - 1 {
		if sum[1+i] = math.MinInt64 + int64(i); i < 128 { // the other slots overflow
			sum[1+i] = int64(binary.BigEndian.Uint32(slot[4*i:]))
		}
	}
	after, err := n.Take(known, sum, 0)
	require.NoError(t, err)
	f, err := n.questions[0].network().Adaptive.Load(n.state(after))
	require.NoError(t, err)
	if got := f.Inputs[0].Levels[2:]; !slices.Equal(got, harmless) || len(f.Inputs[1].Levels) != 2 || f.Inputs[2].Levels != nil {
		t.Errorf("the added levels are %q, want %q and no others", got, harmless)
	}

	after["0/adaptive added"][3] = '\n'
	if _, _, err := n.PrivateStep(after); err == nil {
		t.Error("a peer's state with a line break in a level is accepted")
	}
}

package table

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// answerLine matches the lines for table.toml in a decision that have no blank to fill in.
var answerLine = regexp.MustCompile(`recode\.\w+ = \{[^…}]*\}|confirm\.\w+ = \[.*?\]|column\.\w+ = "(abs[^"]*)?"|decimal = "."`)

// requireDoubt reads a table for a new study, and checks that its decision has a text, or that there is none if want is "". Each line
// that the decision offers has to settle it, and a study that has begun must not be asked.
func requireDoubt(t *testing.T, dictionary, mapping string, options Options, rows, want string) {
	t.Helper()
	decision := func(mapping string, asks bool) string {
		d, m := parse(t, dictionary, mapping)
		m.Options = options
		m.Options.AsksDoubts = asks
		_, report, err := Read([]byte(rows), m, d)
		require.NoError(t, err)
		if report.Err() == nil {
			return ""
		}
		return report.Err().Error()
	}

	got := decision(mapping, true)
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Fatalf("got the decision %q, want %q", got, want)
	}
	if begun := decision(mapping, false); begun != "" {
		t.Errorf("a study that has begun is asked: %s", begun)
	}

	lines := answerLine.FindAllString(got, -1)
	if got != "" && lines == nil {
		t.Errorf("no line answers %s", got)
	}
	for _, line := range lines {
		key, _, _ := strings.Cut(line, " ")
		others := regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(key)+` .*`).ReplaceAllString(mapping, "")
		if again := decision(others+"\n"+line, true); again != "" {
			t.Errorf("with %s, got %s", line, again)
		}
	}
}

// tableOf returns a table of 200 rows with the column x.
func tableOf(value func(row int) float64) string {
	return invent("age,x", 200, func(row int) string { return fmt.Sprint(20+row%60, ",", value(row)) })
}

func every(n int, code float64, other func(row int) float64) func(int) float64 {
	return func(row int) float64 {
		if row%n == 0 {
			return code
		}
		return other(row)
	}
}

// around returns a measurement with three significant digits, whose logarithm has some standard deviation.
func around(median, sd float64) func(row int) float64 {
	perUnit := math.Pow(10, 2-math.Floor(math.Log10(median)))
	return func(row int) float64 {
		return math.Round(perUnit*median*math.Exp(sd*rand.New(rand.NewPCG(1, uint64(row))).NormFloat64())) / perUnit
	}
}

var (
	tolerantRead = Options{Tolerance: &Tolerance{}}
	privateRead  = Options{Tolerance: &Tolerance{IsPrivate: true}}
)

func TestACodeIsAskedAbout(t *testing.T) {
	const wide = "range = [-10000, 10000], step = 0.01"
	cholesterol := around(240, 0.18)
	from := func(least, values int) func(int) float64 {
		return func(row int) float64 { return float64(least + row*7%values) }
	}

	for name, c := range map[string]struct {
		variable, mapping string
		options           Options
		value             func(row int) float64
		want              string
	}{
		"a whole hospital":  {variable: wide, value: every(1, 0, nil), want: "is 0 in 200 rows"},
		"zeros":             {variable: wide, value: every(4, 0, cholesterol), want: "is 0 in 50 rows"},
		"999":               {variable: wide, value: every(10, 999, cholesterol), want: "is 999 in 20 rows"},
		"two codes":         {variable: wide, value: every(10, 999, every(7, -9999, cholesterol)), want: "-9999 in 26 rows and 999 in 20"},
		"among the values":  {variable: wide, value: every(10, 999, around(600, 1)), want: "is 999 in 20 rows"},
		"beside a score":    {variable: wide, value: every(10, 99, from(0, 4)), want: "is 99 in 20 rows"},
		"-1":                {variable: wide, value: every(5, -1, from(0, 50)), want: "is -1 in 40 rows"},
		"a converted code":  {variable: wide, mapping: `column.x = "x / 88.4"`, value: every(10, 999, around(80, 0.2)), want: "is 999 in"},
		"a clipped code":    {variable: "range = [0, 30]", options: tolerantRead, value: every(10, 99.9, around(7, 0.2)), want: "is 99.9 in"},
		"a further code":    {variable: wide, mapping: "confirm.x = [0]", value: every(10, 999, every(4, 0, cholesterol)), want: "[0, 999]"},
		"stray cells":       {variable: wide, value: every(50, 999, cholesterol)},
		"beyond the range":  {variable: "range = [0, 500]", value: every(10, 999, cholesterol)},
		"taken for a gap":   {variable: "range = [0, 500]", options: tolerantRead, value: every(10, 999, cholesterol)},
		"pack-years":        {variable: wide, value: every(2, 0, from(1, 60))},
		"doses":             {variable: wide, value: every(2, 0, func(row int) float64 { return float64(75 + 25*(row%3)) })},
		"end of follow-up":  {variable: wide, value: every(2, 365, from(1, 30))},
		"a signed number":   {variable: wide, value: from(-9, 20)},
		"a scale from -1":   {variable: wide, value: from(-1, 4)},
		"a flag":            {variable: "range = [0, 1], step = 1", value: every(1, 0, nil)},
		"oxygen saturation": {variable: wide, value: every(2, 99, from(85, 13))},
	} {
		t.Run(name, func(t *testing.T) {
			requireDoubt(t, "[variable]\nx = {"+c.variable+"}", c.mapping, c.options, tableOf(c.value), c.want)
		})
	}
}

func TestAnotherUnitIsAskedAbout(t *testing.T) {
	const unbounded = "range = [-4294967296, 4294967296], magnitude = "
	mixed := func(row int) float64 { return around(1.1, 0.2)(row) * []float64{1, 1, 1, 80}[row%4] }

	for name, c := range map[string]struct {
		variable string
		options  Options
		value    func(row int) float64
		want     string
	}{
		"µmol/l for mg/dl":  {unbounded + "1", privateRead, around(97, 0.4), "far above"},
		"g/dl for g/l":      {unbounded + "30", privateRead, around(3.8, 0.15), "far below"},
		"below the step":    {"range = [0, 900], step = 1", Options{}, around(1.1, 0.4), "finer than the step"},
		"mostly outside":    {"range = [0, 30]", tolerantRead, around(45, 0.1), "200 of 200 values lie outside"},
		"private, in range": {"range = [0, 30]", privateRead, around(45, 0.1), "200 of 200 values lie outside"},
		"two units":         {"range = [0, 10]", tolerantRead, mixed, "values lie outside"},
		"pounds":            {unbounded + "89", privateRead, around(176, 0.28), "about 1.9 times"},
		"kilograms":         {unbounded + "140", privateRead, around(70, 0.28), "times the dictionary's magnitude of 140"},
		"a rough magnitude": {unbounded + "100", privateRead, around(175, 0.03), ""},
		"another rough one": {unbounded + "300", privateRead, around(150, 0.03), ""},
		"heavier patients":  {unbounded + "71", privateRead, around(115, 0.2), ""},
		"a wide score":      {unbounded + "18", privateRead, around(44, 0.5), ""},
		"sicker patients":   {unbounded + "1", privateRead, around(3, 0.4), ""},
		"a skewed marker":   {unbounded + "10", privateRead, around(70, 1.5), ""},
		"ng/l for µg/l":     {unbounded + "0.03, skewed = true", privateRead, around(50, 2.5), "far above"},
		"µg/l for ng/l":     {unbounded + "30, skewed = true", privateRead, around(0.05, 2.5), "far below"},
		"a slower ward":     {unbounded + "0.3, skewed = true", privateRead, around(3.3, 0.4), ""},
		"a wide range":      {"range = [0, 40000], step = 0.01", tolerantRead, around(1.6, 0.4), ""},
		"a children's ward": {unbounded + "100", privateRead, func(row int) float64 { return float64(row % 18) }, ""},
		"a tail":            {"range = [0, 30]", tolerantRead, around(25, 0.3), ""},
	} {
		t.Run(name, func(t *testing.T) {
			requireDoubt(t, "[variable]\nx = {"+c.variable+"}", "", c.options, tableOf(c.value), c.want)
		})
	}
}

// The magnitude is outside ε, so it has to be coarse, and must not depend on an outlier.
func TestAPrivateDraftStatesACoarseMagnitude(t *testing.T) {
	for median, want := range map[float64]float64{0.04: 0.03, 0.7: 1, 1.5: 1, 4.2: 3, 61: 100, 139: 100, 250: 300} {
		m := fileWith(t, "ward.csv", tableOf(every(200, 1e6, around(median, 0.6))))
		m.Options = Options{WithoutRanges: true, ListsCodes: true}
		draft, err := Describe(t.Context(), m, nil)
		require.NoError(t, err)

		d, err := ParseDictionary([]byte(draft.Dictionary))
		require.NoError(t, err)
		if v := d.Find("x"); v.Magnitude != want || v.Range != NoRange {
			t.Errorf("the median %v gives %+v, want the magnitude %v and no range", median, v, want)
		}
	}
}

// A rough magnitude, as earlier drafts have, must not pass for a fine one.
func TestANarrowMeasurementHasTenMagnitudesToADecade(t *testing.T) {
	seen := map[float64]bool{}
	for median := 10.0; median < 100; median++ {
		m := bulk{0.8 * median, median, 1.2 * median}.magnitude()
		seen[m] = true
		if !isFine(m) || !(max(m/median, median/m) < 1.15) {
			t.Errorf("the median %v has the magnitude %v", median, m)
		}
	}
	if len(seen) != 10 || isFine(0.03) || isFine(100) {
		t.Errorf("got the magnitudes %v", seen)
	}
}

func TestASkewedMarkerGetsARoughMagnitude(t *testing.T) {
	for sd, isSkewed := range map[float64]bool{0.6: false, 1.2: true} {
		d, _ := draftPrivately(t, fileWith(t, "ward.csv", tableOf(around(30, sd))))
		if v := d.Find("x"); v.Magnitude != 30 || v.Skewed != isSkewed {
			t.Errorf("got %+v, want the magnitude 30 and skewed %v", v, isSkewed)
		}
	}
}

func TestFrequentUnknownTextsAreAskedAbout(t *testing.T) {
	const stages = "[variable]\nx = { levels = ['I', 'II', 'III'] }"

	for name, c := range map[string]struct{ dictionary, cells, want string }{
		"a further stage":     {stages, "I|II|III|IV", `recode.x = { IV = "…" }`},
		"another language":    {"[variable]\nx = { levels = ['female', 'male', 'other'] }", "nő|férfi", "férfi"},
		"none":                {stages, "I|II|III|none", "none"},
		"texts among numbers": {"[variable]\nx = { range = [0, 10] }", "1|2|3|negative", "negative"},
		"a grade beside 9":    {"[variable]\nx = { levels = ['0', '1', '2', '9'] }", strings.Repeat("0|1|2|", 6) + "3", `3 = "…"`},
		"stray cells":         {stages, strings.Repeat("I|II|III|", 15) + "IV", ""},
		"unknown":             {stages, "I|II|unknown", ""},
	} {
		t.Run(name, func(t *testing.T) {
			rows := invent("age,x", 200, func(row int) string { return "50," + inTurn(c.cells)(row) })
			requireDoubt(t, c.dictionary, "", tolerantRead, rows, c.want)
		})
	}

	wards := invent("ward_id", 200, inTurn("c|d"))
	requireDoubt(t, "[variable]\nward_id = { levels = ['a', 'b'] }", "", tolerantRead, wards, "")
}

func TestASeparatorOfThousandsIsAskedAbout(t *testing.T) {
	const either = "range = [0, 9000]"
	for name, c := range map[string]struct{ variable, header, row, want string }{
		"between semicolons":   {either, "x;y", "2.454;1", "1.234 in 30 rows"},
		"beside unused points": {either, "x;y", "2.454;1.5", "1.234 in 30 rows"},
		"in quotes":            {either, "x,y", `"2,454",1`, "1,234 in 30 rows"},
		"between commas":       {either, "x,y", "2.454,1", ""},
		"beside commas":        {either, "x;y", "2.454;1,5", ""},
		"beside points":        {either, "x,y", `"2,454",1.5`, ""},
		"only one is in range": {"range = [0, 9]", "x;y", "2.454;1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			requireDoubt(t, "[variable]\nx = {"+c.variable+"}", "", Options{}, c.header+strings.Repeat("\n"+c.row, 30), c.want)
		})
	}
}

func TestOnlyNumbersAndTheUnitCanBeConfirmed(t *testing.T) {
	if _, err := ParseMapping([]byte(`confirm.x = ["units"]`)); err == nil || !strings.Contains(err.Error(), `line 1: x: list the numbers`) {
		t.Errorf("got %v, want the line and what to write", err)
	}
}

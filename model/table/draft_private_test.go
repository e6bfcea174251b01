package table

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAThirdClassNeedsAsManyPatientsAsALevel(t *testing.T) {
	for _, c := range []struct {
		first, second, third string
		seconds, thirds      int
		want                 []string
	}{
		{"N", "Y", "U", 100, 8, []string{"N", "Y"}},
		{"N", "Y", "U", 9, 8, []string{"N", "Y"}},
		{"0", "1", "9", 100, 8, []string{"0", "1"}},
		{"0", "1", "9", 100, 30, []string{"0", "1"}},
		{"no", "yes", "unknown", 100, 30, []string{"no", "yes"}},
		{"N", "Y", "U", 100, 30, []string{"N", "Y"}},
		{"no", "yes", "unknown", 15, 60, []string{"no", "yes"}},
		{"0", "1", "9", 15, 60, []string{"0", "1"}},
		{"0", "1", "2", 2700, 25, nil}, // a count, whose largest values must not be dropped
		{"0", "1", "2", 100, 3, []string{"0", "1"}},
		{"0", "1", "2", 100, 8, nil}, // a count
		{"1", "2", "-1", 100, 8, []string{"1", "2"}},
		{"no", "yes", "maybe", 2700, 25, []string{"no", "yes"}},
		{"no", "yes", "maybe", 2000, 25, []string{"maybe", "no", "yes"}},
		{"home", "care", "died", 100, 19, []string{"care", "home"}},
		{"home", "care", "died", 100, 20, []string{"care", "died", "home"}},
	} {
		export := "dose,outcome\n"
		for row, class := range slices.Concat(slices.Repeat([]string{c.first}, 300), slices.Repeat([]string{c.second}, c.seconds),
			slices.Repeat([]string{c.third}, c.thirds)) {
			export += fmt.Sprintf("%d,%s\n", 10+row%50, class)
		}
		file := filepath.Join(t.TempDir(), "export.csv")
		require.NoError(t, os.WriteFile(file, []byte(export), 0o600))

		for _, isPrivate := range []bool{true, false} {
			options := Options{WithoutRanges: isPrivate, ListsCodes: true, Outcomes: []Outcome{{Name: "outcome"}}}
			options.Training = &Training{Decisive: []string{"outcome"}}
			draft, err := Describe(t.Context(), &Mapping{File: file, Options: options}, nil)
			require.NoError(t, err)
			d, err := ParseDictionary([]byte(draft.Dictionary))
			require.NoError(t, err)

			want := c.want
			if !isPrivate && c.third == "died" && c.thirds == 19 { // too few to be published beside ε, but too many to be strays
				want = []string{"care", "died", "home"}
			}
			if got := slices.Sorted(slices.Values(d.Find("outcome").Levels)); !slices.Equal(got, want) {
				t.Errorf("%+v, private %v: the classes are %q, want %q", c, isPrivate, got, want)
			}
		}
	}
}

func TestAPrivateDraftHasOnlyNamesKindsAndCommonLevels(t *testing.T) {
	export := "dose,ward,dialysis,outcome\n"
	for row := range 300 {
		pick := func(common, rare string, below int) string {
			return map[bool]string{false: common, true: rare}[row < below]
		}
		dose := pick(fmt.Sprint(10+row%50), "999", 12)
		export += fmt.Sprintf("%s,%s,%s,%s\n", pick(dose, "73456", 1), pick([]string{"east", "west"}[row%2], "zebrafinch", 19),
			pick("no", "peritoneal", 19), pick([]string{"home", "care"}[row%2], "died", 20))
	}
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte(export), 0o600))

	options := Options{WithoutRanges: true, Training: &Training{Decisive: []string{"outcome"}}}
	draft, err := Describe(t.Context(), &Mapping{File: file, Options: options}, nil)
	require.NoError(t, err)
	_, lines, _ := strings.Cut(draft.Dictionary, "\n") // the first names the file
	for _, trace := range []string{"73456", "999", "zebrafinch", "peritoneal", "step"} {
		if strings.Contains(lines, trace) {
			t.Errorf("want no %q in:\n%s", trace, lines)
		}
	}

	d, err := ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)
	for name, want := range map[string][]string{"ward": {"east", "west"}, "dialysis": {"no", "yes"}, "outcome": {"care", "died", "home"}} {
		if got := slices.Sorted(slices.Values(d.Find(name).Levels)); !slices.Equal(got, want) {
			t.Errorf("%s has the levels %q, want %q", name, got, want)
		}
	}
	if !slices.Equal(d.Missing, FixedMissing) {
		t.Errorf("the spellings of a gap are %q, want the fixed ones", d.Missing)
	}
	if got := d.Find("dose").Range; got != NoRange {
		t.Errorf("dose has the range %v, want %v", got, NoRange)
	}

	// Nobody has to decide about the texts that the draft lacks.
	tolerance := &Tolerance{Outcome: []string{"outcome"}, Event: "outcome", IsPrivate: true}
	_, report, err := Open(t.Context(), &Mapping{File: file, Options: Options{Tolerance: tolerance}}, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
}

// privateOptions are those of the draft for --outcome died.
var privateOptions = Options{HasDot: true, WithoutRanges: true, ListsCodes: true, Training: &Training{Decisive: []string{"died"}}}

// draftPrivately returns the dictionary that a hospital would propose, as its partners read it, and its text below the file's name.
func draftPrivately(t *testing.T, m *Mapping) (*Dictionary, string) {
	t.Helper()
	m.Options = privateOptions
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)
	d, err := ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)
	_, text, _ := strings.Cut(draft.Dictionary, "\n")
	return d, text
}

// wardWith returns a table of 400 patients with an outcome and one more column.
func wardWith(t *testing.T, header string, cell func(row int) string) *Mapping {
	return fileWith(t, "ward.csv", invent("died;"+header, 400, func(row int) string { return fmt.Sprint(row%2, ";", cell(row)) }))
}

// first gives the first rows one cell, and the rest others.
func first(rows int, cell string, rest func(int) string) func(int) string {
	return func(row int) string {
		if row < rows {
			return cell
		}
		return rest(row)
	}
}

func TestOneCommonLevelKeepsAColumn(t *testing.T) {
	const number, leftOut = "a number", "left out"
	numbered := func(prefix string, n int) func(int) string {
		return func(row int) string { return fmt.Sprint(prefix, row%n) }
	}

	for name, c := range map[string]struct {
		header string
		cell   func(int) string
		want   string
	}{
		"never ventilated":      {"x", inTurn("0"), "0 1"},
		"always no":             {"x", inTurn("No"), "No yes"},
		"yes or empty":          {"x", inTurn("yes|"), "no yes"},
		"only men":              {"x", inTurn("M"), "f M"},
		"one stage":             {"x", inTurn("II"), "II"},
		"beside rare levels":    {"x", first(40, "II", numbered("rare ", 90)), "II"},
		"a constant":            {"x", inTurn("37"), "37"},
		"1 or empty":            {"x", inTurn("1|"), "1"},
		"a dose of 0":           {"x", inTurn("0.0"), "0 1"},
		"a flag with decimals":  {"x", inTurn("0.0|1.0"), "0 1"},
		"a flag with few zeros": {"x", first(12, "0", inTurn("1")), "1"},
		"19 other patients":     {"x", func(row int) string { return fmt.Sprint(min(row, 19)) }, "19"},
		"20 other patients":     {"x", func(row int) string { return fmt.Sprint(min(row, 20)) }, number},
		"three common numbers":  {"x", inTurn("2.5|5|10"), number},
		"a rare short code":     {"x", first(3, "2", inTurn("0|1|9")), "0 1 9"},
		"numbered codes":        {"admission_type", first(50, "7", numbered("1", 80)), "7"},
		"synonyms":              {"x", first(12, "ja", first(25, "yes", inTurn("no|no|nein"))), "no yes"},
		"white and west":        {"x", inTurn("F|W|X"), "F W X"},
		"no test":               {"x", inTurn("no|negative|positive"), "no negative positive"},
		"free text":             {"x", first(40, "none", numbered("note ", 400)), leftOut},
		"only rare levels":      {"x", numbered("rare ", 25), leftOut},
		"the own centre":        {"centre", inTurn("Ash"), leftOut},
	} {
		d, _ := draftPrivately(t, wardWith(t, c.header, c.cell))
		got := leftOut
		if v := d.Find(c.header); v != nil {
			got = cmp.Or(strings.Join(v.Levels, " "), number)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAPrivateDraftKeepsTheCommonestOfHundredsOfCodes(t *testing.T) {
	var cells, want []string
	for code := range 600 {
		rows := 2
		if code%15 == 0 { // 40 common codes, of which the later are commoner
			rows = 20 + code/15
		}
		if rows >= 30 {
			want = append(want, fmt.Sprint(100+code))
		}
		cells = append(cells, slices.Repeat([]string{fmt.Sprint(100 + code)}, rows)...)
	}

	d, _ := draftPrivately(t, fileWith(t, "ward.csv", invent("died,diag_1", len(cells), func(row int) string {
		return fmt.Sprint(row%2, ",", cells[row])
	})))
	if v := d.Find("diag_1"); v == nil || !slices.Equal(v.Levels, want) {
		t.Errorf("got %+v, want the levels %q", v, want)
	}
}

// ε does not cover the draft, so it must be the same with and without a second value that 19 patients have.
func TestARareSecondValueLeavesNoTraceInAPrivateDraft(t *testing.T) {
	for _, c := range [][2]string{{"0", "1"}, {"0", "7"}, {"1", "0"}, {"1", "2"}, {"yes", "nein"}, {"II", "IV"}, {"F", "divers"}} {
		_, want := draftPrivately(t, wardWith(t, "x", inTurn(c[0])))
		for _, patients := range []int{1, 5, 19} {
			if _, got := draftPrivately(t, wardWith(t, "x", first(patients, c[1], inTurn(c[0])))); got != want {
				t.Errorf("%d patients with %s turn\n%s\ninto\n%s", patients, c[1], want, got)
			}
		}
	}

	// Rows are no patients.
	stays := first(60, "zebrafinch", inTurn("east|west"))
	_, text := draftPrivately(t, fileWith(t, "ward.csv", invent("patient_id,died,x", 900, func(row int) string {
		return fmt.Sprint(1000+row/4, ",", row%2, ",", stays(row))
	})))
	if strings.Contains(text, "zebrafinch") || !strings.Contains(text, "east") {
		t.Errorf("want only the levels of 20 patients in\n%s", text)
	}
}

func TestOnlyAPrivateDictionaryHasASingleLevel(t *testing.T) {
	const variable = "[variable]\nx = { levels = ['II'] }"
	if _, err := ParseDictionary([]byte(variable)); err == nil {
		t.Error("an ordinary dictionary has a category of one level")
	}
	_, err := ParseDictionary([]byte("missing = " + tomlList(append([]string{"?"}, FixedMissing...)) + "\n" + variable))
	require.NoError(t, err)
}

func TestTheRowsOfOnePatientDecideNoColumnsKind(t *testing.T) {
	for name, c := range map[string]struct {
		ofOne, ofOthers func(row int) int
		want            []string
	}{
		"many rare values":  {func(row int) int { return 500 + row }, func(int) int { return 37 }, []string{"37"}},
		"one value, often":  {func(int) int { return 500 }, func(int) int { return 37 }, []string{"37"}},
		"beside a quantity": {func(int) int { return 500 }, func(row int) int { return row }, nil},
	} {
		m := fileWith(t, "ward.csv", invent("patient_id,x", 260, func(row int) string {
			if row < 60 {
				return fmt.Sprint("P0,", c.ofOne(row))
			}
			return fmt.Sprint("P", row, ",", c.ofOthers(row))
		}))
		m.Row = "all"
		if d, _ := draftPrivately(t, m); !slices.Equal(d.Find("x").Levels, c.want) {
			t.Errorf("%s: the levels are %q, want %q", name, d.Find("x").Levels, c.want)
		}
	}
}

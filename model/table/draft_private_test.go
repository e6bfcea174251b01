package table

import (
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

		options := Options{WithoutRanges: true, Outcomes: []Outcome{{Name: "outcome"}}, Training: &Training{Decisive: []string{"outcome"}}}
		draft, err := Describe(t.Context(), &Mapping{File: file, Options: options}, nil)
		require.NoError(t, err)
		d, err := ParseDictionary([]byte(draft.Dictionary))
		require.NoError(t, err)
		if got := slices.Sorted(slices.Values(d.Find("outcome").Levels)); !slices.Equal(got, c.want) {
			t.Errorf("%+v: the classes are %q", c, got)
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

	if want := `ward = "zebrafinch"; dialysis = "peritoneal"`; !strings.Contains(draft.RareLevels, want) {
		t.Errorf("the drafter reads %q, want %s", draft.RareLevels, want)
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

	// The texts that the draft lacks are gaps, about which nobody has to decide.
	tolerance := &Tolerance{Outcome: []string{"outcome"}, Event: "outcome", IsPrivate: true}
	_, report, err := Open(t.Context(), &Mapping{File: file, Options: Options{Tolerance: tolerance}}, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
}

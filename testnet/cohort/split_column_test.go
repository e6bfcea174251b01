package cohort

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// sites writes a table of 120 patients, whose column Site has the given values in turn.
func sites(t *testing.T, values ...string) string {
	text := "Site,age,died\n"
	for row := range 120 {
		text += fmt.Sprintf("%s,%d,%d\n", values[row%len(values)], 20+row*7%61, row/7%2)
	}

	file := filepath.Join(t.TempDir(), "all.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func TestABareColumnNamesTheHospitals(t *testing.T) {
	for _, c := range []struct {
		values, names []string
		rows          []int
	}{
		{[]string{"Wien", "Köln", "Wien", "St. Gallen"}, []string{"koeln", "st-gallen", "wien"}, []int{30, 30, 60}},
		{[]string{"10", "2", "7"}, []string{"site-2", "site-7", "site-10"}, []int{40, 40, 40}},
		{[]string{"1.1", "1.10", "2", "2.0"}, []string{"site-1-1", "site-1-10", "site-2"}, []int{30, 30, 60}},
		{[]string{"1.1", "1.10", "3a"}, []string{"site-1-1", "site-1-10", "3a"}, []int{40, 40, 40}},
		{append(slices.Repeat([]string{"Graz", "Linz"}, 59), "Wels", "Wels"), []string{"graz", "linz", "wels"}, []int{59, 59, 2}},
	} {
		file := sites(t, c.values...)
		got, err := readAndDeal(t.Context(), "", []string{file}, 0, Asked{Split: "Site", Variables: []string{"died", "."}})
		require.NoError(t, err)

		var rows []int
		for _, part := range got.Tables {
			rows = append(rows, part.Rows)
		}
		if !slices.Equal(got.Names, c.names) || !slices.Equal(rows, c.rows) {
			t.Errorf("hospitals %q with %v rows, want %q with %v", got.Names, rows, c.names, c.rows)
		}
		if got.Dictionary.Called("Site") != nil {
			t.Errorf("%q: the column is still a variable", c.names)
		}

		parts, err := SplitFile(t.Context(), t.TempDir(), "", file, 0, Asked{Split: "site"})
		require.NoError(t, err)
		if !slices.Equal(parts.Names, c.names) {
			t.Errorf("the files are those of %q, want %q", parts.Names, c.names)
		}
	}
}

func TestAQuestionMayNameTheColumnOfTheSplit(t *testing.T) {
	c, err := readAndDeal(t.Context(), "", []string{sites(t, "Graz", "Linz", "Wien")}, 3, Asked{Split: "site", Variables: []string{"Site"}})
	require.NoError(t, err)
	if c.Dictionary.Find("Site") == nil {
		t.Error("the variable is gone")
	}
}

func TestRefusalsOfABareColumn(t *testing.T) {
	three := sites(t, "Graz", "Linz", "Wien")
	for _, c := range []struct {
		file, split string
		hospitals   int
		want        string
	}{
		{three, "Site", 4, "has 3 values, one for each hospital, but --hospitals is 4"},
		{three, "age", 0, "add --hospitals 61"},
		{three, "Sitte", 0, `did you mean "Site"`},
		{sites(t, "Graz"), "Site", 0, `all rows have "Graz"`},
		{sites(t, "Graz", "Linz", "Wien", ""), "Site", 0, "missing in 30 rows"},
		{sites(t, "Köln", "Koeln", "Wien"), "Site", 0, `"Koeln" and "Köln" of Site would give two hospitals the same name`},
		{admissions(t), "stay", 0, "hospitals share neither"},
		{withColumn(t, "patient_id;site", func(row int) string { return fmt.Sprintf("%d;s%d", row/3, row%3) }), "site", 0, "each value of patient_id"},
	} {
		_, err := readAndDeal(t.Context(), "", []string{c.file}, c.hospitals, Asked{Split: c.split})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("--split %s: got %v, want %q", c.split, err, c.want)
		}
	}
}

package cohort

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// Read with the dictionary of the whole table, the parts are the hospitals that readAndDeal makes of it.
func TestSplitFileMakesTheHospitalsOfADemonstration(t *testing.T) {
	const dictionary = "[variable.weight]\nrange = [30, 200]\nstep = 0.1\n[variable.sex]\nlevels = [\"male\", \"female\"]\ncodes = [1, 2]\n"

	// The export has two rows for each patient, decimal commas, a cell of two lines, and a column that the dictionary lacks.
	export := "id;Gewicht;sex;remark\n"
	for row := range 240 {
		export += fmt.Sprintf("p%d;%d,5;%d;\"seen\n\"\"%d\"\"\"\n", row%120, 50+row%70, 1+row%120%3%2, row)
	}

	for _, row := range []string{"all", "last"} {
		for _, split := range []string{"", "sex:0.5"} {
			t.Chdir(t.TempDir())
			mapping := fmt.Sprintf("file = \"export.csv\"\npatient = \"id\"\nrow = %q\n[column]\nweight = \"Gewicht\"\n", row)
			for name, text := range map[string]string{"export.csv": export, "table.toml": mapping, "dictionary.toml": dictionary} {
				require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
			}

			about := Asked{Split: split, Seed: 1}
			want, err := readAndDeal(t.Context(), "dictionary.toml", []string{"table.toml"}, 3, about)
			require.NoError(t, err)
			dir := t.TempDir()
			parts, err := SplitFile(t.Context(), dir, "dictionary.toml", "table.toml", 3, about)
			require.NoError(t, err)
			got, err := readAndDeal(t.Context(), "dictionary.toml", parts.Mappings, 0, Asked{})
			require.NoError(t, err)

			remarks := 0
			for h, name := range want.Names {
				if parts.Names[h] != name || !reflect.DeepEqual(got.Tables[h].Columns, want.Tables[h].Columns) {
					t.Errorf("row = %s, split %q: %s has other rows than in a demonstration", row, split, parts.Names[h])
				}
				text, err := os.ReadFile(filepath.Join(dir, name+".csv"))
				require.NoError(t, err)
				remarks += strings.Count(string(text), "\"seen\n")
			}
			if remarks != 240 {
				t.Errorf("row = %s, split %q: the parts have %d remarks, want all 240", row, split, remarks)
			}
		}
	}
}

func TestSplitFileRefusesHospitalsWithoutPatients(t *testing.T) {
	file := filepath.Join(t.TempDir(), "few.csv")
	require.NoError(t, os.WriteFile(file, []byte("age,weight\n30,70\n40,80\n50,75\n"), 0o600))
	if _, err := SplitFile(t.Context(), t.TempDir(), "", file, 4, Asked{}); err == nil || !strings.Contains(err.Error(), "too few patients") {
		t.Errorf("got %v", err)
	}
}

// Site b has only cells that can be read in two ways.
func TestPartsKeepTheFormatsOfTheTable(t *testing.T) {
	for _, c := range []struct{ a, b string }{
		{a: "0,50|7 1.300,50|8 2.100,50|9", b: "1.234|7 2.345|8 900|9"},
		{a: "03/24/2024|7 05/13/2024|8", b: "03/01/2024|7 05/01/2024|9"},
		{a: "1,5|0.25 2,5|0.75", b: "3,5|1.25 4,5|1.250"},
		{a: "900,50|1.25 2.500,50|1.75", b: "1.234|1.25 2.345|1.75"},
		{a: "900,50|1.25 2.500,50|1.75", b: "1.234|1.250 2.345|1.750"},
		{a: "03/24/2024|24/03/2024 05/13/2024|13/05/2024", b: "03/01/2024|01/04/2024 05/01/2024|02/06/2024"},
	} {
		text := "site|x|y\n"
		for row := range 30 {
			text += "a|" + inTurn(c.a)(row) + "\nb|" + inTurn(c.b)(row) + "\n"
		}
		file := tempFile(t, "all.tsv", strings.ReplaceAll(text, "|", "\t"))
		about := Asked{Split: "site"}

		parts, err := SplitFile(t.Context(), t.TempDir(), "", file, 0, about)
		require.NoError(t, err)

		want, err := readAndDeal(t.Context(), "", []string{file}, 0, about)
		require.NoError(t, err)
		dictionary, err := want.SourceDictionary()
		require.NoError(t, err)
		got, err := readAndDeal(t.Context(), tempFile(t, "d.toml", string(dictionary)), parts.Mappings, 0, Asked{})
		require.NoError(t, err)
		for name, column := range got.Tables[1].Columns {
			if !reflect.DeepEqual(column, want.Tables[1].Columns[name]) {
				t.Errorf("%s: %s is %v, want %v", c.b, name, column[:2], want.Tables[1].Columns[name][:2])
			}
		}
	}
}

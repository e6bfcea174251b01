package cohort

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/outcome"
	"consilium/model/table"
)

func tempFile(t *testing.T, name, text string) string {
	file := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// withColumn writes a table of 240 patients with an age and one more column.
func withColumn(t *testing.T, name string, cell func(row int) string) string {
	text := "age;" + name + "\n"
	for row := range 240 {
		text += fmt.Sprintf("%d;%s\n", 20+row*7%61, cell(row))
	}
	return tempFile(t, "all.csv", text)
}

func inTurn(cells string) func(int) string {
	all := strings.Fields(cells)
	return func(row int) string { return all[row%len(all)] }
}

func asking(questions ...string) Asked {
	return Asked{Questions: questions, Variables: NamesIn(questions)}
}

func TestOutcomesThatAreCodedByNumbers(t *testing.T) {
	for _, c := range []struct {
		cells            string
		about            Asked
		given            string // y in a dictionary
		drafted, warning string
	}{
		{cells: "0.0 1.0 NA", about: asking("nnet(y ~ .)"), drafted: "y (0, 1)"},
		{cells: "2,00 1,00", about: asking("nnet(Y ~ age)", "nnet(Y ~ ., hidden = 2)"), drafted: "y (1, 2)"},
		{cells: "0.0 1.0", about: asking("nnet(y ~ .)", "lm(y ~ age)"), drafted: "y (0 to 1)"},
		{cells: "0.0 1.0", about: asking("lm(y ~ age)"), drafted: "y (0 to 2)"},
		{cells: "0.0 1.0", about: asking("nnet(age ~ y)"), drafted: "y (0 to 2)"},
		{cells: "0.0 1.0", about: Asked{}, drafted: "y (0 to 2)"},
		{cells: "0.0 1.5", about: asking("nnet(y ~ .)"), drafted: "y (0 to 2)"},
		{cells: "0 1 2", about: asking("nnet(y ~ .)"), drafted: "y (0 to 3)", warning: "write factor(y) as"},
		{cells: "1 2 400", about: asking("nnet(factor(y) ~ .)"), drafted: "y (1, 2, 400)"},
		{cells: "0.0 1.0", about: asking("nnet(y ~ .)"), given: "range = [0, 1]", warning: "give it levels"},
		{cells: "0.0 1.0", about: asking("nnet(y ~ .)"), given: "range = [0, 1], step = 1"},
		{cells: "0 1 2", about: asking("nnet(factor(y) ~ .)"), given: "range = [0, 3], step = 1", warning: "levels = c(0, 1, 2)"},
		{cells: "0 1 2", about: asking("nnet(factor(y) ~ .)"), given: "range = [0, 2], step = 1"},
	} {
		var dictionary string
		if c.given != "" {
			dictionary = tempFile(t, "d.toml", "[variable]\nage = { range = [0, 99] }\ny = { "+c.given+" }\n")
		}
		got, err := readAndDeal(t.Context(), dictionary, []string{withColumn(t, "y", inTurn(c.cells))}, 3, c.about)
		require.NoError(t, err)

		notes := strings.Join(got.Notes, "\n")
		if !strings.HasSuffix(got.Drafted, c.drafted) || !strings.Contains(notes, c.warning) || c.warning == "" && strings.Contains(notes, "class") {
			t.Errorf("%+v: drafted %q with the notes\n%s", c, got.Drafted, notes)
		}
	}
}

// A draft for other hospitals names no rare class, and its levels fit the cells when a node reads them.
func TestADraftOfAnOutcomeFitsItsTable(t *testing.T) {
	m := &table.Mapping{
		File:    withColumn(t, "y", inTurn("7,0 "+strings.Repeat("4,0 2,0 ", 120))),
		Options: outcome.DraftOptions([]string{"nnet(factor(y) ~ .)"}),
	}
	draft, err := table.Describe(t.Context(), m, nil)
	require.NoError(t, err)
	d, err := table.ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)
	rows, _, err := table.Open(t.Context(), m, d)
	require.NoError(t, err)

	if y := rows.Columns["y"]; !slices.Equal(d.Find("y").Levels, []string{"2", "4"}) || !table.IsInvalid(y[0]) || y[1] != 1 || y[2] != 0 {
		t.Errorf("7, 4 and 2 are read as %v by\n%s", y[:3], draft.Dictionary)
	}
}

func TestARepeatedPatientNumberIsNoInput(t *testing.T) {
	for _, c := range []struct {
		column, format string
		distinct       int
		about          Asked
		stays          bool
	}{
		{"ID", "%d", 237, asking("nnet(age ~ .)"), false},
		{"patient_id", "%d.0", 60, asking("lm(age ~ .)"), false},
		{"Sample code number", "%d", 230, asking("nnet(age ~ .)"), false},
		{"number of cells", "%d", 100, asking("nnet(age ~ .)"), true},
		{"cost", "%d", 237, asking("nnet(age ~ .)"), true},
		{"ID", "%d", 237, asking("lm(age ~ . + ID)"), true},
		{"ID", "%d", 237, Asked{}, true},
	} {
		file := withColumn(t, c.column, func(row int) string { return fmt.Sprintf(c.format, 1000+3*(row%c.distinct)) })
		c.about.Rules = table.CurrentRules // a new study would first ask about the repeats
		got, err := readAndDeal(t.Context(), "", []string{file}, 3, c.about)
		require.NoError(t, err)
		if stays := got.Dictionary.Called(c.column) != nil; stays != c.stays {
			t.Errorf("%+v: drafted %s", c, got.Drafted)
		}
	}
}

func TestWrittenTablesKeepInvalidValuesApartFromGaps(t *testing.T) {
	dictionary := tempFile(t, "d.toml", "[variable]\ny = { range = [0, 10] }\n")
	c, err := readAndDeal(t.Context(), dictionary, []string{withColumn(t, "y", func(row int) string {
		return []string{"11", "", "5", "6"}[row%4]
	})}, 1, Asked{})
	require.NoError(t, err)
	mappings, err := c.WriteTables(t.TempDir())
	require.NoError(t, err)

	again, err := readAndDeal(t.Context(), dictionary, mappings, 1, Asked{})
	require.NoError(t, err)
	if y := again.Tables[0].Columns["y"]; table.CountValues(y, table.IsInvalid) != 60 || table.CountValues(y, table.IsGap) != 60 {
		t.Errorf("%s; expected 60 invalid values and 60 gaps", table.DescribeCauses(table.MissingCauses("y", y)))
	}
}

package cohort

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func requireDecision(t *testing.T, err error, wanted ...string) {
	t.Helper()
	if wanted == nil {
		require.NoError(t, err)
	}
	for _, want := range wanted {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a decision with %s", err, want)
		}
	}
}

func TestARehearsalCountsStrayCodesAsMissing(t *testing.T) {
	file := withColumn(t, "sodium", inTurn(strings.Repeat("134 137 139 141 144 ", 20)+"-9999"))
	c, err := readAndDeal(t.Context(), "", []string{file}, 1, asking("lm(age ~ sodium)"))
	require.NoError(t, err)

	notes := strings.Join(c.Notes, "\n")
	if gaps := table.CountValues(c.Tables[0].Columns["sodium"], table.IsGap); gaps != 2 || !strings.Contains(notes, "-9999") {
		t.Errorf("got %d gaps and the notes %q, want 2 and the code", gaps, notes)
	}
}

func TestARehearsalAsksAboutAllHospitalsAtOnce(t *testing.T) {
	cells := map[string]string{"a": "0.8 1.1 1.4", "b": "71.5 97.5 124.5", "c": "0.8 1.1 1.4 999"}
	var files []string
	for _, site := range []string{"a", "b", "c"} {
		part := "age,creatinine\n"
		for row := range 60 {
			line := fmt.Sprintf("%d,%s\n", 20+row, inTurn(cells[site])(row))
			part += line
		}
		files = append(files, tempFile(t, site+".csv", part))
	}

	about := asking("lm(age ~ creatinine)")
	_, err := readAndDeal(t.Context(), "", files, 0, about)
	requireDecision(t, err, "b.csv", `confirm.creatinine = ["unit"]`, "c.csv", "999")
}

func TestAQuestionComparesItsTables(t *testing.T) {
	export := func(patients int, factor float64, code int) string {
		text := "mrn,weight,smoker\n"
		for row := range 100 {
			text += fmt.Sprintf("%d,%.1f,%d\n", row%patients, factor*(60+float64(row*37%101)/3), code+row%2)
		}
		return text
	}
	for _, c := range []struct{ third, question, answer, want string }{
		{export(100, 1.3, 0), "lm(weight ~ smoker)", "", "<nil>"},
		{export(100, 2.2, 0), "lm(weight ~ smoker)", "", "2.4 times the dictionary's magnitude of 71"},
		{export(100, 2.2, 0), "lm(weight ~ smoker)", "confirm.weight = ['unit']", "<nil>"},
		{export(100, 1, 1), "lm(weight ~ smoker)", "", "another coding"},
		{export(100, 1, 1), "lm(weight ~ smoker)", "recode.smoker = { 1 = '0', 2 = '1' }", "<nil>"},
		{export(100, 1, 1), "lm(weight ~ smoker)", "confirm.smoker = [2]", "<nil>"},
		{export(80, 1, 0), "lm(weight ~ smoker)", "", "which row counts?"},
		{export(80, 1, 0), "lm(weight ~ smoker)", "row = 'all'", "<nil>"},
		{export(80, 1, 0), "lm(weight ~ smoker, cluster = mrn)", "", "<nil>"},
	} {
		t.Chdir(t.TempDir())
		for file, text := range map[string]string{
			"a.csv": export(100, 1, 0), "b.csv": export(100, 1, 0), "c.csv": c.third, "c.toml": "file = 'c.csv'\n" + c.answer,
		} {
			require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		}

		questions := []string{c.question}
		_, err := readAndDeal(t.Context(), "", []string{"a.csv", "b.csv", "c.toml"}, 0, Asked{Variables: NamesIn(questions), Questions: questions})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s with %q: got %v, want %s", c.question, c.answer, err, c.want)
		}
	}
}

func TestTheLinesThatANodeAsksForHoldInARehearsal(t *testing.T) {
	t.Chdir(t.TempDir())
	for file, text := range map[string]string{
		"a.csv":  "Weight,Died\n" + strings.Repeat("60,no\n70,yes\n80,no\n", 10),
		"b.csv":  "Weight,Died\n" + strings.Repeat("120,no\n140,yes\n160,U\n", 10),
		"b.toml": "file = 'b.csv'\ncolumn.weight = 'Weight / 2'\nrecode.died = { U = '' }",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}

	c, err := readAndDeal(t.Context(), "", []string{"a.csv", "b.toml"}, 0, Asked{})
	require.NoError(t, err)
	got := fmt.Sprint(c.Dictionary.Find("Died").Levels, c.Tables[1].Columns["Died"][:3], c.Tables[1].Columns["Weight"][:3])
	if want := "[no yes] [0 1 NaN] [60 70 80]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

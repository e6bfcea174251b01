package cohort

import (
	"fmt"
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

func TestARehearsalAsksAboutTheVariablesThatItUses(t *testing.T) {
	const line = `recode.sodium = { 999 = "" }`
	file := withColumn(t, "sodium", inTurn("134 137 139 141 144 999"))
	read := func(file string, about Asked) error {
		_, err := FromFiles(t.Context(), "", []string{file}, 3, about)
		return err
	}

	for _, question := range []string{"lm(age ~ sodium)", "lm(age ~ .)", "nnet(age ~ .)", "nnet(age ~ ., adaptive = TRUE)"} {
		requireDecision(t, read(file, asking(question)), line, "A rehearsal takes a table.toml")
	}
	requireDecision(t, read(tempFile(t, "table.toml", fmt.Sprintf("file = %q\n%s", file, line)), asking("nnet(age ~ .)")))
	requireDecision(t, read(file, asking("lm(age ~ 1)")))

	without, saved := asking("nnet(age ~ .)"), asking("nnet(age ~ .)")
	without.Without = []string{"Sodium"}
	saved.Rules = table.AllDigits
	requireDecision(t, read(file, without))
	requireDecision(t, read(file, saved))
}

func TestARehearsalCountsStrayCodesAsMissing(t *testing.T) {
	file := withColumn(t, "sodium", inTurn(strings.Repeat("134 137 139 141 144 ", 20)+"-9999"))
	c, err := FromFiles(t.Context(), "", []string{file}, 1, asking("lm(age ~ sodium)"))
	require.NoError(t, err)

	notes := strings.Join(c.Notes, "\n")
	if gaps := table.CountValues(c.Tables[0].Columns["sodium"], table.IsGap); gaps != 2 || !strings.Contains(notes, "-9999") {
		t.Errorf("got %d gaps and the notes %q, want 2 and the code", gaps, notes)
	}
}

func TestARehearsalAsksAboutAllHospitalsAtOnce(t *testing.T) {
	cells := map[string]string{"a": "0.8 1.1 1.4", "b": "71.5 97.5 124.5", "c": "0.8 1.1 1.4 999"}
	whole := "site,age,creatinine\n"
	var files []string
	for _, site := range []string{"a", "b", "c"} {
		part := "age,creatinine\n"
		for row := range 60 {
			line := fmt.Sprintf("%d,%s\n", 20+row, inTurn(cells[site])(row))
			part += line
			whole += site + "," + line
		}
		files = append(files, tempFile(t, site+".csv", part))
	}

	about := asking("lm(age ~ creatinine)")
	_, err := FromFiles(t.Context(), "", files, 0, about)
	requireDecision(t, err, "b.csv", `confirm.creatinine = ["unit"]`, "c.csv", "999")

	// The whole table does not show that one site has another unit.
	about.Split = "site"
	_, err = FromFiles(t.Context(), "", []string{tempFile(t, "all.csv", strings.ReplaceAll(whole, "999", ""))}, 0, about)
	requireDecision(t, err, "b.csv", `confirm.creatinine = ["unit"]`)
}

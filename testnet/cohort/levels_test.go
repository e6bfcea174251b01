package cohort

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// The levels of a factor in R or pandas replace what a draft has guessed, of texts and of numbers.
func TestSetLevels(t *testing.T) {
	rows := &table.Table{Rows: 3, Columns: map[string][]float64{"pain": {0, 1, 2}, "race": {3, math.NaN(), 1}}}
	c := &Cohort{Tables: []*table.Table{rows}, Dictionary: &table.Dictionary{Variables: []table.Variable{
		{Name: "pain", Levels: []string{"mild", "none", "severe"}}, {Name: "race", Range: [2]float64{0, 5}, Step: 1},
	}}}

	require.NoError(t, c.SetLevels([]string{`pain=["none", "mild", "severe"]`, `race=["1", "2", "3"]`, `other=["a", "b"]`}))
	got := fmt.Sprint(rows.Columns, c.Dictionary.Find("race").Levels)
	if want := "map[pain:[1 0 2] race:[2 NaN 0]] [1 2 3]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, wrong := range []string{"pain", `pain=["none"]`, `pain=["none", "none"]`, `pain=["none", "mild"]`} {
		if c.SetLevels([]string{wrong}) == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

// R hands over the levels of every factor, also of one that only groups rows in (1 | subject).
func TestSetLevelsKeepsIdentifiers(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "subject", Identifier: true}}}
	c := &Cohort{Dictionary: d, Tables: []*table.Table{{Dictionary: d, Rows: 2, Columns: map[string][]float64{"subject": {0, 1}}}}}

	require.NoError(t, c.SetLevels([]string{`subject=["308", "309"]`}))
	if !d.Find("subject").Identifier {
		t.Error("subject is no identifier any more")
	}
}

// A question's rare levels stay in a small table and where their user lists them, and R's coding can be asked for.
func TestDraftedAsInR(t *testing.T) {
	text := "sex,hyp,stage\n"
	for i := range 30 {
		text += fmt.Sprintf("%d,%s,%s\n", 1+i%2, []string{"no", "yes"}[i/26], []string{"I", "II", "III"}[i/14])
	}
	file := filepath.Join(t.TempDir(), "ward.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	asked := Asked{Variables: NamesIn([]string{"lm(sex ~ hyp + stage, Stage)"}), Levels: []string{`stage=["I", "II", "III"]`}}
	if len(asked.Variables) != 3 {
		t.Errorf("the data frame is among %q", asked.Variables)
	}

	c, err := readAndDeal(t.Context(), "", []string{file}, 3, asked)
	require.NoError(t, err)
	got := fmt.Sprint(c.Dictionary.Find("hyp").Levels, c.Dictionary.Find("stage").Levels)
	if want := "[no yes] [I II III]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	if c.SetCoding([]string{"stage"}, nil) == nil || c.SetCoding(nil, []string{"hyp"}) == nil {
		t.Error("a guessed order has polynomial contrasts, or a text is a number")
	}

	require.NoError(t, c.SetLevels(asked.Levels))
	require.NoError(t, c.SetCoding([]string{"stage"}, []string{"sex"}))
	if !c.Dictionary.Find("stage").Ordered || !c.Dictionary.Find("sex").AsNumber {
		t.Errorf("%+v", c.Dictionary.Variables)
	}
}

// The row names that write.csv adds are no obstacle to y ~ ., and a constant column can be an offset, but nothing else.
func TestRowNamesAndConstantOffsets(t *testing.T) {
	text := `"","y","x","years"` + "\n"
	for i := range 30 {
		text += fmt.Sprintf("\"%d\",%d,%d,2\n", 100-3*i, i%5, i*i%17)
	}
	file := filepath.Join(t.TempDir(), "ward.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	read := func(question ...string) (*Cohort, error) {
		return readAndDeal(t.Context(), "", []string{file}, 3, Asked{Variables: NamesIn(question), Questions: question})
	}

	_, err := read("lm(y ~ .)")
	require.NoError(t, err)

	c, err := read("glm(y ~ x, poisson, offset = log(years))")
	require.NoError(t, err)
	if got := c.Tables[0].Columns["years"][0]; got != 2 {
		t.Errorf("the offset is %v", got)
	}

	if _, err := read("glm(y ~ years + offset(log(years)), poisson)"); err == nil {
		t.Error("a constant is a covariate")
	}
}

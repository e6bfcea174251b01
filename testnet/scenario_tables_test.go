package testnet

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/testnet/cohort"
)

// TestOneInvalidCell checks that a mistake in one patient's row does not stop a first look, but does stop the rehearsal of a study.
// In a column without a question it stops neither.
func TestOneInvalidCell(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	dictionary := write("dictionary.toml", "[variable]\nage = { range = [0, 120] }\nsex = { levels = ['f', 'm'] }\n")
	odd := write("köln.csv", "age,sex\nabout 50,f\n"+strings.Repeat("60,f\n70,m\n", 9))
	right := write("bern.csv",
		"age,sex\n"+strings.Repeat("60,f\n70,m\n", 9))
	c, err := cohort.FromFiles(t.Context(), dictionary, []string{odd, right}, 0, cohort.Asked{Variables: []string{"age"}})
	if err != nil || !strings.Contains(strings.Join(c.Notes, " "), "köln.csv: age: the value in 1 row is not a number, and not used (line 2)") {
		t.Errorf("%+v, %v", c, err)
	}
	if _, err := cohort.FromFiles(t.Context(), dictionary, []string{odd, right}, 0, cohort.Asked{Variables: []string{"sex"}, Strict: true}); err != nil {
		t.Error(err)
	}
	if _, err := cohort.FromFiles(t.Context(), dictionary, []string{odd, right}, 0, cohort.Asked{Variables: []string{"age"}, Strict: true}); err == nil {
		t.Error("a study's rehearsal overlooks it")
	}
	c, err = cohort.FromFiles(t.Context(), "", []string{odd, right}, 0, cohort.Asked{Variables: []string{"AGE", "Sex"}})
	if err != nil || c.Dictionary.Find("AGE") == nil || c.Names[0] != "koeln" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestEachPartOfATableDrawsItsOwnTestPatients(t *testing.T) {
	c, err := cohort.FromFiles(t.Context(), "", []string{filepath.Join("..", "examples", "guide", "chur.csv")}, 4, cohort.Asked{})
	require.NoError(t, err)

	for _, release := range []string{"", "0.6.0", "0.7.0", "0.8.0"} {
		draw := cohort.TestDraw{Fraction: 0.34, Shared: sharedOneDraw(release)}
		same := slices.Equal(c.TestRows(0, 1, draw), c.TestRows(1, 1, draw))
		if isSaved := release != ""; same != isSaved {
			t.Errorf("in a run of release %q, two hospitals hold out the same positions: %v, want %v", release, same, isSaved)
		}
	}
}

package job

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/results/resultdir"
	"consilium/node/study"
)

// startByHand claims the place of a study's results, writes the study's text there, and returns the folder of what it has moved aside.
func startByHand(t *testing.T, home, text string, isBegun bool) (aside string) {
	t.Helper()
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte("[variable]\nage = {range = [0, 120]}\n"), nil })
	require.NoError(t, err)

	j := &Job{Home: home, Study: s, kind: kindOf(s)}
	aside, err = j.ClaimResults(isBegun)
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(j.Folder(), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(j.Folder(), "model.json"), []byte(text), 0o600))
	return aside
}

const questionByHand = "name = 'ages'\ndictionary = 'd.toml'\nanalysis.Q = 'table1(age)'\n"

func TestAnEditedFileOverwritesNoResults(t *testing.T) {
	for _, first := range []string{questionByHand, "task = 'synthetic'\n"} {
		home, edited := t.TempDir(), first+"purpose = 'Again'\n"
		for i, step := range []struct {
			text    string
			isBegun bool
			moves   string
		}{
			{first, false, ""}, {first, true, ""}, {edited, false, first}, {edited, true, ""}, {first, true, edited},
		} {
			aside := startByHand(t, home, step.text, step.isBegun)
			kept, _ := os.ReadFile(filepath.Join(aside, "model.json"))
			if string(kept) != step.moves || (aside == "") != (step.moves == "") {
				t.Errorf("start %d keeps %q in %q, want %q", i+1, kept, aside, step.moves)
			}
		}
	}
}

func TestAStudyByHandMeetsResultsWithoutAnOwner(t *testing.T) {
	for _, c := range []struct {
		about   string
		isBegun bool
		want    string
	}{
		{isBegun: true},
		{want: "ages-earlier"},
		{about: `{"study": "proposed"}`, isBegun: true, want: "ages-2"},
	} {
		home := t.TempDir()
		folder := resultdir.Path(home, "ages", 1)
		require.NoError(t, os.MkdirAll(folder, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, resultdir.AboutFile), []byte(c.about), 0o600))

		if _, got := filepath.Split(startByHand(t, home, questionByHand, c.isBegun)); got != c.want {
			t.Errorf("%+v: the results move to %q", c, got)
		}
		if c.about != "" && resultdir.Scan(home).Of("ages", "proposed").Base() != c.want {
			t.Error("the proposed study has lost its results")
		}
	}
}

package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/node/study/proposal"
)

func TestThePageShowsTheBudgetAndItsRemedies(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'ages'\ndictionary = 'd.toml'\n[privacy]\nepsilon = 3\n[analysis]\nAges = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\n"),
	}, "L. Keller")
	same(t, strings.Contains(h.read("/", anna), "epsilon = 0.00 of 8.00. 5 trainings at epsilon = 3 remain."), true)
	same(t, strings.Contains(h.read("/", anna), "Studies <b>2<"), true)

	require.NoError(t, os.WriteFile(filepath.Join(h.home, policy.File), []byte("budget.epsilon = 2\n"), 0o600))
	pages := h.read("/", anna) + h.read("/studies/"+id, anna)
	for text, want := range map[string]bool{
		"The budget does not cover “": true, "a smaller epsilon": true, "--new-patients": true, "raises its budget": true,
		"does not fit": false, "prepare the table": false, "A task for your data team": false, "Studies <b>1<": true, "Studies <b>2<": false,
	} {
		if strings.Contains(pages, text) != want {
			t.Errorf("the pages should have %q: %v", text, want)
		}
	}
}

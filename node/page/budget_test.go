package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/study/proposal"
)

// proposePrivate has the other hospital propose a study with an epsilon of 3.
func (h *house) proposePrivate(name string) (id string) {
	return h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = '" + name + "'\ndictionary = 'd.toml'\n[privacy]\nepsilon = 3\n[analysis]\nAges = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\n"),
	}, "L. Keller")
}

func TestThePageShowsTheBudgetAndItsRemedies(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	id := h.proposePrivate("ages")
	same(t, strings.Contains(h.read("/", anna), "epsilon = 0.00 of 8.00. 5 trainings at epsilon = 3 remain."), true)
	same(t, strings.Contains(h.read("/", anna), "Studies <b>2<"), true)

	require.NoError(t, os.WriteFile(filepath.Join(h.home, policy.File), []byte("budget.epsilon = 2\n"), 0o600))
	pages := h.read("/", anna) + h.read("/studies/"+id, anna)
	for text, want := range map[string]bool{
		"Please reject it, or make room": true, "a smaller epsilon": true, "--new-patients": true, "raises its budget": true,
		"cannot run here": false, "prepare the table": false, "A task for your data team": false,
		"Two studies wait for your decision.": true, "Studies <b>2<": true,
	} {
		if strings.Contains(pages, text) != want {
			t.Errorf("the pages should have %q: %v", text, want)
		}
	}
}

func TestAnApproverIsToldThatOnlyOneOfTwoStudiesFits(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	first, second := "/studies/"+h.proposePrivate("first"), "/studies/"+h.proposePrivate("second")
	h.send(first, yes, anna)

	const warning = "has also approved first. The privacy budget does not cover both"
	same(t, strings.Contains(h.read(second, anna), warning), false)
	require.NoError(t, os.WriteFile(filepath.Join(h.home, policy.File), []byte("budget.epsilon = 4\n"), 0o600))
	wantAll(t, h.read(second, anna), warning)

	require.NoError(t, os.WriteFile(filepath.Join(h.home, policy.File), []byte("budget.epsilon = 5\n"), 0o600)) // room for two
	wantAll(t, h.read(second, anna), "leaving enough for 0 more. Your hospital has also approved first.")
}

func TestTheBudgetHasTheSamePercentageBeforeAndAfter(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	id := h.proposePrivate("ages")
	wantAll(t, h.read("/studies/"+id, anna), "This study uses up to 18 %")

	h.pages.service.Note(record.Event{Kind: record.Cost, Study: "ages", Hash: id, Rho: privacy.Rho(3, budget.Delta)})
	wantAll(t, h.read("/", anna), "Studies use 18 %", "epsilon = 3.00 of 8.00")
}

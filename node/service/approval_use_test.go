package service

import (
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

func TestTheAccountOfAStudyFollowsWhatHasHappened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, hash := proposeWards(t, false)
		f.importWard(1, "north", "")
		expectText(t, "the approval", f.read(1, hash).Provenance.Short, "All members will see", "“north”", "uses up to 18 %")
		f.answerAll("net", 1, 2)
		f.resultsAt(1, "net")

		use := f.read(1, hash).Use
		expectText(t, "the texts", use.Texts, "All members could see", "“north”")
		expectText(t, "the charge", use.Charge, "has used 16 % of the budget")
		expectText(t, "the receipt", f.receipt(1, "net"), "lets all members see 1 answer")
	})
}

func TestARejectedStudyUsesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, hash := proposeWards(t, false)
		f.importWard(1, "north", "")
		f.read(1, hash)
		f.answer(1, hash, false)
		f.wait(1, "net", proposal.Over)

		if got, want := f.read(1, hash).Use, (Use{Patients: "none. The study has not started at this hospital."}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestAHelperReadsThatHelpingIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := federationWithTables(t, 5)
		shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: defaultTraining("net", "helpers = ['h5']\n", 3)})
		require.NoError(t, err)
		expectText(t, "the approval", f.read(4, shown.Hash).Provenance.Short, helpingIsFree, "may pause while this hospital is offline",
			"No data of patients leave H5.")
	})
}

func TestNothingIsSaidToBeReplacedInATableThatIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := proposeWards(t, true)
		f.importWard(1, "north", "")
		shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Accept: exactly, Files: map[string][]byte{
			proposal.StudyFile: []byte("name = 'exact'\ndictionary = 'd.toml'\n[analysis]\n" +
				`Q = 'nnet(died ~ ward, missing = "typical", simplify = TRUE, tolerant = TRUE)'`),
			"d.toml": []byte("[variable]\nward = { levels = ['east', 'west'] }\ndied = { levels = ['no', 'yes'] }\n"),
		}})
		require.NoError(t, err)

		if there := f.read(1, shown.Hash); len(there.Reasons) == 0 || strings.Contains(there.Text, "as if they were missing") {
			t.Errorf("want only a refusal:\n%s", there.Text)
		}
	})
}

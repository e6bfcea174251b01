package page

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
)

func TestThePageAsksForTheConsentToRevealAHospitalsTotals(t *testing.T) {
	h := newHouse(t, Settings{})
	shown, err := service.NewClient(h.proposer).Show(t.Context(), h.study, "")
	require.NoError(t, err)
	name := shown.AskedBy
	id := h.propose(map[string][]byte{proposal.StudyFile: []byte(pilot + "reveals = ['" + name + "']\n")}, "L. Keller")

	text := h.read("/studies/"+id, h.signIn(h.invite("Anna Weber", false)))
	if !strings.Contains(text, `value="`+service.Reveals(name)+`" required><span>I agree that all hospitals can read`) {
		t.Errorf("the page has no box for that consent:\n%s", text)
	}
}

func TestAnApproverGetsNoOtherDocumentThanTheLinkNames(t *testing.T) {
	h := newHouse(t, Settings{})
	vote, err := documents.Open(h.proposer).Add("Vote", strings.NewReader("%PDF-1.7 vote"))
	require.NoError(t, err)
	id := h.propose(map[string][]byte{
		proposal.StudyFile:     []byte(pilot + "[documents]\nVote = 'vote.pdf'\n"),
		proposal.DocumentsFile: proposal.ListDocuments([]proposal.Document{vote}),
	}, "L. Keller")

	anna := h.signIn(h.invite("Anna Weber", false))
	for checksum, want := range map[string]int{vote.SHA256: http.StatusOK, strings.Repeat("0", 64): http.StatusNotFound} {
		same(t, h.ask("/studies/"+id+"/documents/"+checksum, nil, as(anna)).StatusCode, want)
	}
}

func TestThePageAsksForTheMostExamplesOfAPatient(t *testing.T) {
	h := newHouse(t, Settings{})
	for _, home := range []string{h.proposer, h.home} {
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = 'x'\nprogram = 'true'\n"), 0o600))
	}
	h.study = h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'scans'\n[privacy]\nepsilon = 3\n[program]\nfile = 'program.toml'\n"),
		"program.toml": []byte("method = 'fit'\nper_patient = 'yes'\nper_example = true\nrun = ['train.py']\nmetrics = ['loss']\n" +
			"untrained = '" + strings.Repeat("0", 64) + "'\n[[tensor]]\nname = 'w'\ndtype = 'F32'\nshape = [4]\n"),
	}, "L. Keller")

	anna := h.signIn(h.invite("Anna Weber", false))
	text := h.read("/studies/"+h.study, anna)
	if !strings.Contains(text, `name="examples"`) || !strings.Contains(text, `value="`+service.BeyondBudget+`"`) ||
		!strings.Contains(text, "protects each example") || strings.Contains(text, "each patient") {
		t.Errorf("the page says:\n%s", text)
	}

	form := url.Values{"answer": {"yes"}, "examples": {"5"}}
	if text := h.send("/studies/"+h.study, form, anna); !strings.Contains(text, "needs your consent") || h.mine() != "" {
		t.Errorf("without the box, the answer is %q:\n%s", h.mine(), text)
	}
	form.Set("accept", service.BeyondBudget)
	h.send("/studies/"+h.study, form, anna)
	same(t, h.mine(), "yes")
}

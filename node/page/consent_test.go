package page

import (
	"net/http"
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

package page

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/disclosure"
	"consilium/node/memory"
	"consilium/node/nodetest"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// rememberAStudyOfMen invents an earlier study that has used one of the table's two distinct rows.
func (h *house) rememberAStudyOfMen() {
	m, err := memory.Open(h.home)
	require.NoError(h.t, err)
	patients := []uint64{disclosure.Patient([]string{"50", "m"})}
	require.NoError(h.t, m.Keep("1", []memory.Group{{Study: "men", Question: "Ages", Items: []string{"age"}, Patients: patients}}))
}

func (h *house) proposeOnAll() {
	h.study = h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'all'\ndictionary = 'd.toml'\ntick = '20ms'\nanalysis.Q = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [18, 110], step = 1 }\n"),
	}, "L. Keller")
}

func TestThePageAsksForAConsentToAStudyOfNearlyTheSamePatients(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))

	h.rememberAStudyOfMen()
	h.proposeOnAll()

	path := "/studies/" + h.study
	same(t, strings.Contains(h.read(path, anna), `name="accept" value="differs-from:men" required`), true)
	h.ask(path, url.Values{"answer": {"yes"}}, as(anna))
	same(t, h.mine(), "")
	h.ask(path, url.Values{"answer": {"yes"}, "accept": {"differs-from:men"}}, as(anna))
	same(t, h.mine(), "yes")
}

func TestThePageApprovesAgainAStudyThatWaitsForThatConsent(t *testing.T) {
	long.SkipIfShort(t)

	f := nodetest.Honest(t, 3)
	h := newHouseIn(t, f, Settings{})
	third := startHospital(t, f, 2, Settings{Listen: "127.0.0.1:0"}).service
	h.proposeOnAll()
	path := "/studies/" + h.study
	h.ask(path, url.Values{"answer": {"yes"}}, as(h.signIn(h.invite("Anna Weber", false))))

	h.rememberAStudyOfMen()
	await.Until(t, "the last hospital has approved", func() bool {
		_, err := third.Answer(t.Context(), h.study, service.Reply{Approve: true, Hash: h.study})
		return err == nil
	})
	ben := h.signIn(h.invite("Ben Roth", false))
	await.Until(t, "the page asks for the consent", func() bool {
		return strings.Contains(h.read(path, ben), `name="accept" value="differs-from:men" required`)
	})

	same(t, h.ask(path, url.Values{"answer": {"yes"}, "accept": {"differs-from:men"}}, as(ben)).StatusCode, http.StatusSeeOther)
	await.Until(t, "the study has finished", func() bool {
		l, err := h.pages.service.Look(t.Context(), h.study)
		return err == nil && l.State == proposal.Finished
	})
}

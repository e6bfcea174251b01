package page

import (
	"net/url"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/disclosure"
	"consilium/node/memory"
	"consilium/node/study/proposal"
)

func TestThePageAsksForAConsentToAStudyOfNearlyTheSamePatients(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))

	// The table has two distinct rows, and an earlier study has used one of them.
	m, err := memory.Open(h.home)
	require.NoError(t, err)
	patients := []uint64{disclosure.Patient([]string{"50", "m"})}
	require.NoError(t, m.Keep("1", []memory.Group{{Study: "men", Question: "Ages", Items: []string{"age"}, Patients: patients}}))

	h.study = h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'all'\ndictionary = 'd.toml'\nanalysis.Q = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [18, 110], step = 1 }\n"),
	}, "L. Keller")

	path := "/studies/" + h.study
	same(t, strings.Contains(h.read(path, anna), `name="accept" value="differs-from:men" required`), true)
	h.ask(path, url.Values{"answer": {"yes"}}, as(anna))
	same(t, h.mine(), "")
	h.ask(path, url.Values{"answer": {"yes"}, "accept": {"differs-from:men"}}, as(anna))
	same(t, h.mine(), "yes")
}

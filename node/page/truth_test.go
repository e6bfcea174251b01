package page

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

func wantAll(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("want %q in:\n%s", text, page)
		}
	}
}

func (h *house) send(path string, form url.Values, c *http.Cookie) string {
	h.t.Helper()
	text, err := io.ReadAll(h.ask(path, form, as(c)).Body)
	require.NoError(h.t, err)
	return string(text)
}

func TestTheFirstButtonOfTheFormApprovesNothing(t *testing.T) {
	h := newHouse(t, Settings{})
	_, form, _ := strings.Cut(h.read("/studies/"+h.study, h.signIn(h.invite("Anna Weber", false))), `class="card decide`)
	_, button, _ := strings.Cut(form, "<button ")
	same(t, strings.HasPrefix(button, `formmethod="dialog" `), true)
}

func TestDecisionsOutlastTheEndOfAStudy(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	ben := h.signIn(h.invite("Ben Gut", false))
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'ages'\ndictionary = 'd.toml'\n[analysis]\nAges = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\n"),
	}, "L. Keller")
	path := "/studies/" + id

	same(t, h.ask(path, yes, as(anna)).StatusCode, http.StatusSeeOther)
	wantAll(t, h.send(path, yes, ben), "Your decision was not recorded.", "Anna Weber had already approved")

	long := strings.Repeat("why ", 60)
	wantAll(t, h.send(path+"/reject", url.Values{"answer": {"no"}, "reason": {long}}, anna), "has 239 characters", long+"</textarea>")
	h.send(path+"/reject", url.Values{"answer": {"no"}, "reason": {"No Ethik\u00advotum."}}, anna)
	await.Until(t, "the proposer has followed", func() bool {
		l, err := h.pages.service.Look(t.Context(), id)
		return err == nil && l.State.Closed() && l.Decisions[0].Follows
	})

	wantAll(t, h.read(path, anna), "H1 approved: L. Keller", "H2 withdrew: Anna Weber (“No Ethikvotum.”)", "H3 did not decide")
	wantAll(t, h.send(path, yes, ben), "The study has ended in the meantime.")
	wantAll(t, h.send(path+"/reject", url.Values{"answer": {"no"}, "reason": {"Again."}}, ben), "Your decision was not recorded.", "H2 withdrew")
	wantAll(t, h.read("/", anna), "Not finished", "H2 withdrew: “No Ethikvotum.”")
	same(t, strings.Count(h.read("/record", anna), "Reason: "), 1)
	wantAll(t, h.read("/record/"+id, anna), "none. The study has not started at this hospital.")
}

func TestAReaderIsAskedForNoDecision(t *testing.T) {
	h := newHouse(t, Settings{})
	rita := h.signIn(h.invite("Rita Read", true))
	for _, path := range []string{"/", "/studies", "/record"} {
		page := h.read(path, rita)
		wantAll(t, page, "for a decision")
		same(t, strings.Contains(page, "your decision"), false)
	}
	same(t, h.ask("/studies/"+h.study+"/reject", nil, as(rita)).Header.Get("Location"), "/studies/"+h.study)
}

func TestSigningInForgivesBlanksAndCaseAndKeepsTheName(t *testing.T) {
	h := newHouse(t, Settings{})
	h.signIn(h.invite("Anna Weber", false))
	same(t, h.ask("/sign-in", url.Values{"name": {"anna weber "}, "passphrase": {passphrase}}, nil).Header.Get("Location"), "/")

	refused := h.ask("/sign-in", url.Values{"name": {"Anna Weber"}, "passphrase": {"wrong"}}, nil)
	wantAll(t, h.read(refused.Header.Get("Location"), refused.Cookies()[0]), `value="Anna Weber"`)
}

func TestADecisionWithoutASessionLeadsToTheSignIn(t *testing.T) {
	h := newHouse(t, Settings{})
	form := "/studies/" + h.study + "/reject"
	wantAll(t, h.send(form, url.Values{"answer": {"no"}}, &http.Cookie{Name: h.pages.cookie, Value: token()}),
		`href="/sign-in?next=`+url.QueryEscape(form)+`"`)
}

func TestAChangedRecordHasAWarningAndNoAssurance(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	file := filepath.Join(h.home, record.File)
	text, err := os.ReadFile(file)
	require.NoError(t, err)

	// The node may append meanwhile, so one letter is changed in place.
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte("M"), int64(bytes.Index(text, []byte("L. Keller"))))
	require.NoError(t, errors.Join(err, f.Close()))

	for _, path := range []string{"/", "/record"} {
		page := h.read(path, anna)
		wantAll(t, page, "of the record was changed.")
		same(t, strings.Contains(page, `class="lead"`), false)
	}
}

func TestARecordedEndIsNotGivenAsTheTimeOfTheEnd(t *testing.T) {
	lines := recordedStudy{&catalogue.History{Events: []record.Event{{Kind: record.Ended}}}}.milestones("", nil)
	same(t, lines[0].Text, "This hospital learned that the study had finished.")
}

func TestLaterStudiesAreNotEarlierThanARejectedOne(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	h.send("/studies/"+h.study+"/reject", url.Values{"answer": {"no"}, "reason": {"No time."}}, anna)
	h.pages.service.Note(record.Event{Kind: record.Round, Study: "later", Hash: "1", Round: new(uint64), Included: []string{"h2"}, Values: 7})
	wantAll(t, h.read("/studies/"+h.study, anna), "Your record has no earlier study.")
}

func TestAStudyThatAwaitsAnAbsentHospitalIsNamed(t *testing.T) {
	l := service.Listed{Name: "ages", State: proposal.Asked}
	l.Decisions = []service.Decision{{Hospital: "bern", Stage: proposal.Yes}, {Hospital: "chur"}}
	same(t, consequences([]service.Listed{l}, []string{"Chur"}, time.Now())[0], "“ages” waits for the decision of Chur.")
	wantAll(t, consequences([]service.Listed{l}, []string{"Bern"}, time.Now())[0], "wait for Bern")
}

func TestAPageThatIsSwitchedOffSaysSo(t *testing.T) {
	commands := http.NewServeMux()
	(*Server)(nil).Routes(commands)
	reply := httptest.NewRecorder()
	commands.ServeHTTP(reply, httptest.NewRequest("POST", "/page", strings.NewReader(`{"person": "L. Keller"}`)))
	wantAll(t, reply.Body.String(), "switched off")
}

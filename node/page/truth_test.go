package page

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/service"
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
	wantAll(t, h.read("/", anna), "Not finished", "No Ethikvotum.")
}

func TestAReaderIsAskedForNoDecision(t *testing.T) {
	h := newHouse(t, Settings{})
	rita := h.signIn(h.invite("Rita Read", true))
	for _, path := range []string{"/", "/studies", "/record"} {
		page := h.read(path, rita)
		wantAll(t, page, "for a decision")
		same(t, strings.Contains(page, "your decision"), false)
	}
}

func TestSigningInForgivesABlankAndKeepsTheName(t *testing.T) {
	h := newHouse(t, Settings{})
	h.signIn(h.invite("Anna Weber", false))
	same(t, h.ask("/sign-in", url.Values{"name": {"Anna Weber "}, "passphrase": {passphrase}}, nil).Header.Get("Location"), "/")

	refused := h.ask("/sign-in", url.Values{"name": {"Anna Weber"}, "passphrase": {"wrong"}}, nil)
	wantAll(t, h.read(refused.Header.Get("Location"), refused.Cookies()[0]), `value="Anna Weber"`)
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

package page

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// as sends a cookie, and headers.
func as(c *http.Cookie, headers ...string) func(*http.Request) {
	return func(r *http.Request) {
		if c != nil {
			r.AddCookie(c)
		}
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
	}
}

func (h *house) read(path string, c *http.Cookie) string {
	h.t.Helper()
	text, err := io.ReadAll(h.ask(path, nil, as(c)).Body)
	require.NoError(h.t, err)
	return string(text)
}

func TestThePageSaysThatTheApprovedTableHasChanged(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'ages'\ndictionary = 'd.toml'\n[analysis]\nAges = 'table1(age)'\n"),
		"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\n"),
	}, "L. Keller")
	_, err := h.pages.service.Answer(t.Context(), id, service.Reply{Approve: true, Hash: id, Accept: []string{service.Exact}})
	require.NoError(t, err)

	const changed = "The approved table had 40 patients"
	same(t, strings.Contains(h.read("/studies/"+id, anna), changed), false)

	require.NoError(t, os.WriteFile(filepath.Join(h.home, "table.csv"), []byte("age,sex\n"+strings.Repeat("50,m\n61,f\n", 30)), 0o600))
	_, err = tables.Add(t.Context(), h.home, "")
	require.NoError(t, err)
	same(t, strings.Contains(h.read("/studies/"+id, anna), changed), true)
}

// A rejection without a reason decides nothing: the page asks for one, and says what happens to the others.
func TestARejectionHasAReason(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	path := "/studies/" + h.study
	same(t, strings.Contains(h.read(path+"/reject", anna), "You cannot take this back."), true)
	response := h.ask(path, url.Values{"answer": {"no"}, "reason": {" \n "}}, as(anna))
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	same(t, strings.Contains(string(text), "Please give a reason."), true)
	same(t, h.mine(), "")
	same(t, h.ask(path+"/reject", url.Values{"answer": {"no"}, "reason": {"No ethics vote."}}, as(anna)).StatusCode, http.StatusSeeOther)
	same(t, h.mine(), "no")
	same(t, strings.Contains(h.read(path, anna), "rejected: Anna Weber (“No ethics vote.”)"), true)
}

// Over http in the house, browsers send an origin only because the page may be a referrer.
func TestSignInOverHTTP(t *testing.T) {
	h := newHouse(t, Settings{})
	link := h.invite("Anna Weber", false)
	same(t, h.ask(link, nil, nil).Header.Get("Referrer-Policy"), "same-origin")
	own := "http://" + h.pages.listener.Addr().String()
	same(t, h.ask(link, url.Values{"passphrase": {passphrase}}, as(nil, "Origin", own)).StatusCode, http.StatusSeeOther)
}

// A link from web mail leads to the study after signing in, and to no other place.
func TestALinkReachesTheStudy(t *testing.T) {
	long.SkipIfShort(t)

	h := newHouse(t, Settings{})
	h.signIn(h.invite("Anna Weber", false))
	study := "/studies/" + h.study
	to := h.ask(study, nil, nil).Header.Get("Location")
	same(t, to, "/sign-in?next="+url.QueryEscape(study))
	same(t, strings.Contains(h.read(to, nil), `name="next" value="`+study+`"`), true)
	for next, want := range map[string]string{study: study, "": "/", "https://evil.example/": "/", "//evil.example": "/",
		`/\evil.example`: "/"} {
		form := url.Values{"name": {"Anna Weber"}, "passphrase": {passphrase}, "next": {next}}
		same(t, h.ask("/sign-in", form, nil).Header.Get("Location"), want)
	}
}

const foreign = `name = "foreign"
title = "\"><img src=x onerror=alert(1)>"
purpose = "</dd><script>alert(2)</script>"
legal_basis = "'><a href=//evil.example>"
dictionary = "d.toml"
[contact]
name = "<b>Mallory</b>"
phone = "javascript:alert(3)"
email = "a@evil.example?bcc=all"
[documents]
"<i>Vote</i>" = "vote.pdf"
[analysis]
"<u>Ages</u>" = "table1(age ~ sex)"
`

// Whatever another hospital writes stays text, in each field that a person reads.
func TestForeignFieldsStayText(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	vote, err := documents.Open(h.proposer).Add("<i>Vote</i>", strings.NewReader("%PDF-1.7 vote"))
	require.NoError(t, err)
	dictionary := "[variable]\nage = { label = \"A\u202ege <s>\u009b31m\", range = [0, 120] }\nsex = { label = \"<em>Sex\", levels = " +
		"[\"<tt>f\", \"m\"] }\n"
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte(foreign), "d.toml": []byte(dictionary),
		proposal.DocumentsFile: proposal.ListDocuments([]proposal.Document{vote}),
	}, "<h1>Eve")
	for _, path := range []string{"/", "/studies", "/studies/" + id, "/studies/" + id + "/reject", "/record", "/record/" + id} {
		text := h.read(path, anna)
		for _, bad := range []string{"<img", "<script>alert", "<b>M", "<i>", "<u>", "<s>", "<em>", "<tt>", "<h1>Eve", "<a href=//",
			`"javascript:`, `"mailto:a`, "\u202e", "\u009b"} {
			if strings.Contains(text, bad) {
				t.Errorf("%s has %q", path, bad)
			}
		}
	}
	if text := h.read("/studies/"+id, anna); !strings.Contains(text, "javascript:alert(3)") || !strings.Contains(text, "&lt;b&gt;Mallory") {
		t.Errorf("the texts are gone:\n%s", text)
	}
	// The document came along. A browser saves it, and shows it in no page.
	response := h.ask("/studies/"+id+"/documents/"+vote.SHA256, nil, as(anna))
	data, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	same(t, bytes.Equal(data, []byte("%PDF-1.7 vote")), true)
	same(t, strings.HasPrefix(response.Header.Get("Content-Disposition"), "attachment;"), true)
	same(t, response.Header.Get("X-Content-Type-Options")+fmt.Sprint(strings.Contains(response.Header.Get("Content-Security-Policy"),
		"sandbox")), "nosnifftrue")
}

// People see that a study is a draft of somebody who may only ask. With their approval the other hospitals hear of it.
func TestADraftIsDecidedHere(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	draft, err := service.NewClient(h.home).Propose(t.Context(), service.Wanted{
		Accept: []string{service.Exact},
		Person: "Erik Muster",
		Files:  map[string][]byte{proposal.StudyFile: []byte(strings.Replace(pilot, "pilot", "drafted", 1))},
		Draft:  true,
	})
	require.NoError(t, err)
	path := "/studies/" + draft.Hash
	for page, words := range map[string]string{"/": "Erik Muster states this purpose", path: "Draft of Erik Muster",
		path + "/reject": "The other hospitals never hear of it."} {
		if text := h.read(page, anna); !strings.Contains(text, words) {
			t.Errorf("%s lacks %q:\n%s", page, words, text)
		}
	}
	_, unheard := service.NewClient(h.proposer).Look(t.Context(), draft.Hash)
	same(t, unheard != nil, true)
	same(t, h.ask(path, yes, as(anna)).StatusCode, http.StatusSeeOther)
	await.Until(t, "the other hospital hears of it", func() bool {
		there, err := service.NewClient(h.proposer).Look(t.Context(), draft.Hash)
		return err == nil && there.Person == "Erik Muster"
	})
}

func TestTheDetailsOfRisksAreBehindAFold(t *testing.T) {
	h := newHouse(t, Settings{})
	page := h.read("/studies/"+h.study, h.signIn(h.invite("Anna Weber", false)))

	lines, details, _ := strings.Cut(page, "<summary>More on each risk")
	same(t, strings.Contains(lines, "<dt>Protection<dd>H2&#39;s numbers leave it only "), true)
	same(t, strings.Contains(lines, "<ol><li>From the totals, any member may reconstruct"), true)
	same(t, strings.Contains(lines, "<br>H1 can make the study wait for all"), true)
	same(t, strings.Contains(lines, "The remedies are"), false)
	same(t, strings.Contains(details, "The remedies are"), true)
}

func TestAPageThatWasOpenBeforeAnArchiveWasListedDoesNotApproveIt(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	configure := func(home, archives string) {
		settings := "name = 'x'\nprogram = 'unix:/no/sandbox'\narchives = [" + archives + "]\n"
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte(settings), 0o600))
	}
	configure(h.proposer, "")
	configure(h.home, "")
	h.study = h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'scans'\n[program]\nfile = 'p.toml'\n"),
		"p.toml":           []byte("[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"),
	}, "L. Keller")
	page := "/studies/" + h.study
	h.read(page, anna)
	approve := func() string {
		text, err := io.ReadAll(h.ask(page, yes, as(anna)).Body)
		require.NoError(t, err)
		return string(text)
	}

	// The open page refreshes its live parts, which shows nobody the new list.
	configure(h.home, "'/srv/psychiatry'")
	h.ask(page, nil, as(anna, "Live-Refresh", "1"))
	same(t, strings.Contains(approve(), "/srv/psychiatry"), true)
	same(t, h.mine(), "")

	configure(h.home, "'/srv/psychiatry', '/srv/ct'")
	same(t, strings.Contains(h.read(page, anna), "/srv/ct"), true)
	approve()
	same(t, h.mine(), "yes")
}

func TestAnExactTrainingIsApprovedOnlyWithItsBox(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))

	path := "/studies/" + h.study
	same(t, strings.Contains(h.read(path, anna), `name="accept" value="exact" required><span>This training has no noise.`), true)
	h.ask(path, url.Values{"answer": {"yes"}}, as(anna))
	same(t, h.mine(), "")
	h.ask(path, yes, as(anna))
	same(t, h.mine(), "yes")
}

package page

import (
	_ "embed"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"consilium/internal/base/htmlpage"
	"consilium/node/record"
	"consilium/node/service"
)

//go:embed page.js
var script string

// visitor is a person who has signed in. The zero value is an anonymous visitor.
type visitor struct {
	Name     string
	ReadOnly bool
}

type view func(w http.ResponseWriter, r *http.Request, who visitor) error

func (p *Server) routes() http.Handler {
	all := http.NewServeMux()
	for name, text := range map[string]string{"style.css": htmlpage.Style, "page.js": script} {
		all.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, name, time.Time{}, strings.NewReader(text))
		})
	}
	all.HandleFunc("GET /enter/{token}", p.public(p.showLink))
	all.HandleFunc("POST /enter/{token}", p.public(p.useLink))
	all.HandleFunc("GET /sign-in", p.public(p.showSignIn))
	all.HandleFunc("POST /sign-in", p.public(p.signIn))
	all.HandleFunc("POST /sign-out", p.signedIn(p.signOut))
	all.HandleFunc("GET /{$}", p.signedIn(p.now))
	all.HandleFunc("GET /studies", p.signedIn(p.studies))
	all.HandleFunc("GET /studies/{hash}", p.signedIn(p.study))
	all.HandleFunc("POST /studies/{hash}", p.signedIn(p.decide))
	all.HandleFunc("GET /studies/{hash}/reject", p.signedIn(p.reject))
	all.HandleFunc("POST /studies/{hash}/reject", p.signedIn(p.decide))
	all.HandleFunc("GET /studies/{hash}/documents/{document}", p.signedIn(p.document))
	all.HandleFunc("GET /studies/{hash}/results", p.signedIn(p.results))
	all.HandleFunc("GET /studies/{hash}/results/{file...}", p.signedIn(p.resultFile))
	all.HandleFunc("GET /hospitals", p.signedIn(p.hospitals))
	all.HandleFunc("GET /record", p.signedIn(p.record))
	all.HandleFunc("GET /record/{study}", p.signedIn(p.register))
	all.HandleFunc("POST /record/{study}", p.signedIn(p.receipt))
	all.HandleFunc("GET /live", p.signedIn(p.live))
	all.HandleFunc("GET /", p.public(func(http.ResponseWriter, *http.Request, visitor) error { return errNotFound }))
	return all
}

// errNotFound is the error for an unknown address.
var errNotFound = errors.New("there is nothing at this address")

// refusedError is a refused request. The person is shown line, and the audit record gets why.
type refusedError struct {
	status int
	why    string
	line   string
}

func (e refusedError) Error() string { return e.why }

// public wraps views that need no session.
func (p *Server) public(v view) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := v(w, r, visitor{}); err != nil {
			who, _ := p.visitor(r)
			p.fail(w, who, err)
		}
	}
}

// signedIn requires a valid session. Other visitors sign in first, and then come back.
func (p *Server) signedIn(v view) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		who, ok := p.visitor(r)
		signIn := "/sign-in"
		if r.URL.Path != "/" && r.URL.Path != "/sign-out" {
			signIn += "?next=" + url.QueryEscape(r.URL.Path)
		}

		switch {
		case !ok && (r.Method == http.MethodGet || r.Method == http.MethodHead):
			http.Redirect(w, r, signIn, http.StatusSeeOther)
		case !ok:
			p.refuse(w, http.StatusForbidden, "somebody who had not signed in wanted to decide something",
				messageView{Lines: []string{"You are not signed in, so nothing was recorded in your name."}, Href: signIn, Link: "Sign in"})
		default:
			if err := v(w, r, who); err != nil {
				p.fail(w, who, err)
			}
		}
	}
}

// localPath returns next if it is a path on this site, and "/" otherwise, so that a crafted link cannot redirect to another site after
// signing in.
func localPath(next string) string {
	// Browsers read both //host and /\host as another site.
	if u, err := url.Parse(next); err != nil || u.Scheme != "" || u.Host != "" || !strings.HasPrefix(next, "/") || strings.HasPrefix(next,
		"//") || strings.Contains(next, `\`) {
		return "/"
	}
	return next
}

// visitor identifies the person by the session cookie, or by the header that the hospital's single sign-on proxy sets. The header is
// trusted only on connections from this machine, since anybody else could forge it.
func (p *Server) visitor(r *http.Request) (who visitor, ok bool) {
	if c, err := r.Cookie(p.cookie); err == nil {
		if who.Name, who.ReadOnly, ok = p.people.who(c.Value); ok {
			return who, true
		}
	}
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if p.settings.Login == "" || err != nil || !net.ParseIP(host).IsLoopback() || r.Header.Get(p.settings.Login) == "" {
		return visitor{}, false
	}
	who.Name, who.ReadOnly, ok = p.people.byName(r.Header.Get(p.settings.Login))
	return who, ok
}

// setCookie sets the session cookie, or one with a suffix. It is SameSite=Lax, so that a link in web mail arrives signed in. That is
// safe because no GET request changes anything.
func (p *Server) setCookie(w http.ResponseWriter, suffix, value string, seconds int) {
	http.SetCookie(w, &http.Cookie{
		Name: p.cookie + suffix, Value: value, Path: "/", MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: strings.HasPrefix(p.settings.URL, "https:"),
	})
}

// showLink shows a button. Only pressing it uses the link up.
func (p *Server) showLink(w http.ResponseWriter, r *http.Request, _ visitor) error {
	l, err := p.people.invited(r.PathValue("token"))
	if err != nil {
		return err
	}
	body := map[string]any{"Hospital": p.ownName(), "Person": l.Person, "ReadOnly": l.ReadOnly, "Wrong": formError(r),
		"Shortest": minPassphrase}
	return p.write(w, "enter", frame{Title: "Welcome, " + l.Person}, body)
}

func (p *Server) useLink(w http.ResponseWriter, r *http.Request, _ visitor) error {
	token := r.PathValue("token")
	name, cookie, err := p.people.accept(token, r.PostFormValue("passphrase"))
	switch {
	case err != nil && formErrorKey(err) == "":
		return err
	case err != nil:
		http.Redirect(w, r, "/enter/"+token+"?wrong="+formErrorKey(err), http.StatusSeeOther)
		return nil
	}
	return p.welcome(w, r, name, cookie)
}

// welcome leads to the page that the person wanted to see.
func (p *Server) welcome(w http.ResponseWriter, r *http.Request, name, cookie string) error {
	p.service.Note(record.Event{Kind: record.Page, Person: name, Reason: "signed in"})
	p.setCookie(w, "", cookie, int(sessionLifetime.Seconds()))
	http.Redirect(w, r, localPath(r.PostFormValue("next")), http.StatusSeeOther)
	return nil
}

// formErrors are the errors that a form can show after a redirect. The URL carries only their key, since a crafted link could
// otherwise put any text on the page.
var formErrors = map[string]error{"passphrase": errWrong, "length": errLength, "often": errTooMany}

func formErrorKey(err error) string {
	for word, known := range formErrors {
		if errors.Is(err, known) {
			return word
		}
	}
	return ""
}

func formError(r *http.Request) string {
	if err := formErrors[r.URL.Query().Get("wrong")]; err != nil {
		return err.Error()
	}
	return ""
}

// typedName ends the name of the cookie that keeps the name of a failed sign-in. An address would take it into the browser's history.
const typedName = "-name"

func (p *Server) showSignIn(w http.ResponseWriter, r *http.Request, _ visitor) error {
	body := map[string]any{"Wrong": formError(r), "Next": r.URL.Query().Get("next"), "Name": ""}
	if c, err := r.Cookie(p.cookie + typedName); err == nil && formError(r) != "" {
		body["Name"], _ = url.QueryUnescape(c.Value) // a damaged cookie leaves the field empty
	}
	return p.write(w, "sign-in", frame{Title: "Sign in"}, body)
}

func (p *Server) signIn(w http.ResponseWriter, r *http.Request, _ visitor) error {
	typed := r.PostFormValue("name")
	name := p.people.resolve(typed)
	cookie, err := p.people.signIn(name, r.PostFormValue("passphrase"))
	if err != nil {
		p.refusals.note(p.service, "a wrong passphrase")
		p.setCookie(w, typedName, url.QueryEscape(oneLine(typed)), int(time.Minute.Seconds()))
		again := url.Values{"wrong": {formErrorKey(err)}}
		if next := r.PostFormValue("next"); next != "" {
			again.Set("next", next)
		}
		http.Redirect(w, r, "/sign-in?"+again.Encode(), http.StatusSeeOther)
		return nil
	}
	return p.welcome(w, r, name, cookie)
}

func (p *Server) signOut(w http.ResponseWriter, r *http.Request, _ visitor) error {
	if c, err := r.Cookie(p.cookie); err == nil {
		if err := p.people.signOut(c.Value); err != nil {
			return err
		}
	}
	// A negative MaxAge deletes the cookie.
	p.setCookie(w, "", "", -1)
	http.Redirect(w, r, "/sign-in", http.StatusSeeOther)
	return nil
}

type messageView struct {
	Lines      []string
	Href, Link string
}

// fail renders an error as a page, and logs refusals in the audit record.
func (p *Server) fail(w http.ResponseWriter, who visitor, err error) {
	var unknown *service.NotFoundError
	refused := refusedError{}
	switch {
	case errors.Is(err, errNotFound) || errors.As(err, &unknown):
		p.show(w, "not-found", frame{Status: http.StatusNotFound, Title: "This page does not exist.", Who: who, Alone: true}, nil)
	case errors.Is(err, errUsedLink):
		p.refusals.note(p.service, "this link was used, replaced or too old")
		p.show(w, "link-used", frame{Status: http.StatusGone, Title: "This link no longer works.", Alone: true}, nil)
	case errors.As(err, &refused):
		p.refusals.note(p.service, refused.why)
		p.showMessage(w, frame{Status: refused.status, Title: "The program refused this.", Who: who}, messageView{Lines: []string{refused.line},
			Href: "/", Link: "Back"})
	default:
		p.showMessage(w, frame{Status: http.StatusUnprocessableEntity, Title: "This did not work.", Who: who},
			messageView{Lines: []string{sentence(err.Error())}, Href: "/", Link: "Back"})
	}
}

func (p *Server) showMessage(w http.ResponseWriter, f frame, m messageView) {
	f.Alone = true
	p.show(w, "message", f, m)
}

func (p *Server) show(w http.ResponseWriter, view string, f frame, body any) {
	if err := p.write(w, view, f, body); err != nil {
		p.hospital.Logger.Error("write the page", "error", err)
	}
}

package page

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/scrypt"

	"consilium/internal/base/durable"
	"consilium/node/study"
)

const (
	peopleFile = "page.json"

	linkLasts    = 7 * 24 * time.Hour
	sessionLasts = 30 * 24 * time.Hour
	shortest     = 10 // characters of a passphrase
	longest      = 1000
)

// people are those who may open the page. The file holds no link, passphrase or cookie, only what these are compared with.
type people struct {
	file string

	guessing sync.Mutex // one passphrase at a time: who guesses takes one processor, and 32 MiB

	mu       sync.Mutex
	Links    map[string]link    `json:"links"`    // by the SHA-256 of their token
	People   map[string]person  `json:"people"`   // by name
	Sessions map[string]session `json:"sessions"` // by the SHA-256 of their cookie
	failed   map[string]int     // sign-ins, by name, since lately
	lately   time.Time
}

type link struct {
	Person   string    `json:"person"`
	ReadOnly bool      `json:"read_only"`
	Until    time.Time `json:"until"`
}

type person struct {
	ReadOnly bool   `json:"read_only"`
	Salt     []byte `json:"salt"`
	Key      []byte `json:"key"` // scrypt of the passphrase
}

type session struct {
	Person string    `json:"person"`
	Until  time.Time `json:"until"`
}

func openPeople(home string) (*people, error) {
	p := &people{
		file:     filepath.Join(home, peopleFile),
		Links:    map[string]link{},
		People:   map[string]person{},
		Sessions: map[string]session{},
		failed:   map[string]int{},
	}
	data, err := durable.ReadFile(p.file)
	if data != nil && err == nil {
		err = json.Unmarshal(data, p)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.file, err)
	}
	return p, nil
}

// keep writes the file, without expired entries. Its caller holds the lock.
func (p *people) keep() error {
	now := time.Now()
	maps.DeleteFunc(p.Links, func(_ string, l link) bool { return now.After(l.Until) })
	maps.DeleteFunc(p.Sessions, func(_ string, s session) bool { return now.After(s.Until) })
	data, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(p.file, append(data, '\n'), 0o600)
}

// token returns 128 random bits, as they stand in links and cookies.
func token() string {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails
	return base64.RawURLEncoding.EncodeToString(raw[:])
}

func nameOf(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

// invite makes a link with which a person chooses a passphrase, once.
func (p *people) invite(name string, readOnly bool) (string, error) {
	if err := study.CheckLine("the person's name", name); err != nil {
		return "", err
	}
	if name == "" {
		return "", errors.New("please name the person who gets the link")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	t := token()
	maps.DeleteFunc(p.Links, func(_ string, l link) bool { return l.Person == name }) // it may have gone astray
	p.Links[nameOf(t)] = link{name, readOnly, time.Now().Add(linkLasts)}
	if known, ok := p.People[name]; ok {
		known.ReadOnly = readOnly
		p.People[name] = known
	}
	return t, p.keep()
}

// remove ends a person's access.
func (p *people) remove(name string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, known := p.People[name]
	links := len(p.Links)
	delete(p.People, name)
	maps.DeleteFunc(p.Links, func(_ string, l link) bool { return l.Person == name })
	maps.DeleteFunc(p.Sessions, func(_ string, s session) bool { return s.Person == name })
	if !known && len(p.Links) == links {
		return fmt.Errorf("nobody here is called %q. %s", name, p.names())
	}
	return p.keep()
}

// names returns those of all people. Its caller holds the lock.
func (p *people) names() string {
	if len(p.People) == 0 {
		return "Nobody has signed in yet"
	}
	return "These people can sign in: " + strings.Join(slices.Sorted(maps.Keys(p.People)), ", ")
}

var errUsedLink = errors.New("this link no longer works. Each link works once and for one week")

// invited returns the person that a link is for. It does not use the link up: programs that read mail open links, too.
func (p *people) invited(token string) (link, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l, ok := p.Links[nameOf(token)]
	if !ok || time.Now().After(l.Until) {
		return link{}, errUsedLink
	}
	return l, nil
}

// accept uses a link up. Its person has this passphrase from then on, and is signed in.
func (p *people) accept(token, passphrase string) (name, cookie string, err error) {
	if n := utf8.RuneCountInString(passphrase); n < shortest || n > longest {
		return "", "", errLength
	}
	if _, err := p.invited(token); err != nil { // strangers cost nothing
		return "", "", err
	}
	salt := make([]byte, 16)
	_, _ = rand.Read(salt)
	p.guessing.Lock()
	key, err := stretch(passphrase, salt)
	p.guessing.Unlock()
	if err != nil {
		return "", "", err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	l, ok := p.Links[nameOf(token)]
	if !ok || time.Now().After(l.Until) {
		return "", "", errUsedLink
	}
	delete(p.Links, nameOf(token))
	maps.DeleteFunc(p.Sessions, func(_ string, s session) bool { return s.Person == l.Person }) // whoever had the old passphrase
	p.People[l.Person] = person{l.ReadOnly, salt, key}
	cookie, err = p.begin(l.Person)
	return l.Person, cookie, err
}

// stretch makes each guess of a passphrase cost a tenth of a second and 32 MiB.
func stretch(passphrase string, salt []byte) ([]byte, error) {
	return scrypt.Key([]byte(passphrase), salt, 1<<15, 8, 1, 32)
}

var (
	errWrong   = errors.New("the name or the passphrase is wrong")
	errLength  = fmt.Errorf("please choose a passphrase of %d to %d characters, such as four words", shortest, longest)
	errTooMany = errors.New("too many wrong passphrases for this name. Please wait a quarter of an hour")
)

const mostFailures, forgetFailures = 10, 15 * time.Minute

// signIn begins a session for a name and its passphrase.
func (p *people) signIn(name, passphrase string) (cookie string, err error) {
	if len(passphrase) > 4*longest {
		return "", errWrong
	}
	p.guessing.Lock()
	defer p.guessing.Unlock()
	p.mu.Lock()
	if time.Since(p.lately) > forgetFailures {
		p.failed, p.lately = map[string]int{}, time.Now()
	}
	known, ok := p.People[name]
	tooMany := p.failed[name] >= mostFailures
	p.mu.Unlock()
	if tooMany {
		return "", errTooMany
	}
	key, err := stretch(passphrase, known.Salt)
	if err != nil {
		return "", err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if subtle.ConstantTimeCompare(key, known.Key) != 1 || !ok {
		if ok {
			p.failed[name]++
		}
		return "", errWrong
	}
	return p.begin(name)
}

func (p *people) begin(name string) (cookie string, err error) {
	cookie = token()
	p.Sessions[nameOf(cookie)] = session{name, time.Now().Add(sessionLasts)}
	return cookie, p.keep()
}

// who returns the person with a cookie, or nobody if the cookie is not valid.
func (p *people) who(cookie string) (name string, readOnly, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, ok := p.Sessions[nameOf(cookie)]
	if !ok || time.Now().After(s.Until) {
		return "", false, false
	}
	return p.named(s.Person)
}

// byName returns the person that the hospital's own sign-in names.
func (p *people) byName(name string) (_ string, readOnly, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.named(name)
}

func (p *people) named(name string) (_ string, readOnly, ok bool) {
	known, ok := p.People[name]
	return name, known.ReadOnly, ok
}

func (p *people) signOut(cookie string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.Sessions, nameOf(cookie))
	return p.keep()
}

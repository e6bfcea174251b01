package page

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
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
	"consilium/node/identity"
	"consilium/node/study"
)

const (
	peopleFile = "page.json"

	linkLifetime    = 7 * 24 * time.Hour
	sessionLifetime = 30 * 24 * time.Hour
	minPassphrase   = 10 // characters of a passphrase
	maxPassphrase   = 1000
)

// people is the content of page.json: who may open the page. It holds only hashes of links, passphrases and cookies, so a copy of the
// file lets nobody in.
type people struct {
	file string

	hashing sync.Mutex // serialises scrypt, so that guessing costs at most one processor and 32 MiB

	mu          sync.Mutex
	Links       map[string]link    `json:"links"`    // by the SHA-256 of their token
	People      map[string]person  `json:"people"`   // by name
	Sessions    map[string]session `json:"sessions"` // by the SHA-256 of their cookie
	failed      map[string]int     // sign-ins since failedSince, by name
	failedSince time.Time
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

func openPeople(home string) (*people, error) { return readPeople(filepath.Join(home, peopleFile)) }

// ReadAccess returns whom a copy of page.json admits or invites, and for each whether that is only to read.
func ReadAccess(file string) (isReadOnly map[string]bool, err error) {
	p, err := readPeople(file)
	if err != nil {
		return nil, err
	}

	isReadOnly = map[string]bool{}
	for _, l := range p.Links {
		isReadOnly[l.Person] = l.ReadOnly
	}
	for name, known := range p.People {
		isReadOnly[name] = known.ReadOnly
	}
	return isReadOnly, nil
}

func readPeople(file string) (*people, error) {
	p := &people{
		file:     file,
		Links:    map[string]link{},
		People:   map[string]person{},
		Sessions: map[string]session{},
		failed:   map[string]int{},
	}
	if err := durable.ReadJSON(p.file, p); err != nil {
		return nil, fmt.Errorf("%s: %w", p.file, err)
	}
	return p, nil
}

// save writes the file without the expired entries. The caller holds the lock.
func (p *people) save() error {
	now := time.Now()
	maps.DeleteFunc(p.Links, func(_ string, l link) bool { return now.After(l.Until) })
	maps.DeleteFunc(p.Sessions, func(_ string, s session) bool { return now.After(s.Until) })
	return durable.WritePrivateJSON(p.file, p)
}

// token returns 128 random bits, encoded for use in a URL or cookie.
func token() string {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails
	return base64.RawURLEncoding.EncodeToString(raw[:])
}

// hashToken returns the key under which a token is stored. Tokens are random, so a fast hash is enough.
func hashToken(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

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
	maps.DeleteFunc(p.Links, func(_ string, l link) bool { return l.Person == name }) // an earlier link may have reached somebody else
	p.Links[hashToken(t)] = link{name, readOnly, time.Now().Add(linkLifetime)}
	if known, ok := p.People[name]; ok {
		known.ReadOnly = readOnly
		p.People[name] = known
	}
	return t, p.save()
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
	return p.save()
}

// names returns a sentence that lists who can sign in. The caller holds the lock.
func (p *people) names() string {
	if len(p.People) == 0 {
		return "Nobody has signed in yet"
	}
	return "These people can sign in: " + strings.Join(slices.Sorted(maps.Keys(p.People)), ", ")
}

var errUsedLink = errors.New("this link no longer works. Each link works once and for one week")

// invited returns the link of a token without consuming it, because mail scanners open links before their recipients do.
func (p *people) invited(token string) (link, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l, ok := p.Links[hashToken(token)]
	if !ok || time.Now().After(l.Until) {
		return link{}, errUsedLink
	}
	return l, nil
}

// accept consumes a link, sets the passphrase of its person, and begins a session.
func (p *people) accept(token, passphrase string) (name, cookie string, err error) {
	if n := utf8.RuneCountInString(passphrase); n < minPassphrase || n > maxPassphrase {
		return "", "", errLength
	}
	if _, err := p.invited(token); err != nil { // before scrypt, so that an invalid link costs nothing
		return "", "", err
	}

	salt := make([]byte, 16)
	_, _ = rand.Read(salt)
	p.hashing.Lock()
	key, err := deriveKey(passphrase, salt)
	p.hashing.Unlock()
	if err != nil {
		return "", "", err
	}

	// The link is checked again, because another request may have consumed it while scrypt ran.
	p.mu.Lock()
	defer p.mu.Unlock()
	l, ok := p.Links[hashToken(token)]
	if !ok || time.Now().After(l.Until) {
		return "", "", errUsedLink
	}
	delete(p.Links, hashToken(token))
	maps.DeleteFunc(p.Sessions, func(_ string, s session) bool { return s.Person == l.Person }) // signs out whoever knew the old passphrase
	p.People[l.Person] = person{l.ReadOnly, salt, key}
	cookie, err = p.begin(l.Person)
	return l.Person, cookie, err
}

// deriveKey hashes a passphrase with scrypt, at a cost of about a tenth of a second and 32 MiB for each guess.
func deriveKey(passphrase string, salt []byte) ([]byte, error) {
	// r = 8 and p = 1 are the parameters that package scrypt recommends. The key has 32 bytes.
	return scrypt.Key([]byte(passphrase), salt, 1<<identity.SignInScryptCost, 8, 1, 32)
}

var (
	errWrong   = errors.New("the name or the passphrase is wrong")
	errLength  = fmt.Errorf("please choose a passphrase of %d to %d characters, such as four words", minPassphrase, maxPassphrase)
	errTooMany = errors.New("too many wrong passphrases for this name. Please wait a quarter of an hour")
)

const maxFailures, failureWindow = 10, 15 * time.Minute

// resolve returns the name that somebody means who has typed it with other blanks, or in another letter case.
func (p *people) resolve(typed string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	candidates := append([]string{typed, oneLine(typed)}, slices.Sorted(maps.Keys(p.People))...) // two names may differ only in case
	for _, name := range candidates {
		if _, isKnown := p.People[name]; isKnown && strings.EqualFold(oneLine(name), oneLine(typed)) {
			return name
		}
	}
	return typed
}

// signIn checks a passphrase and begins a session. A name is locked after maxFailures wrong ones within failureWindow.
func (p *people) signIn(name, passphrase string) (cookie string, err error) {
	if len(passphrase) > 4*maxPassphrase { // a character has up to 4 bytes
		return "", errWrong
	}

	p.hashing.Lock()
	defer p.hashing.Unlock()
	p.mu.Lock()
	if time.Since(p.failedSince) > failureWindow {
		p.failed = map[string]int{}
		p.failedSince = time.Now()
	}
	known, ok := p.People[name]
	tooMany := p.failed[name] >= maxFailures
	p.mu.Unlock()
	if tooMany {
		return "", errTooMany
	}

	// An unknown name is hashed too, so that the time of the answer does not show who has an account.
	key, err := deriveKey(passphrase, known.Salt)
	if err != nil {
		return "", err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if subtle.ConstantTimeCompare(key, known.Key) != 1 || !ok {
		// Only known names are counted, so that guessing names cannot grow the map.
		if ok {
			p.failed[name]++
		}
		return "", errWrong
	}
	return p.begin(name)
}

// begin starts a session and returns its cookie. The caller holds the lock.
func (p *people) begin(name string) (cookie string, err error) {
	cookie = token()
	p.Sessions[hashToken(cookie)] = session{name, time.Now().Add(sessionLifetime)}
	return cookie, p.save()
}

// who returns the person whose session a cookie belongs to. ok is false if it has expired or is unknown.
func (p *people) who(cookie string) (name string, readOnly, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, ok := p.Sessions[hashToken(cookie)]
	if !ok || time.Now().After(s.Until) {
		return "", false, false
	}
	return p.named(s.Person)
}

// byName looks up a person whom the hospital's own single sign-on has authenticated.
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
	delete(p.Sessions, hashToken(cookie))
	return p.save()
}

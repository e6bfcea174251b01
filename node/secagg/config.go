package secagg

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"consilium/node"
	"consilium/node/driver"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Config describes a series of sums. All members must use the same, except for Node.
type Config struct {
	// Scheme is "shamir", "masked" or "paillier". The default is "shamir", or "masked" if the roster tolerates Byzantine members, of
	// whom one could read a vector under shamir after lost messages. A series that the home has stored keeps its scheme.
	Scheme string
	// Hybrid makes paillier fast for long vectors: a member encrypts its vector under a fresh ring-LWE key, and only that key under
	// Paillier. Secrecy then rests on both assumptions. Vectors shorter than [protocol.MinHybridLength] stay plain.
	Hybrid bool
	// Length is the number of values in a vector.
	Length int
	// Limit is the largest magnitude of a value in one member's vector. Times the number of members, it must be below 2⁵⁹.
	Limit int64
	// Timeout is how long a member waits for the others' vectors, counted from the moment at which it has dealt its own. The round then
	// goes on without them if enough members remain, and otherwise keeps waiting: only its context limits Sum. A member whose
	// connection has been lost is not waited for. The default is a minute, and the range is from a second to a day.
	Timeout time.Duration
	// Colluders is the number of members that must learn no more than one sum of each round, even if they cheat and control the network
	// while another member is restored from a backup. The default is 1. Among n members it is at most n−3, and rounds then go on without
	// at most (n−Colluders−1)/2. Under paillier it must also be below half of the key's holders.
	// If the roster tolerates Byzantine members, lost messages void this promise under shamir: choose masked or paillier.
	Colluders int
	// Node optionally gives this member a logger, or overrides the settings of its home.
	Node node.Options
}

const (
	tick           = 100 * time.Millisecond
	defaultTimeout = time.Minute
	maxSum         = 1<<59 - 1 // fits every scheme

	// computation is the version of what peers send each other. Raise it when that changes.
	computation = 2
	// computedSince is the first release with that number.
	computedSince = "0.18.0"
)

// withDefaults returns the configuration with its defaults filled in, or says what is wrong with it.
func (c Config) withDefaults() (Config, error) {
	c.Scheme = cmp.Or(c.Scheme, protocol.SchemeShamir)
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)

	switch {
	case c.Scheme != protocol.SchemeShamir && c.Scheme != protocol.SchemeMasked && c.Scheme != protocol.SchemePaillier:
		return c, fmt.Errorf("scheme %q is unknown: choose shamir, masked or paillier", c.Scheme)
	case c.Hybrid && c.Scheme != protocol.SchemePaillier:
		return c, fmt.Errorf("scheme %s has no hybrid encryption: choose paillier, or leave Hybrid out", c.Scheme)
	case c.Length < 1 || c.Limit < 1:
		return c, fmt.Errorf("the Length is %d and the Limit %d: set both to at least 1", c.Length, c.Limit)
	case c.Colluders < 0:
		return c, fmt.Errorf("the number of Colluders is %d: leave it out, or set it to at least 1", c.Colluders)
	case c.Timeout < time.Second || c.Timeout > 24*time.Hour:
		return c, fmt.Errorf("the Timeout is %v: choose from 1s to 24h", c.Timeout)
	}
	return c, nil
}

// defaultScheme returns the scheme of a series whose Config names none.
func (c Config) defaultScheme(h *node.Hospital, name string) string {
	c.Scheme = protocol.SchemeShamir
	if h.Roster.Thresholds().Liars == 0 {
		return c.Scheme
	}

	// Join opens the binding again, and reports its error.
	if b, err := openBinding(h.Home, c.description(name)); err != nil || !b.isSaved {
		return protocol.SchemeMasked
	}
	cmp.Or(c.Node.Logger, slog.Default()).Warn("this series began under shamir, where one member can read a vector after lost " +
		"messages: take a new name at all members, which gets the scheme masked")
	return c.Scheme
}

// description returns the driver's description of the series with that name.
func (c Config) description(name string) driver.Description {
	text := fmt.Sprintf("name=%q scheme=%s length=%d limit=%d timeout=%v", name, c.Scheme, c.Length, c.Limit, c.Timeout)
	thresholds := protocol.Thresholds.WithSafeQuorum
	if c.Colluders > 1 { // the safe quorum holds against one, and such a series keeps its stored hash
		thresholds = func(t protocol.Thresholds) protocol.Thresholds { return t.WithStrictQuorum(c.Colluders) }
		text += fmt.Sprint(" colluders=", c.Colluders)
	}
	if c.Hybrid { // likewise, a series without it keeps its hash
		text += " hybrid=true"
	}

	timeout := uint32(c.Timeout / tick)
	return driver.Description{
		Name:        name,
		Hash:        protocol.Digest("consilium/secagg/1", []byte(text)),
		Computation: computation,
		Text:        []byte(text),
		Differences: func(theirs []byte) string { return fmt.Sprintf("%#q here, %#.300q at the others", text, theirs) },
		Scheme:      c.Scheme,
		Hybrid:      c.Hybrid,
		Thresholds:  thresholds,
		Tick:        tick,
		Deadlines:   protocol.Deadlines{Commit: timeout, Training: timeout, Deal: 100, Attest: 100, View: 20},
	}
}

// step returns the sum of every round.
func (c Config) step() driver.Step { return driver.Step{Name: "sum", Length: c.Length, Limit: c.Limit} }

// checkRoster refuses a configuration that the member's roster cannot run.
func (c Config) checkRoster(h *node.Hospital) error {
	if err := h.MayStudy(); err != nil { // first, because the successor that the home lacks may have the key
		return err
	}

	t := h.Roster.Thresholds()
	if err := t.Validate(); err != nil {
		return err
	}
	if most := maxSum / int64(t.Parties); c.Limit > most {
		return fmt.Errorf("the Limit is %d, and a sum over %d members could overflow: choose at most %d", c.Limit, t.Parties, most)
	}
	if most := c.maxColluders(h.Roster); c.Colluders > most {
		return fmt.Errorf("the number of Colluders is %d: with scheme %s and this roster of %d, choose at most %d", c.Colluders, c.Scheme,
			t.Parties, most)
	}
	if c.Scheme == protocol.SchemeShamir {
		return scheme.CheckCorrection(t)
	}
	return nil
}

// maxColluders returns the largest value of Colluders that a roster can honour.
func (c Config) maxColluders(r *roster.Roster) int {
	t := r.Thresholds()
	most := t.Parties - 3
	if t.Liars > 0 { // such a roster keeps its quorum, in which a lost log counts as a dishonest member
		most = 2*t.Quorum() - t.Parties - 2
	}
	if key, _ := r.PaillierKey(); key != nil && c.Scheme == protocol.SchemePaillier { // paillierKey reports the error
		most = min(most, (key.Holders()-1)/2) // any more can factor the modulus
	}
	return max(most, 1)
}

// paillierKey returns the roster's key with this member's share, or nil for a scheme that needs none.
func (c Config) paillierKey(h *node.Hospital) (*scheme.PaillierKey, error) {
	if c.Scheme != protocol.SchemePaillier {
		return nil, nil
	}

	public, err := h.Roster.PaillierKey()
	switch {
	case err != nil:
		return nil, err
	case public == nil:
		return nil, errors.New("the roster has no Paillier key: pass its length to Found, or run `hospital-node cluster keygen`")
	case h.Roster.HasTestKey():
		return nil, errors.New("the roster's Paillier key is a test key, which protects nothing: run `hospital-node cluster keygen`")
	}

	// In a large federation only the first members hold a share. The others encrypt, and need none.
	share, err := identity.LoadShare(h.Home, public)
	if err != nil {
		return nil, err
	}
	if share == nil && int(h.Self) <= public.Holders() {
		return nil, fmt.Errorf("%s is missing: restore it from a backup", filepath.Join(h.Home, identity.ShareFile))
	}
	return scheme.NewPaillierKey(public, share)
}

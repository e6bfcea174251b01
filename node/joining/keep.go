package joining

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/protocol"
)

const (
	askAgain   = 30 * time.Second // a hospital that did not answer
	lastWord   = 10 * time.Second // for hospitals that do not know yet that a roster is complete
	keepingUp  = time.Second
	talkAtOnce = 8
)

// Members lets hospitals join, makes a Paillier key when all members ask for one, and agrees with the members on the next roster,
// while studies run.
type Members struct {
	*desk
	hospital *node.Hospital
	keys     *keyMaker
	heard    map[protocol.Party]*word // the last message to each hospital
	arrived  newcomers
	complete time.Time // when the next roster was complete
	seen     string    // the stamp of the last look that found nothing to do
}

// newcomers are hospitals that have connected since the last look. One that has restored an older home needs all messages again.
type newcomers struct {
	sync.Mutex
	set protocol.Set
}

func (n *newcomers) add(p protocol.Party) {
	n.Lock()
	defer n.Unlock()
	n.set.Add(p)
}

func (n *newcomers) take() protocol.Set {
	n.Lock()
	defer n.Unlock()
	set := n.set
	n.set = protocol.Set{}
	return set
}

type word struct {
	said [sha256.Size]byte
	at   time.Time
	ok   bool
}

// Open begins to answer guests and members. Call it before the hospital listens. The error is a *node.NotAdmittedError if this
// hospital has consented to another roster, and does not have it.
func Open(h *node.Hospital, o Options) (*Members, error) {
	d, err := newDesk(h.Home, o)
	if err != nil {
		return nil, err
	}
	m := &Members{desk: d, hospital: h, keys: newKeyMaker(d, h), heard: map[protocol.Party]*word{}}
	h.Host.SetStreamHandler(node.JoinProtocol, d.serve)
	h.OnConnect(m.arrived.add)
	return m, m.update(func(s *invitation.State) error {
		if _, err := s.Settle(true); err != nil { // offers a key that this hospital endorsed before it stopped
			return err
		}
		if expected, err := s.Consented(); err != nil {
			return err
		} else if !expected {
			if err := h.MayStudy(); err != nil {
				return err
			}
		}
		return h.Admit(s.Guests())
	})
}

// Run returns true when this home has another roster, and false when the context has ended. It waits until no study runs. The
// error is a *node.NotAdmittedError if the others continue without this hospital.
func (m *Members) Run(ctx context.Context) (changed bool, err error) {
	var making sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer making.Wait()
	defer cancel()
	making.Go(func() { m.keys.run(ctx) })

	for wait(ctx, keepingUp) {
		changed, err = m.look(ctx)
		if err != nil && m.homeIsMissing() { // Hospital.AwaitLoss ends the node with that reason, unless the home returns
			m.seen = ""
			continue
		}
		if changed || err != nil {
			return changed, err
		}
	}
	return false, nil
}

func (m *Members) homeIsMissing() bool {
	_, err := os.Stat(filepath.Join(m.hospital.Home, identity.KeyFile))
	return errors.Is(err, fs.ErrNotExist)
}

// look acts on requests of people here, and on messages of other hospitals.
func (m *Members) look(ctx context.Context) (changed bool, err error) {
	connected := m.hospital.Connected()
	for _, p := range m.arrived.take().Parties() {
		delete(m.heard, p)
		m.seen = ""
	}
	if now := m.stamp(connected); now == m.seen {
		return false, nil
	} else {
		m.seen = now
	}
	say := map[protocol.Party]*invitation.Message{}
	var next *roster.Roster
	waits := false
	err = m.update(func(s *invitation.State) (err error) {
		if next, err = s.Settle(m.hospital.Studying()); err != nil {
			return err
		}
		for _, p := range connected {
			key := m.key(p)
			s.Arrived(key)
			if say[p], err = s.Say(key); err != nil {
				return err
			}
		}
		waits = len(s.Offers) > 0
		line, err := s.Stand()
		m.tell(line)
		return errors.Join(err, m.hospital.Admit(s.Guests()))
	})
	if err != nil {
		return false, err
	}
	told := m.spread(ctx, say)
	if waits || !told {
		m.seen = "" // look again
	}
	if next == nil {
		return false, nil
	}
	if m.complete.IsZero() {
		m.complete = time.Now()
		m.keys.complete.Store(true)
	}
	if m.hospital.Studying() || !told && time.Since(m.complete) < lastWord {
		return false, nil
	}
	return m.adopt(next)
}

// stamp returns a text that changes with File, with this hospital's consent to a successor, and with the connected hospitals.
// Commands and messages of other hospitals change the file.
func (m *Members) stamp(connected []protocol.Party) string {
	consented, _ := roster.Consented(m.home, m.hospital.Roster) // Settle reports the error
	info, err := os.Stat(filepath.Join(m.home, invitation.File))
	if err != nil {
		return fmt.Sprint("none ", consented, connected)
	}
	return fmt.Sprint(info.ModTime().UnixNano(), info.Size(), consented, connected)
}

func (m *Members) key(p protocol.Party) ed25519.PublicKey {
	return m.hospital.Roster.Members[p-1].PublicKey()
}

func (m *Members) adopt(next *roster.Roster) (changed bool, err error) {
	if _, in := next.Find(m.key(m.hospital.Self)); !in {
		why := fmt.Sprintf("%s goes on without this hospital: %s have confirmed that", next.Federation,
			words.And(invitation.Names(next)))
		return false, &node.RemovedError{NotAdmittedError: node.NotAdmittedError{Why: why}}
	}
	if next.JointKey && next.Paillier != m.hospital.Roster.Paillier {
		m.tell(fmt.Sprintf("%s has a new Paillier key. Back up this hospital's share: hospital-node keys backup", next.Federation))
	} else {
		m.tell(fmt.Sprintf("%s is %s now.", next.Federation, words.And(invitation.Names(next))))
	}
	return true, m.update(func(s *invitation.State) error { return s.Adopt(next) })
}

// spread sends each hospital the news that it lacks, and reports whether all have them.
func (m *Members) spread(ctx context.Context, say map[protocol.Party]*invitation.Message) (all bool) {
	var talks sync.WaitGroup
	places := make(chan struct{}, talkAtOnce)
	words := map[protocol.Party]*word{}
	all = true
	for party, message := range say {
		data, err := message.Encode()
		if len(message.Rosters) == 0 || err != nil {
			continue
		}
		last, said := m.heard[party], sha256.Sum256(data)
		if last != nil && last.said == said && (last.ok || time.Since(last.at) < askAgain) {
			all = all && last.ok
			continue
		}
		w := &word{said: said, at: time.Now()}
		words[party] = w
		talks.Go(func() {
			places <- struct{}{}
			defer func() { <-places }()
			err := m.talk(ctx, party, message)
			if w.ok = err == nil; err != nil {
				m.Logger.Debug("tell of a roster", "hospital", m.hospital.Name(party), "error", err)
			}
		})
	}
	talks.Wait()
	for party, w := range words {
		m.heard[party], all = w, all && w.ok
	}
	return all
}

func (m *Members) talk(ctx context.Context, party protocol.Party, message *invitation.Message) error {
	ctx, cancel := context.WithTimeout(ctx, talkTimeout)
	defer cancel()
	stream, err := m.hospital.NewStream(ctx, party, node.JoinProtocol)
	if err != nil {
		return err
	}
	return m.call(stream, message)
}

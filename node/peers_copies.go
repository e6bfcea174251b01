package node

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/health"
	"consilium/node/identity"
	"consilium/node/streams"
	"consilium/protocol"
)

// copyProtocol finds out whether two connections to one member end at two nodes. The hospital that has both connections is the
// witness. It opens a stream on each, and passes what one end writes on to the other: first a random challenge, and then a signature
// of the challenge that the end has read. A node does not sign a challenge of its own, so a single node ends the exchange there.
//
// A valid signature of its challenge thus proves to a node that another process has used its key since it drew that challenge. It
// need not trust the witness, and nothing that was signed before a restart or a restore can deceive it.
const (
	copyProtocol = libp2p.ID("/consilium/copy/1")
	copyDomain   = "consilium/copy/1"
	copyTimeout  = 5 * time.Second
)

type challenge [32]byte

// copyDetector plays both parts of copyProtocol.
type copyDetector struct {
	hospital *Hospital
	found    atomic.Bool // another node runs with this hospital's key

	mu         sync.Mutex
	challenges map[challenge]bool                // of this node's open streams
	compared   map[protocol.Party][]network.Conn // connections that need no further comparison
	comparing  protocol.Set
}

func newCopyDetector(h *Hospital) *copyDetector {
	return &copyDetector{hospital: h, challenges: map[challenge]bool{}, compared: map[protocol.Party][]network.Conn{}}
}

// serve handles a stream of copyProtocol.
func (d *copyDetector) serve(s network.Stream, _ streams.Caller) {
	h := d.hospital
	_ = streams.WithDeadline(h.ctx, s, copyTimeout, func() error {
		isCopied, err := d.answer(s)
		if isCopied && !d.found.Load() {
			h.Logger.Error(errors.Join(health.ErrCopy, health.NoteCopy(h.Home)).Error())
			d.found.Store(true) // last, since it stops the node
		}
		return err
	})
}

// answer is one end's part of the exchange.
func (d *copyDetector) answer(witness io.ReadWriter) (isCopied bool, err error) {
	own, withdraw := d.newChallenge()
	defer withdraw()

	var other challenge
	if err := writeThenRead(witness, own[:], other[:]); err != nil || d.isOwn(other) {
		return false, err
	}

	signature := make([]byte, ed25519.SignatureSize)
	if err := writeThenRead(witness, d.hospital.Sign(copyDomain, other[:]), signature); err != nil {
		return false, err
	}
	return identity.Verify(d.hospital.Public(), copyDomain, own[:], signature), nil
}

func writeThenRead(s io.ReadWriter, message, reply []byte) error {
	if _, err := s.Write(message); err != nil {
		return err
	}
	_, err := io.ReadFull(s, reply)
	return err
}

// newChallenge returns a challenge that this node refuses to sign until withdraw is called.
func (d *copyDetector) newChallenge() (c challenge, withdraw func()) {
	_, _ = rand.Read(c[:]) // it never fails

	d.mu.Lock()
	defer d.mu.Unlock()
	d.challenges[c] = true
	return c, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.challenges, c)
	}
}

func (d *copyDetector) isOwn(c challenge) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.challenges[c]
}

// check compares a member's connections in the background, if it has several. A later call repeats the comparisons that have failed.
func (d *copyDetector) check(party protocol.Party) {
	h := d.hospital
	open := h.Host.Network().ConnsToPeer(h.PeerID(party))

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.comparing.Has(party) {
		return
	}

	// Each new connection is compared with the first of those that have been compared before.
	done := slices.DeleteFunc(d.compared[party], func(c network.Conn) bool { return !slices.Contains(open, c) })
	if len(done) == 0 && len(open) > 0 {
		done = []network.Conn{open[0]}
	}
	d.compared[party] = done
	due := slices.DeleteFunc(open, func(c network.Conn) bool { return slices.Contains(done, c) })
	if len(due) == 0 {
		return
	}

	d.comparing.Add(party)
	h.Go(func() {
		due = slices.DeleteFunc(due, func(c network.Conn) bool { return d.compare(party, done[0], c) != nil })

		d.mu.Lock()
		defer d.mu.Unlock()
		d.compared[party] = append(done, due...)
		d.comparing = d.comparing.Minus(protocol.NewSet(party))
	})
}

// compare is the witness's part of the exchange.
func (d *copyDetector) compare(party protocol.Party, first, second network.Conn) error {
	h := d.hospital
	ctx, cancel := context.WithTimeout(h.ctx, copyTimeout)
	defer cancel()

	var ends [2]network.Stream
	for i, c := range []network.Conn{first, second} {
		s, err := streamOn(ctx, c, copyProtocol)
		if err != nil {
			return err
		}
		defer s.Close()
		defer context.AfterFunc(ctx, func() { _ = s.Reset() })()
		ends[i] = s
	}

	if err := swapMessages(ends, len(challenge{})); err != nil {
		return err
	}
	switch err := swapMessages(ends, ed25519.SignatureSize); {
	case errors.Is(err, io.EOF): // one node has recognised its own challenge
		return nil
	case err != nil:
		return err
	}

	h.Logger.Warn("two nodes run with one member's key, and have been told to stop", "hospital", h.Name(party))
	return nil
}

// swapMessages reads a message from each end, and then writes it to the other.
func swapMessages(ends [2]network.Stream, size int) error {
	var messages [2][]byte
	for i, s := range ends {
		messages[i] = make([]byte, size)
		if _, err := io.ReadFull(s, messages[i]); err != nil {
			return err
		}
	}

	_, errFirst := ends[0].Write(messages[1])
	_, errSecond := ends[1].Write(messages[0])
	return errors.Join(errFirst, errSecond)
}

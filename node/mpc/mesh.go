package mpc

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node"
	"consilium/node/streams"
	"consilium/protocol"
)

// Mesh carries interactive computations over one link to every other member of the roster. While both processes of a link live, its
// messages arrive exactly once and in order, even across broken connections. Each mesh draws a random incarnation number, by which
// its peers detect a restart and fail the runs that involved the previous incarnation.
//
// Confidentiality and authenticity are those of the libp2p connection: TLS 1.3 between the keys of the roster.
type Mesh struct {
	hospital *node.Hospital
	protocol libp2p.ID
	refusals sync.Map // by party: why its streams are refused; cleared by the handshake of a new incarnation

	incarnation uint64
	links       []*link // by party; 0 and self are nil
	ctx         context.Context
	stop        context.CancelFunc
	background  sync.WaitGroup
	unwatch     func() // stops watching connections

	mu               sync.Mutex
	started          bool // the links are open or being opened
	closed           bool
	peerIncarnations []uint64                // by party; 0 before the first handshake
	changed          chan struct{}           // closed and replaced when one of them changes
	runs             map[string]lastRun      // by name
	open             map[runKey]*computation // runs that have started locally or are pending
	waiting          map[string]time.Time    // by name: since when a run has waited for all handshakes
}

// runKey identifies one run of a computation at all parties. It covers everybody's incarnation, so no message from before a restart
// can enter a later run.
type runKey struct {
	name         string
	incarnations [8]byte // digest of all parties' incarnations
	run          uint64  // counts the runs of that name under these incarnations, from 1
}

// lastRun is the latest run of a name that has started locally.
type lastRun struct {
	incarnations [8]byte
	run          uint64
}

// New returns a mesh on a hospital. Its links are opened by the first computation, and it is closed with the hospital at the
// latest. It speaks version 1 of the protocol, that of the key ceremony; a study names its own with ForStudy.
func New(h *node.Hospital) *Mesh { return ForStudy(h, 1) }

// ForStudy is New for a study whose computation has the given version number. The number is part of the protocol ID, so hospitals
// whose releases compute the study differently cannot open links to each other.
func ForStudy(h *node.Hospital, number int) *Mesh { return newMesh(h, number, h.Parties()) }

// newMesh returns a mesh among the first members of the roster, of which this hospital must be one.
func newMesh(h *node.Hospital, number, parties int) *Mesh {
	size := parties + 1
	m := &Mesh{
		hospital:         h,
		protocol:         libp2p.ID(fmt.Sprint(computeProtocol, number)),
		incarnation:      newIncarnation(),
		changed:          make(chan struct{}),
		links:            make([]*link, size),
		peerIncarnations: make([]uint64, size),
		runs:             map[string]lastRun{},
		open:             map[runKey]*computation{},
		waiting:          map[string]time.Time{},
	}

	m.ctx, m.stop = context.WithCancel(h.Life())
	for _, p := range h.Others() {
		if m.has(p) {
			m.links[p] = newLink(m, p)
		}
	}

	m.unwatch = h.OnConnect(func(p protocol.Party) {
		if m.has(p) {
			m.links[p].connected()
		}
	})
	streams.Handle(h.Host, m.protocol, streams.Participants(h, m.admits), m.serve)
	h.Go(func() { <-m.ctx.Done(); _ = m.Close() })
	return m
}

// admits reports whether a member belongs to the mesh, and counts a refusal if it does not.
func (m *Mesh) admits(party protocol.Party) bool {
	if party == m.hospital.Self || !m.has(party) {
		m.refuse(party, "it takes no part in this computation")
		return false
	}
	return true
}

// refuse records why a hospital's streams are refused. The hospital will retry, so only a new reason is counted and logged.
func (m *Mesh) refuse(party protocol.Party, why string) {
	if before, _ := m.refusals.Swap(party, why); before != why {
		m.hospital.Refused(party, why)
	}
}

// newIncarnation returns a random non-zero number. A timestamp would not do, since the clock may go back between two starts.
func newIncarnation() uint64 {
	for {
		var b [8]byte
		rand.Read(b[:]) // never fails
		if v := binary.BigEndian.Uint64(b[:]); v != 0 {
			return v
		}
	}
}

// Parties returns the number of hospitals in the mesh.
func (m *Mesh) Parties() int { return len(m.links) - 1 }

func (m *Mesh) has(p protocol.Party) bool { return int(p) < len(m.links) }

func (m *Mesh) name(party protocol.Party) string { return m.hospital.Name(party) }

// spawn runs f in a goroutine that Close waits for. It does nothing once the mesh is closing.
func (m *Mesh) spawn(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.background.Go(f)
	}
}

// start opens the links, once.
func (m *Mesh) start() {
	m.mu.Lock()
	already := m.started || m.closed
	m.started = true
	m.mu.Unlock()
	if already {
		return
	}

	for _, l := range m.links {
		if l != nil {
			m.spawn(l.maintain)
		}
	}
}

// Abandon stops the mesh without notifying its peers, which simulates a killed process in a testnet. The caller must still Close
// it.
func (m *Mesh) Abandon() { m.stop() }

const drainTimeout = 5 * time.Second // how long Close waits for acknowledgements

// Close fails all runs with ErrMeshClosed, waits briefly until the peers have acknowledged what was sent, and closes the links.
func (m *Mesh) Close() error {
	m.mu.Lock()
	already := m.closed
	m.closed = true
	running := slices.Collect(maps.Values(m.open))
	m.mu.Unlock()
	if already {
		return nil
	}

	for _, c := range running {
		c.fail(ErrMeshClosed)
	}

	deadline, cancel := context.WithTimeout(m.ctx, drainTimeout)
	for _, l := range m.links {
		if l != nil {
			l.drain(deadline)
		}
	}
	cancel()

	m.hospital.Host.RemoveStreamHandler(m.protocol)
	m.unwatch()
	m.stop()
	for _, l := range m.links {
		if l != nil {
			l.close()
		}
	}

	m.background.Wait()
	return nil
}

// ErrMeshClosed is the error of a computation whose mesh was closed.
var ErrMeshClosed = errors.New("the mesh is closed")

// recordIncarnation stores the incarnation that a party has named in a handshake. If it replaces another, the party has restarted:
// the runs with it fail, and its link starts afresh.
func (m *Mesh) recordIncarnation(party protocol.Party, incarnation uint64) {
	m.mu.Lock()
	before := m.peerIncarnations[party]
	var old network.Stream
	if before != incarnation {
		m.peerIncarnations[party] = incarnation
		m.refusals.Delete(party)
		close(m.changed)
		m.changed = make(chan struct{})
		if before != 0 {
			for _, c := range m.open {
				c.peerRestarted(party)
			}
			old = m.links[party].reset()
		}
	}
	m.mu.Unlock()

	if old != nil {
		_ = old.Reset() // after Unlock, because it writes to the network
	}
}

// incarnations returns a digest of all parties' incarnations, and the parties whose incarnation is still unknown. The caller holds
// m.mu.
func (m *Mesh) incarnations() (digest [8]byte, missing []protocol.Party) {
	h := sha256.New()
	for party := range m.peerIncarnations {
		incarnation := m.peerIncarnations[party]
		switch p := protocol.Party(party); {
		case p == 0:
			continue
		case p == m.hospital.Self:
			incarnation = m.incarnation
		case incarnation == 0:
			missing = append(missing, p)
		}
		h.Write(binary.BigEndian.AppendUint64(nil, incarnation))
	}

	copy(digest[:], h.Sum(nil))
	return digest, missing
}

// Wait describes a hospital that a computation is waiting for.
type Wait struct {
	Computation string
	Party       protocol.Party
	Hospital    string
	Connected   bool   // there is a connection to it now
	Refused     string // why its messages are refused, or empty
	Since       time.Time
}

// Waiting lists the hospitals that computations are waiting for. A running computation waits for one hospital at a time, and one
// that is about to start waits for all with which there has been no handshake.
func (m *Mesh) Waiting() []Wait {
	m.mu.Lock()
	defer m.mu.Unlock()

	var list []Wait
	add := func(name string, party protocol.Party, since time.Time) {
		connected := m.hospital.IsConnected(party)
		why, _ := m.refusals.Load(party)
		refused, _ := why.(string)
		list = append(list, Wait{name, party, m.name(party), connected, refused, since})
	}

	_, missing := m.incarnations()
	for name, since := range m.waiting {
		for _, party := range missing {
			add(name, party, since)
		}
	}
	for key, c := range m.open {
		if party, since := c.awaited(); party != 0 {
			add(key.name, party, since)
		}
	}
	return list
}

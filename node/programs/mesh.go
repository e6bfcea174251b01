package programs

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
	"consilium/protocol"
)

// Mesh carries interactive computations. It has one link to every other member of the roster. Messages arrive once and in order
// as long as both processes live, even if the connection breaks. A restarted process is another incarnation, and runs with the
// one before it end.
//
// Secrecy and authenticity are those of the libp2p connection: TLS 1.3 between the keys of the roster.
type Mesh struct {
	hospital *node.Hospital
	protocol libp2p.ID
	refusals sync.Map // by party: why its streams are refused, until it is met

	incarnation uint64
	links       []*link // by party; 0 and self are nil
	life        context.Context
	stop        context.CancelFunc
	background  sync.WaitGroup
	unwatch     func() // stops watching connections

	mu      sync.Mutex
	started bool // the links are open or being opened
	closed  bool
	met     []uint64 // by party: the other's incarnation; 0: not met yet
	changed chan struct{}
	runs    map[string]lastRun      // by name
	open    map[runKey]*computation // runs that have begun here, or only at another hospital
	waiting map[string]time.Time    // names of runs that wait until all parties are met, and since when
}

// runKey names one run of a computation, the same at all parties. The run after a restart has another key.
type runKey struct {
	name         string
	incarnations [8]byte // digest of those of all parties
	run          uint64  // from 1, with these incarnations
}

type lastRun struct {
	incarnations [8]byte
	run          uint64
}

// New offers computations on a hospital. The first computation opens the links. The mesh ends with the hospital, or with Close.
func New(h *node.Hospital) *Mesh { return ForStudy(h, 1) }

// ForStudy makes the mesh of a study. number is that of its computation: hospitals whose version computes the study differently
// have another number, and do not connect.
func ForStudy(h *node.Hospital, number int) *Mesh {
	size := h.Parties() + 1
	m := &Mesh{
		hospital:    h,
		protocol:    libp2p.ID(fmt.Sprint(computeProtocol, number)),
		incarnation: newIncarnation(),
		changed:     make(chan struct{}),
		links:       make([]*link, size),
		met:         make([]uint64, size),
		runs:        map[string]lastRun{},
		open:        map[runKey]*computation{},
		waiting:     map[string]time.Time{},
	}
	m.life, m.stop = context.WithCancel(h.Life())
	for _, p := range h.Others() {
		m.links[p] = newLink(m, p)
	}
	m.unwatch = h.OnConnect(func(p protocol.Party) { m.links[p].connected() })
	h.Host.SetStreamHandler(m.protocol, m.serve)
	h.Go(func() { <-m.life.Done(); _ = m.Close() })
	return m
}

// complain records why the streams of a hospital are refused. It logs only when the reason is new, because the hospital retries.
func (m *Mesh) complain(party protocol.Party, why string) {
	if before, _ := m.refusals.Swap(party, why); before != why {
		m.hospital.Refused(party, why)
	}
}

// newIncarnation draws a random number that is not 0. A clock would not do: it may go back between two starts.
func newIncarnation() uint64 {
	for {
		var b [8]byte
		rand.Read(b[:]) // never fails
		if v := binary.BigEndian.Uint64(b[:]); v != 0 {
			return v
		}
	}
}

// Parties returns how many hospitals compute.
func (m *Mesh) Parties() int { return m.hospital.Parties() }

func (m *Mesh) name(party protocol.Party) string { return m.hospital.Name(party) }

// goes runs f in the background, unless the mesh is being closed.
func (m *Mesh) goes(f func()) {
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
			m.goes(l.keep)
		}
	}
}

// Abandon ends all runs without telling the others, as a killed process does. The caller still has to Close the mesh. A testnet
// uses it.
func (m *Mesh) Abandon() { m.stop() }

const lastWords = 5 * time.Second // time for items that others have not acknowledged yet

// Close waits a moment until the others have what was sent to them. It then ends all runs.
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
	deadline, cancel := context.WithTimeout(m.life, lastWords)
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
			l.cut()
		}
	}
	m.background.Wait()
	return nil
}

// ErrMeshClosed ends the computations of a closed mesh.
var ErrMeshClosed = errors.New("the mesh is closed")

// meet records which incarnation of another process is connected. A new one ends the runs with the incarnation before it.
func (m *Mesh) meet(party protocol.Party, incarnation uint64) {
	m.mu.Lock()
	before, old := m.met[party], network.Stream(nil)
	if before != incarnation {
		m.met[party] = incarnation
		m.refusals.Delete(party)
		close(m.changed)
		m.changed = make(chan struct{})
		if before != 0 {
			for _, c := range m.open {
				c.restarted(party)
			}
			old = m.links[party].forget()
		}
	}
	m.mu.Unlock()
	if old != nil {
		_ = old.Reset() // after Unlock, because it writes to the network
	}
}

// incarnations returns a digest of all parties' incarnations, and the parties that were not met yet. The caller holds m.mu.
func (m *Mesh) incarnations() (digest [8]byte, missing []protocol.Party) {
	h := sha256.New()
	for party := range m.met {
		incarnation := m.met[party]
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

// Wait says which hospital a computation waits for.
type Wait struct {
	Computation string
	Party       protocol.Party
	Hospital    string
	Connected   bool   // there is a connection to it now
	Refused     string // why its messages are refused, or empty
	Since       time.Time
}

// Waiting lists the hospitals that the running computations wait for. Each waits for one or, before its first message, for all
// that were not met yet.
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

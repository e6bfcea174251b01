package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"

	"consilium/internal/base/clock"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/protocol"
)

// Hospital is one member of a federation: its open home directory, its identity, and its libp2p host with the connections to the
// other members. It holds the home's lock until Close. Studies run on it by secure aggregation (package rounds) or by interactive
// multi-party computation (package programs).
type Hospital struct {
	Home    string
	Self    protocol.Party // its number in the roster
	Roster  *roster.Roster
	Signer  *identity.Signer
	Host    host.Host
	Gossip  *pubsub.PubSub // each study has its own topics
	Logger  *slog.Logger
	Traffic Counters // of all studies
	Tasks            // goroutines that Close waits for

	identity    *identity.Identity
	options     Options
	members     *members
	gater       *rosterGater
	lock        *store.Lock
	peers       *peerManager
	bulk        *bulkConns
	relay       *relay.Relay // nil if it does not relay
	relayClient *relayClient // nil if it accepts connections
	holePuncher *holePuncher // nil if the settings forbid it; it runs only beside relayClient
	refusals    refusals
	ctx         context.Context // ends with Close
	cancel      context.CancelFunc
	listen      sync.Once
	listenErr   error
	study       studySlot
	monitor     monitor
	moves       knownMoves
	watchdogs   watchdogs
	warnings    warnings
	audiences   sync.Map // pubsub topic to func(protocol.Party) bool; see RestrictTopic
}

// Options overrides the settings of a home. All fields are optional.
type Options struct {
	// Roster is the federation, signed by the members. The default is roster.toml in the home.
	Roster *roster.Roster
	// Listen lists the multiaddresses to listen on, by default those of config.toml. Tests may use port 0.
	Listen []string
	// Metrics is the address for Prometheus, such as 127.0.0.1:7412. If it is empty, there are no metrics.
	Metrics string
	// Relay makes this node a circuit relay between members that accept no inbound connections. If Listen is nil, config.toml
	// decides.
	Relay bool
	// Logger receives the operator's log, which never contains a patient's value, an update, a share or a key.
	Logger *slog.Logger
	// Dial replaces the roster's addresses of some hospitals, in tests.
	Dial func(protocol.Party) []string
	// Connected is called with the connected hospitals after each change, in the order of the changes. Testnets use it.
	Connected func([]protocol.Party)
	// Dials limits the concurrent dials of hospitals that share a process. If it is nil, this hospital has a limit of its own.
	Dials *Turns
	// NewHost may be nil.
	NewHost HostMaker
}

// NotAdmittedError reports that this hospital cannot take part under its roster.
type NotAdmittedError struct{ Why string }

func (e *NotAdmittedError) Error() string { return "not admitted: " + e.Why }

// RemovedError reports that the other members have agreed on a roster without this hospital. A restart does not help.
type RemovedError struct{ NotAdmittedError }

func (e *RemovedError) Unwrap() error { return &e.NotAdmittedError }

// Open locks a home, loads its identity and roster, and creates the libp2p host, which makes no connections before Listen. The
// error is store.ErrInUse if another process has the home open, a *NotAdmittedError, or a description of what is wrong with the
// home's files.
func Open(home string, o Options) (_ *Hospital, err error) {
	h := &Hospital{
		Home:    home,
		Roster:  o.Roster,
		Logger:  o.Logger,
		options: o,
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			_ = h.Close()
		}
	}()

	if h.Logger == nil {
		h.Logger = slog.New(slog.DiscardHandler)
	}

	if h.lock, err = store.LockHome(home); err != nil {
		if why := NoRoom(home, err); why != "" {
			err = errors.New(why)
		}
		return nil, err
	}

	if err := removeLeftovers(home); err != nil {
		h.Logger.Warn("temporary files of an earlier run could not be removed", "error", err)
	}

	if h.identity, err = identity.Load(home); err != nil {
		return nil, err
	}
	if h.Roster == nil {
		if h.Roster, err = roster.Read(filepath.Join(home, RosterFile)); err != nil {
			return nil, err
		}
	}

	// A caller that says where to listen needs no config.toml, but one that exists must be valid: it may name a proxy.
	settings, err := ReadSettings(home)
	if err != nil && (o.Listen == nil || !errors.Is(err, ErrNoHome)) {
		return nil, err
	}
	if o.Listen == nil {
		h.options.Listen = settings.Listen
		h.options.Relay = settings.Relay
	}

	proxy, err := newWebProxy(settings.Proxy)
	if err != nil {
		return nil, err
	}
	h.holePuncher = newHolePuncher(h, settings, proxy)
	return h, h.initHost(proxy, settings.isTCPOnly())
}

// initHost verifies the roster's signatures, finds this hospital in it, and creates the libp2p host and pubsub.
func (h *Hospital) initHost(proxy *webProxy, tcpOnly bool) error {
	missing, err := h.Roster.Unsigned()
	if err != nil {
		return &NotAdmittedError{err.Error()}
	}
	if len(missing) > 0 {
		return &NotAdmittedError{fmt.Sprintf("the roster is not signed by %s: each runs `hospital-node cluster sign`",
			strings.Join(missing, ", "))}
	}

	self, ok := h.Roster.Find(h.identity.Public())
	if !ok {
		return &NotAdmittedError{fmt.Sprintf("the key %s of this home is not in the roster of %s",
			identity.Fingerprint(h.identity.Public()), h.Roster.Federation)}
	}

	h.Self = self
	h.Signer = identity.NewSigner(h.identity, h.Roster.Keys())
	if h.members, err = newMembers(h.Roster); err != nil {
		return err
	}
	if err := h.loadMoves(); err != nil {
		return err
	}

	h.gater = &rosterGater{
		members:       h.members,
		proxy:         proxy,
		tcpOnly:       tcpOnly,
		addresses:     h.preferredAddresses,
		quicHeadStart: h.quicHeadStart,
	}
	h.refusals.count = make([]int, h.Parties()+1)
	h.peers = newPeerManager(h)
	h.loadVersions()

	key, err := crypto.UnmarshalEd25519PrivateKey(h.identity.Private())
	if err != nil {
		return err
	}

	if h.options.NewHost != nil {
		h.Host, err = h.options.NewHost(key, h.gater)
	} else {
		h.Host, err = newHost(key, h.gater, h.options.Relay, &h.monitor.sent)
	}
	if err != nil {
		return fmt.Errorf("make a libp2p host: %w", err)
	}

	h.bulk = newBulkConns(h)
	h.Gossip, err = newPubSub(h)
	return err
}

// MayStudy returns a *NotAdmittedError if this hospital has consented to a successor of the roster, after which it must not compute
// under the old one.
func (h *Hospital) MayStudy() error {
	successor, err := roster.Consented(h.Home, h.Roster)
	if err != nil || successor != "" {
		return errors.Join(&NotAdmittedError{fmt.Sprintf("this hospital has consented to the successor %s of this roster: install that "+
			"roster in the home", successor)}, err)
	}
	return nil
}

// Listen accepts connections, and keeps this hospital connected to the others until it is closed. Register all stream handlers
// first, because a peer that finds no handler when it connects does not look again. Further calls return the result of the first.
func (h *Hospital) Listen() error {
	h.listen.Do(func() {
		if h.listenErr = h.startListening(); h.listenErr == nil {
			h.startMoves()
			h.peers.start()
			h.Go(h.statusLoop)
		}
	})
	return h.listenErr
}

// startListening starts the relay service, the transport through relays, hole punching, the listeners and the metrics, as far
// as each is configured.
func (h *Hospital) startListening() (err error) {
	if h.options.Relay {
		if h.relay, err = newRelay(h.Host, h.gater); err != nil {
			return fmt.Errorf("relay: %w", err)
		}
	}

	if h.isOutboundOnly() {
		if h.relayClient, err = newRelayClient(h); err != nil {
			return fmt.Errorf("reach others through relays: %w", err)
		}
		if h.holePuncher != nil {
			if err := h.holePuncher.start(); err != nil {
				return fmt.Errorf("start hole punching: %w", err)
			}
		}
	}

	if err := h.gater.listen(h.Host, h.options.Listen); err != nil {
		return err
	}
	if h.options.Metrics != "" {
		h.serveMonitor(h.options.Metrics)
	}
	return nil
}

// StudyDir returns the folder in the home for one study.
func (h *Hospital) StudyDir(study protocol.Hash) string { return StudyDir(h.Home, study) }

// StudyDir returns the folder for one study in a home that need not be open.
func StudyDir(home string, study protocol.Hash) string {
	return filepath.Join(home, "studies", study.String()[:16])
}

// Life returns a context that ends when the hospital is closed.
func (h *Hospital) Life() context.Context { return h.ctx }

// sleep waits for a time, and returns false if the hospital is closed first.
func (h *Hospital) sleep(d time.Duration) bool { return clock.Sleep(h.ctx, d) }

// Parties returns how many hospitals the federation has.
func (h *Hospital) Parties() int { return len(h.Roster.Members) }

// Others returns all hospitals but this one.
func (h *Hospital) Others() []protocol.Party {
	return protocol.AllOf(h.Parties()).Minus(protocol.NewSet(h.Self)).Parties()
}

// Name returns a hospital's name in the roster, for messages. Party 0 is any peer outside the roster.
func (h *Hospital) Name(p protocol.Party) string {
	if p == 0 {
		return "a stranger"
	}
	return h.Roster.Name(p)
}

// Addresses returns the addresses that the hospital listens on.
func (h *Hospital) Addresses() []string { return addresses(h.Host) }

// Close closes the connections, waits for all tasks, and releases the home's lock. Further calls do nothing.
func (h *Hospital) Close() error {
	if !h.Tasks.Close() {
		return nil
	}

	h.cancel()
	var errs []error
	if h.relay != nil {
		errs = append(errs, h.relay.Close())
	}
	if h.bulk != nil {
		h.bulk.close()
	}
	if h.Host != nil {
		errs = append(errs, h.Host.Close())
	}

	h.Wait()
	if h.lock != nil {
		errs = append(errs, h.lock.Unlock())
	}
	return errors.Join(errs...)
}

// Sign signs a message with this hospital's key, under a domain separator: see identity.Identity.Sign.
func (h *Hospital) Sign(domain string, message []byte) []byte {
	return h.identity.Sign(domain, message)
}

// DrawNoise is like AddNoise, and also returns an identifier of the noise: see identity.Identity.DrawNoise.
func (h *Hospital) DrawNoise(study protocol.Hash, state []byte, part protocol.Vector) (name string, err error) {
	return h.identity.DrawNoise(study, state, part)
}

// SampleSeed returns the secret seed of a batch of patients: see identity.Identity.SampleSeed.
func (h *Hospital) SampleSeed(purpose protocol.Hash, state []byte) ([32]byte, error) {
	return h.identity.SampleSeed(purpose, state)
}

// Public returns this hospital's public key, as listed in the roster.
func (h *Hospital) Public() ed25519.PublicKey { return h.identity.Public() }

// CutOff simulates a network partition: it blocks and disconnects the given hospitals, and unblocks all others.
func (h *Hospital) CutOff(others protocol.Set) {
	h.gater.blocked.Store(&others)
	h.peers.wake()
	for _, c := range h.Host.Network().Conns() {
		if h.gater.isIsolated() || h.gater.isBlocked(h.gater.members.parties[c.RemotePeer()]) {
			_ = c.Close()
		}
	}
}

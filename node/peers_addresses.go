package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/words"
	"consilium/node/frame"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/streams"
	"consilium/protocol"
)

// A move is a hospital's signed, numbered announcement of new addresses, which the members gossip to each other. It overrides the
// roster's addresses without changing the roster, so studies are not affected. Package roster stores them.
const (
	moveProtocol = libp2p.ID("/consilium/addresses/1")
	moveTimeout  = 20 * time.Second
	maxMoves     = 1 << 20 // bytes
)

// knownMoves holds the addresses that replace those of the roster.
type knownMoves struct {
	sync.Mutex
	latest   []*roster.Move // by party; nil if the roster's addresses are right
	modified []time.Time    // by party: of its file when that was last read; only reloadMoves uses it
}

// KeepMove signs and saves new addresses for the home's own hospital. Its running node notices the file and announces them.
func KeepMove(home string, r *roster.Roster, addresses []string) error {
	id, err := identity.Load(home)
	if err != nil {
		return err
	}
	p, ok := r.Find(id.Public())
	if !ok {
		return &NotAdmittedError{fmt.Sprintf("the key of %s is not in the roster of %s", home, r.Federation)}
	}

	// The move with the highest number counts. Numbering by the clock keeps that order even if the home has lost its last move.
	number := uint64(time.Now().UnixMilli())
	if last, err := roster.ReadMove(home, r, p); err != nil {
		return err
	} else if last != nil { // the clock may have gone back
		number = max(number, last.Number+1)
	}

	m, err := r.NewMove(id, number, addresses)
	if err != nil {
		return err
	}
	return roster.WriteMove(home, r.Name(p), m)
}

// AddressesIn returns a member's current addresses as a home knows them: those of its latest move, or else those of the roster.
func AddressesIn(home string, r *roster.Roster, p protocol.Party) ([]string, error) {
	return roster.LatestAddresses(home, r, p)
}

// loadMoves reads the moves in the home.
func (h *Hospital) loadMoves() error {
	h.moves.latest = make([]*roster.Move, h.Parties()+1)
	h.moves.modified = make([]time.Time, h.Parties()+1)
	for p := range h.Parties() {
		m, err := roster.ReadMove(h.Home, h.Roster, protocol.Party(p+1))
		if err != nil {
			return err
		}
		h.moves.latest[p+1] = m
	}
	return nil
}

// hasMoved reports whether this hospital has announced an address in place of the roster's.
func (h *Hospital) hasMoved() bool {
	h.moves.Lock()
	defer h.moves.Unlock()
	return h.moves.latest[h.Self] != nil
}

// currentAddresses returns the multiaddresses of a member's latest move, or else those of the roster.
func (h *Hospital) currentAddresses(p protocol.Party) []string {
	h.moves.Lock()
	defer h.moves.Unlock()
	if m := h.moves.latest[p]; m != nil {
		return m.Addresses
	}
	return h.Roster.Members[p-1].Addresses
}

// startMoves registers the handler for moves, and sends the known moves over every new connection.
func (h *Hospital) startMoves() {
	streams.Handle(h.Host, moveProtocol, streams.Members(h), func(s network.Stream, from streams.Caller) {
		h.Go(func() {
			if err := h.receiveMoves(s, from.Party); err != nil {
				h.Logger.Debug("hear where hospitals are", "error", err)
				_ = s.Reset()
				return
			}
			_ = s.Close()
		})
	})
	h.OnConnect(func(p protocol.Party) { h.Go(func() { h.sendMoves(p) }) })
}

// sendMoves sends a hospital all known moves, if there are any.
func (h *Hospital) sendMoves(to protocol.Party) {
	h.moves.Lock()
	known := slices.DeleteFunc(slices.Clone(h.moves.latest), func(m *roster.Move) bool { return m == nil })
	h.moves.Unlock()
	if len(known) == 0 {
		return
	}

	data, err := json.Marshal(known)
	if err != nil {
		return
	}

	ctx, cancel := context.WithTimeout(h.ctx, moveTimeout)
	defer cancel()
	s, err := h.NewStream(ctx, to, moveProtocol)
	if err != nil { // the peer lacks the protocol, or the connection has ended
		h.Logger.Debug("tell where hospitals are", "hospital", h.Name(to), "error", err)
		return
	}

	_ = s.SetDeadline(time.Now().Add(moveTimeout))
	if err := frame.Write(s, data); err != nil {
		_ = s.Reset()
		return
	}
	_ = s.Close()
}

// receiveMoves verifies and applies a member's list of moves, and forwards the known moves if any was new.
func (h *Hospital) receiveMoves(s network.Stream, from protocol.Party) error {
	_ = s.SetDeadline(time.Now().Add(moveTimeout))
	data, err := frame.Read(s, maxMoves)
	if err != nil {
		return err
	}

	var received []*roster.Move
	if err := json.Unmarshal(data, &received); err != nil || len(received) > h.Parties() || slices.Contains(received, nil) {
		h.Refused(from, "its list of announced addresses cannot be decoded")
		return errors.New("its list of announced addresses cannot be decoded")
	}

	changed := false
	for _, m := range received {
		if !slices.ContainsFunc(h.Roster.Members, func(member roster.Member) bool { return member.Key == m.Key }) {
			continue // the sender may have adopted a new roster already
		}
		p, err := h.Roster.CheckMove(m)
		if err != nil {
			h.Refused(from, err.Error())
			return err
		}
		isNew, err := h.applyMove(p, m)
		if err != nil {
			return err
		}
		changed = changed || isNew
	}

	if changed {
		h.broadcastMoves(from)
	}
	return nil
}

// applyMove saves a verified move and follows it, if it is newer than the known one.
func (h *Hospital) applyMove(p protocol.Party, m *roster.Move) (isNew bool, err error) {
	h.moves.Lock()
	defer h.moves.Unlock()
	if !roster.Supersedes(h.Roster, p, m, h.moves.latest[p]) {
		return false, nil
	}
	// A newer move may have been pasted since the last reload. A damaged file is replaced.
	if pasted, err := roster.ReadMove(h.Home, h.Roster, p); err == nil && pasted != nil && pasted.Number > m.Number {
		return false, nil
	}

	if err := roster.WriteMove(h.Home, h.Name(p), m); err != nil {
		return false, err
	}
	h.moves.latest[p] = m
	h.followMove(p, m)
	return true, nil
}

// followMove logs a member's new addresses, and has them dialled without waiting for the backoff.
func (h *Hospital) followMove(p protocol.Party, m *roster.Move) {
	h.Logger.Info(fmt.Sprintf("%s has another address: %s", h.Name(p), strings.Join(m.Addresses, ", ")))
	h.peers.signal(p)
}

// broadcastMoves sends the known moves to all connected hospitals except from.
func (h *Hospital) broadcastMoves(from protocol.Party) {
	for _, p := range h.Connected() {
		if p != from {
			h.Go(func() { h.sendMoves(p) })
		}
	}
}

// reloadMoves picks up the moves that `hospital-node address` has written while the node runs, this hospital's own or a pasted one,
// and passes them on. Existing connections stay open.
func (h *Hospital) reloadMoves() {
	for _, p := range protocol.AllOf(h.Parties()).Parties() {
		m := h.reloadMove(p)
		if m == nil {
			continue
		}

		if p == h.Self {
			h.listenOnNewAddresses()
			h.Logger.Info("this hospital has another address, and tells the others: " + strings.Join(m.Addresses, ", "))
		} else {
			h.followMove(p, m)
		}
		// No member has sent this move, so none is left out: 0 is no party.
		h.broadcastMoves(0)
	}
}

// reloadMove adopts and returns the move in a member's file if it is newer than the known one, and otherwise returns nil.
func (h *Hospital) reloadMove(p protocol.Party) *roster.Move {
	info, err := os.Stat(roster.MoveFile(h.Home, h.Name(p)))
	if err != nil || info.ModTime().Equal(h.moves.modified[p]) {
		return nil
	}
	h.moves.modified[p] = info.ModTime()

	m, err := roster.ReadMove(h.Home, h.Roster, p)
	if err != nil || m == nil {
		return nil
	}

	h.moves.Lock()
	defer h.moves.Unlock()
	if !roster.Supersedes(h.Roster, p, m, h.moves.latest[p]) {
		return nil
	}
	h.moves.latest[p] = m
	return m
}

// listenOnNewAddresses listens on the addresses that were added to config.toml since the node started. Removed ones stay open until
// the next start.
func (h *Hospital) listenOnNewAddresses() {
	settings, err := ReadSettings(h.Home)
	if err != nil {
		h.Logger.Warn("read the new address", "error", err)
		return
	}

	for _, address := range settings.Listen {
		if slices.Contains(h.options.Listen, address) {
			continue
		}
		if err := h.gater.listen(h.Host, []string{address}); err != nil {
			h.Logger.Warn("the others cannot reach this hospital at its new address yet", "error", err)
			continue
		}
		h.options.Listen = append(slices.Clone(h.options.Listen), address)
	}
}

// AddressWarning returns a warning if the addresses in a home's settings differ from those that the other hospitals know, or else
// "".
func AddressWarning(home string, s Settings, r *roster.Roster, self protocol.Party) string {
	known, err := AddressesIn(home, r, self)
	if err != nil {
		return ""
	}

	// The lists are compared as sets. A TCP address stands for the QUIC address of the same port, and vice versa.
	mine := BothKinds(s.Addresses)
	subset := func(a, b []string) bool {
		return !slices.ContainsFunc(a, func(x string) bool { return !slices.Contains(b, x) })
	}
	if subset(mine, BothKinds(known)) && subset(known, mine) {
		return ""
	}

	if len(s.Addresses) == 0 {
		return fmt.Sprintf("the others dial this hospital at %s, and addresses in %s is empty: write them there again, "+
			"or tell the others to stop dialling it with `hospital-node address none --home %s`",
			strings.Join(known, ", "), filepath.Join(home, SettingsFile), words.Shell(home))
	}
	where := cmp.Or(strings.Join(known, ", "), "no address")
	return fmt.Sprintf("%s says that this hospital is reached at %s, and the others know %s: `hospital-node address %s --home %s` "+
		"tells them",
		filepath.Join(home, SettingsFile), strings.Join(s.Addresses, ", "), where, strings.Join(s.Addresses, " "), words.Shell(home))
}

package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify/pb"
	"github.com/multiformats/go-multiaddr"

	"consilium/protocol"
)

// maxIdentifyMessage is libp2p's own limit, in bytes.
const maxIdentifyMessage = 8 << 10

// keepAddressCurrent asks for this hospital's public address again when a punched connection is lost, and with backoff while a member
// stays relayed. The NAT may have got a new address, which nothing else shows: the connection to the observer migrates unnoticed.
func (p *holePuncher) keepAddressCurrent() {
	h := p.hospital
	var wasDirect protocol.Set
	var retry punchBackoff
	retry.postpone() // the first address comes with the observer's connection

	for h.sleep(h.Every(time.Second)) {
		connected := h.Connected()
		direct := protocol.NewSet(slices.DeleteFunc(slices.Clone(connected), func(m protocol.Party) bool { return !h.isDirect(m) })...)
		if wasDirect.Minus(direct).Len() > 0 {
			retry = punchBackoff{}
		}
		wasDirect = direct

		if direct.Len() < len(connected) && retry.isDue() {
			p.observeAgain()
			retry.postpone()
		}
	}
}

// observeAgain asks a random observer, if there is one.
func (p *holePuncher) observeAgain() {
	h := p.hospital
	observers := slices.DeleteFunc(h.Host.Network().Conns(), func(c network.Conn) bool { return !p.canObserve(c) || !isDirectQUIC(c) })
	if len(observers) == 0 {
		return
	}

	c := observers[rand.N(len(observers))]
	address, err := p.askObserver(c)
	if err != nil {
		h.Logger.Debug("ask for the public address", "hospital", h.Name(h.PartyOf(c.RemotePeer())), "error", err)
		return
	}
	p.observe(c, address)
}

// askObserver runs the identify protocol on a second connection beside c, from the same socket. On c itself libp2p would report the
// address of its handshake.
func (p *holePuncher) askObserver(c network.Conn) (multiaddr.Multiaddr, error) {
	h := p.hospital
	trial := h.dialTrial(h.PartyOf(c.RemotePeer()), c.RemoteMultiaddr())
	if trial == nil {
		return nil, errors.New("no second connection")
	}
	defer trial.Close()

	ctx, cancel := context.WithTimeout(h.ctx, trialTimeout)
	defer cancel()
	s, err := openerOutsideSwarm(trial)(ctx, identify.ID)
	if err != nil {
		return nil, err
	}
	defer s.Reset()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()

	var answer pb.Identify
	reader := util.NewDelimitedReader(s, maxIdentifyMessage)
	defer reader.Close()
	if err := reader.ReadMsg(&answer); err != nil {
		return nil, err
	}
	return multiaddr.NewMultiaddrBytes(answer.GetObservedAddr())
}

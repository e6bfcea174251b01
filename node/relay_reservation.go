package node

import (
	"context"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
)

const (
	reserveTimeout  = 20 * time.Second
	maxReserveReply = 64 << 10 // bytes
	// renewAfter is measured on this hospital's clock and reservationTTL on the relay's, so clock offsets do not matter.
	renewAfter = reservationTTL / 2
)

// reserve requests a reservation from a connected relay. It replaces libp2p's client.Reserve, which compares the expiry time with
// the local clock and so rejects a relay whose clock is an hour behind.
func reserve(ctx context.Context, h host.Host, relay peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, reserveTimeout)
	defer cancel()

	s, err := h.NewStream(ctx, relay, proto.ProtoIDv2Hop)
	if err != nil {
		return err
	}
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(reserveTimeout))

	reader := util.NewDelimitedReader(s, maxReserveReply)
	defer reader.Close()
	m := &pb.HopMessage{Type: pb.HopMessage_RESERVE.Enum()}
	if err = util.NewDelimitedWriter(s).WriteMsg(m); err == nil {
		m.Reset()
		err = reader.ReadMsg(m)
	}
	if err != nil {
		_ = s.Reset()
		return fmt.Errorf("ask a relay: %w", err)
	}

	if m.GetType() != pb.HopMessage_STATUS || m.GetStatus() != pb.Status_OK {
		return fmt.Errorf("the relay answers %s", m.GetStatus())
	}
	return nil
}

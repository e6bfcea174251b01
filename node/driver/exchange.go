package driver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/protocol"
)

// An exchange is the anti-entropy of a round: two hospitals tell each other which messages they hold, and each sends what the other
// lacks. Pubsub never retransmits, so this is how a restarted hospital or a healed partition catches up.
const (
	exchangeProtocol = "/consilium/exchange/" // followed by the version number of the computation
	exchangeTimeout  = 20 * time.Second
	maxExchange      = 64 << 20 // bytes of messages in one direction
	maxUnsigned      = 16       // messages with invalid signatures, after which an answer is abandoned
	exchangeTurn     = time.Second
)

// exchangeProtocol returns the protocol ID, which only hospitals that compute the study in the same way share.
func (n *Node) exchangeProtocol() libp2p.ID {
	return libp2p.ID(fmt.Sprint(exchangeProtocol, n.study.Computation))
}

// exchangeWith initiates an exchange with one hospital. Failures are normal, and a later exchange repairs them.
func (n *Node) exchangeWith(ctx context.Context, party protocol.Party) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	s, err := n.hospital.NewStream(ctx, party, n.exchangeProtocol())
	if err != nil {
		return
	}
	defer s.Close()

	if err := n.exchange(ctx, s, party, true); err != nil {
		_ = s.Reset()
		if ctx.Err() == nil {
			n.hospital.Logger.Debug("exchange", "hospital", n.hospital.Roster.Name(party), "error", err)
		}
		return
	}
	n.answered[party].Add(1)
}

// serveExchange handles an exchange that another hospital has initiated.
func (n *Node) serveExchange(s network.Stream, from streams.Caller) {
	defer s.Close()
	ctx, cancel := context.WithTimeout(n.life, exchangeTimeout)
	defer cancel()

	n.hospital.Greet(from.Party) // the peer may be asking because pubsub does not reach it
	if err := n.exchange(ctx, s, from.Party, false); err != nil {
		_ = s.Reset()
	}
}

// exchange runs either side of the protocol. Both send their queries; then the responder sends its answer, and then the caller.
func (n *Node) exchange(ctx context.Context, s network.Stream, party protocol.Party, caller bool) error {
	if !n.admits(party) { // also for the caller, which sends as much as it gets
		return errors.New("the peer has not approved the study")
	}
	_ = s.SetDeadline(time.Now().Add(exchangeTimeout))
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })() // the end of the study must not wait for the deadline

	mine, err := n.currentQuery(ctx)
	if err != nil {
		return err
	}
	theirs, err := n.exchangeQueries(ctx, s, party, mine)
	if err != nil {
		return err
	}

	c := exchangeReport{party: party, mine: mine.Round, theirs: theirs.Round, sittingOut: hasSitOutMark(mine)}
	sendOrDone(ctx, n.exchangeReports, c)

	if !caller {
		if err := n.sendMissing(ctx, s, party, theirs); err != nil {
			return err
		}
	}
	if err := n.receiveMissing(ctx, s, party); err != nil {
		return err
	}
	c.complete = true
	sendOrDone(ctx, n.exchangeReports, c)
	if caller {
		return n.sendMissing(ctx, s, party, theirs)
	}
	return nil
}

// exchangeQueries sends the study's hash and a query, and reads the peer's. It fails if the peer runs another study.
func (n *Node) exchangeQueries(ctx context.Context, s io.ReadWriter, party protocol.Party, mine protocol.Query) (theirs protocol.Query,
	err error) {
	study := n.study.Hash
	if err := n.hospital.Traffic.WriteFrame(s, append(study[:], mine.Encode()...)); err != nil {
		return theirs, err
	}

	data, err := frame.Read(s, len(study)+protocol.MaxQuery(n.hospital.Parties()))
	if err != nil {
		return theirs, err
	}
	other := protocol.Hash{}
	// copy takes the study's hash off the front of the frame, and the query is the rest.
	if theirs, err = protocol.DecodeQuery(data[min(len(data), copy(other[:], data)):]); err != nil {
		n.hospital.Refused(party, "a query that cannot be decoded")
		return theirs, err
	}

	if other != study {
		n.reportOtherStudy(ctx, party, other)
		return theirs, errors.New("it is in another study")
	}
	return theirs, nil
}

// sendMissing sends the messages that the peer's query lacks, and an empty frame to end the list.
func (n *Node) sendMissing(ctx context.Context, w io.Writer, party protocol.Party, q protocol.Query) error {
	reply := make(chan []protocol.Message, 1)
	if !sendOrDone(ctx, n.requests, request{party, q, reply}) {
		return ctx.Err()
	}
	for _, m := range <-reply {
		if err := n.hospital.Traffic.WriteFrame(w, m.Encode()); err != nil {
			return err
		}
	}
	return n.hospital.Traffic.WriteFrame(w, nil)
}

// receiveMissing passes the messages of the peer's answer to the driver, up to the empty frame.
func (n *Node) receiveMissing(ctx context.Context, r io.Reader, party protocol.Party) error {
	before := n.unsigned[party].Load()
	for total := 0; ; {
		data, err := frame.Read(r, protocol.MaxMessage)
		if err != nil {
			return err
		}
		if len(data) == 0 {
			return nil
		}
		if total += len(data); total > maxExchange {
			n.hospital.Refused(party, "an endless answer")
			return fmt.Errorf("the peer's answer has more than %d bytes", maxExchange)
		}
		if n.unsigned[party].Load()-before > maxUnsigned {
			return errors.New("the peer's answer has too many messages without a valid signature")
		}

		m, err := protocol.DecodeMessage(data)
		if err != nil {
			n.hospital.Refused(party, "an answer that cannot be decoded")
			return err
		}
		sendOrDone(ctx, n.messages, delivery{party, m})
	}
}

// exchangeReport informs the driver of an exchange: once when the queries have crossed, and again, with complete set, when the
// peer's messages have been delivered.
type exchangeReport struct {
	party      protocol.Party
	mine       uint64 // this hospital's round
	theirs     uint64 // the peer's round
	sittingOut bool   // this hospital's query said so
	complete   bool
	study      protocol.Hash // the peer's study, if it is a different one
	differs    string        // how that study differs
}

// handleExchangeReport updates what the driver knows about the peer.
func (n *Node) handleExchangeReport(ctx context.Context, c exchangeReport) error {
	if n.cfg.Compared != nil {
		n.cfg.Compared(c.party, c.differs)
	}

	switch {
	case c.differs == "" && c.complete: // the same study, and the peer's messages have arrived
		return n.countAnswer(ctx, c)
	case c.differs == "": // the same study, and only the queries have crossed
		n.recordPeerRound(c.party, c.theirs)
	case !n.finished && n.differing[c.party] != c.study: // another study, which has not been counted for this peer yet
		return n.countDifference(c.party, c.study, c.differs)
	}
	return nil
}

// request asks the driver for the messages that another hospital lacks.
type request struct {
	party protocol.Party
	query protocol.Query
	reply chan<- []protocol.Message
}

// missingAt returns the messages that a peer lacks. They include those addressed to hospitals that this one cannot reach, which the
// peer may be able to forward.
func (n *Node) missingAt(r request) []protocol.Message {
	n.reached[r.party] = max(n.reached[r.party], r.query.Round)
	apart := n.hospital.Apart()
	apart.Add(r.party)
	messages, err := n.session.Answer(r.query, apart)
	if err != nil {
		n.hospital.Refused(r.party, err.Error())
	}
	return messages
}

// currentQuery asks the driver for this hospital's query. It doubles as the watchdog's probe.
func (n *Node) currentQuery(ctx context.Context) (protocol.Query, error) {
	reply := make(chan protocol.Query, 1)
	if !sendOrDone(ctx, n.queries, reply) {
		return protocol.Query{}, ctx.Err()
	}
	return <-reply, nil
}

// startExchange starts an exchange with a hospital in the background, unless one is running or queued, or the hospital is outside
// the audience.
func (n *Node) startExchange(ctx context.Context, party protocol.Party) {
	if n.admits(party) && n.exchanging[party].CompareAndSwap(false, true) {
		n.tasks.Go(func() {
			defer n.exchanging[party].Store(false)
			if release, ok := n.exchanges.Take(ctx); ok {
				n.exchangeWith(ctx, party)
				release()
			}
		})
	}
}

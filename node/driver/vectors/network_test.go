package vectors

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"testing"

	"consilium/protocol"
)

// network delivers the messages of one round in the order in which they were sent. Time passes only while none is under way.
type network struct {
	t       *testing.T
	players []*player
	absent  protocol.Set
	pending []delivery
	sent    []protocol.Message
	served  map[protocol.Ref]protocol.Source
}

type player struct {
	*hospital
	lastPhase protocol.Phase
	round     *protocol.Round
	scheme    *watchedScheme
	outcome   *protocol.Outcome
}

type delivery struct {
	to    *player
	event protocol.Event
}

func (n *network) add(h *hospital, s protocol.Scheme, cfg protocol.Config) {
	p := &player{hospital: h, scheme: &watchedScheme{Scheme: s, t: n.t, self: h.Number}}
	cfg.Random = bytes.NewReader(h.Random) // a round that draws more than the specification says fails

	var err error
	p.lastPhase, err = protocol.ParsePhase(h.LastPhase)
	check(n.t, err)
	p.round, err = protocol.NewRound(cfg, p.scheme)
	check(n.t, err)

	n.players = append(n.players, p)
	n.absent = n.absent.Minus(protocol.NewSet(h.Number))
}

// run returns the outcome, which all hospitals that do not drop out must share.
func (n *network) run(length uint64) *protocol.Outcome {
	for _, p := range n.players {
		n.pending = append(n.pending, delivery{p, protocol.Trained{Update: p.update(length)}})
	}

	const maxTicks = 200
	for range maxTicks {
		for ; len(n.pending) > 0; n.pending = n.pending[1:] {
			n.deliver(n.pending[0])
		}
		for _, p := range n.players {
			n.pending = append(n.pending, delivery{p, protocol.Ticked{Absent: n.absent}})
		}
	}

	var outcome *protocol.Outcome
	for _, p := range n.players {
		if p.lastPhase < protocol.Combine {
			continue
		}
		if p.outcome == nil || p.outcome.Sum == nil {
			n.t.Fatalf("hospital %d has no sum after %d ticks: %+v", p.Number, maxTicks, p.outcome)
		}
		if outcome = cmp.Or(outcome, p.outcome); !slices.Equal(outcome.Sum, p.outcome.Sum) {
			n.t.Fatalf("hospital %d has another sum than the others", p.Number)
		}
	}
	return outcome
}

func (n *network) deliver(d delivery) {
	p := d.to
	if n.absent.Has(p.Number) || p.outcome != nil {
		return
	}

	effects, err := p.round.Step(d.event)
	check(n.t, err)
	p.outcome = effects.Outcome

	for _, part := range effects.Serve {
		n.served[part.Ref] = readAll(n.t, part.Source)
	}
	for _, want := range effects.Want {
		n.pending = append(n.pending, delivery{p, protocol.Fetched{Ref: want.Ref, Source: n.served[want.Ref]}})
	}

	for _, m := range effects.Send {
		if m.Slot.Phase >= p.lastPhase && p.lastPhase < protocol.Combine {
			n.absent.Add(p.Number)
		}
		if m.Slot.Phase <= p.lastPhase {
			n.send(m)
		}
	}
}

// send passes a message through its encoding, so that the recipients verify it as they would from the wire.
func (n *network) send(m protocol.Message) {
	decoded, err := protocol.DecodeMessage(m.Encode())
	check(n.t, err)

	n.sent = append(n.sent, m)
	for _, p := range n.players {
		if p.Number != m.From && (m.For() == 0 || m.For() == p.Number) {
			n.pending = append(n.pending, delivery{p, protocol.Received{Message: decoded}})
		}
	}
}

// kind is a message of the specification, which leaves out those of the agreement.
type kind struct {
	name  string
	phase protocol.Phase
	step  uint8
}

var kinds = []kind{
	{"DESCRIBE", protocol.Describe, 0},
	{"COMMIT", protocol.Commit, 0},
	{"LIST", protocol.Commit, 1},
	{"DEAL", protocol.Deal, 0},
	{"BOX", protocol.Deal, 1},
	{"MASKED", protocol.Mask, 3},
	{"OPEN", protocol.Open, 0},
	{"RESULT", protocol.Combine, 0},
}

// messages returns the messages that were sent, by kind, sender and recipient. It omits the boxes that were broadcast again after a
// complaint.
func (n *network) messages(rec *recording) (list []message) {
	slices.SortStableFunc(n.sent, func(a, b protocol.Message) int { return cmp.Compare(a.Slot.Subject, b.Slot.Subject) })

	for _, k := range kinds {
		for _, p := range n.players {
			for _, m := range n.sent {
				if m.From == p.Number && m.Slot.Phase == k.phase && m.Slot.Step == k.step && m.Slot.View == 0 {
					list = append(list, n.describe(k, p, m, rec))
				}
			}
		}
	}
	return list
}

func (n *network) describe(k kind, from *player, m protocol.Message, rec *recording) message {
	described := message{
		Kind:      k.name,
		From:      m.From,
		To:        m.Slot.Subject,
		Payload:   summarise(m.Payload),
		Signature: m.Signature,
		Encoded:   sha256.Sum256(m.Encode()),
	}

	switch k.name {
	case "BOX":
		described.BoxKey = rec.boxKeys[pair{m.From, m.Slot.Subject}]
	case "MASKED":
		described.Part = from.scheme.masked
	case "OPEN":
		described.Public = from.scheme.openingPublic
		described.Part = from.scheme.opening
	}
	return described
}

// watchedScheme notes what a scheme hands to its round. These intermediate values show another implementation where it departs.
type watchedScheme struct {
	protocol.Scheme
	t    *testing.T
	self protocol.Party

	deal          *deal
	maskers       []protocol.Party
	masked        *summary
	opening       *summary
	openingPublic []byte
}

func (s *watchedScheme) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.Scheme.Deal(update, seed)
	check(s.t, err)

	s.deal = &deal{From: s.self, Public: body.Public}
	for _, shape := range s.Shape(s.self) {
		if part := s.summarise(body.Parts[shape.For]); shape.For == 0 {
			s.deal.Part = part
		} else {
			s.deal.Private = append(s.deal.Private, *part)
		}
	}
	return body, nil
}

func (s *watchedScheme) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.Scheme.Mask(joined, update, seed)
	check(s.t, err)

	s.masked = s.summarise(body.Parts[0])
	for _, post := range joined.Joined {
		s.maskers = append(s.maskers, post.From)
	}
	return body, nil
}

func (s *watchedScheme) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.Scheme.Open(set, seed)
	check(s.t, err)

	s.opening = s.summarise(body.Parts[0])
	s.openingPublic = body.Public
	return body, nil
}

func (s *watchedScheme) summarise(part protocol.Source) *summary {
	return new(summarise(readAll(s.t, part)...))
}

func readAll(t *testing.T, part protocol.Source) protocol.Chunks {
	chunks, err := protocol.ReadAll(part)
	check(t, err)
	return chunks
}

func summariseSum(sum protocol.Vector) summary {
	var words []byte
	for _, v := range sum {
		words = binary.BigEndian.AppendUint64(words, uint64(v))
	}
	return summarise(words)
}

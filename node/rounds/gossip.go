package rounds

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"

	"consilium/node/study"
	"consilium/protocol"
)

const (
	postQueue     = 1024
	lookEvery     = time.Second
	watchEvery    = 5 * time.Second
	silentTooLong = 15 * time.Second
	answersEnough = 5 // comparisons, each of which has the other hospital open a stream for gossip
	passers       = 3 // hospitals that pass on a post between two others; exchange replaces what all of them lose
)

// gossip carries posts to everybody, and those for one hospital to that one. Each hospital
// sends its own to all that it is connected to, and nobody forwards what everybody has. Where
// two are not connected with each other, whoever is connected with both passes on between
// them: see detour.
type gossip struct {
	node    *Node
	topic   *pubsub.Topic // posts, straight from their authors
	sub     *pubsub.Subscription
	private []*pubsub.Topic      // by party: posts for that one, who alone subscribes to it
	own     *pubsub.Subscription // to this hospital's
	detours []detour             // by party
	heard   atomic.Pointer[heard]
}

// heard records who hears whom, as of the last look.
type heard struct {
	here protocol.Set   // this hospital, and those that hear it
	deaf []protocol.Set // by party: those that cannot connect with it
}

// detour carries the posts of one hospital to those that are not connected with it. They
// subscribe to it, and so the others know who they are.
type detour struct {
	topic *pubsub.Topic
	leave context.CancelFunc // nil while this hospital needs no detour
}

// topicName is one for a study, what is computed in it, and the members of its federation. Below it are those for what is of,
// or for, one of them.
func topicName(n *Node) string {
	r, what := n.hospital.Roster.Settled(), n.cfg.Study.Hash().Short()
	if number := n.cfg.Study.Computation(); number != study.FirstComputation {
		what += fmt.Sprintf(".%d", number)
	}
	return fmt.Sprintf("/consilium/%s/%d/%s/%s", r.Federation, r.Epoch, r.Hash().Short(), what)
}

// joinGossip begins what leave ends, also after an error.
func joinGossip(n *Node) (g *gossip, err error) {
	parties, name := n.hospital.Parties(), topicName(n)
	g = &gossip{node: n, private: make([]*pubsub.Topic, parties+1), detours: make([]detour, parties+1)}
	g.heard.Store(&heard{deaf: make([]protocol.Set, parties+1)})
	join := func(below string, detour protocol.Party) (topic *pubsub.Topic) {
		if err == nil {
			err = n.hospital.Gossip.RegisterTopicValidator(name+below, g.validator(detour), pubsub.WithValidatorInline(true))
		}
		if err == nil {
			topic, err = n.hospital.Gossip.Join(name + below)
		}
		return topic
	}
	g.topic = join("", 0)
	for party := 1; party <= parties; party++ {
		g.private[party] = join(fmt.Sprintf("/for/%d", party), 0)
		g.detours[party].topic = join(fmt.Sprintf("/of/%d", party), protocol.Party(party))
	}
	if err != nil {
		return g, fmt.Errorf("join gossip: %w", err)
	}
	if g.sub, err = g.topic.Subscribe(pubsub.WithBufferSize(postQueue)); err == nil {
		g.own, err = g.private[n.hospital.Self].Subscribe(pubsub.WithBufferSize(postQueue))
	}
	if err != nil {
		return g, fmt.Errorf("subscribe to gossip: %w", err)
	}
	return g, nil
}

// leave ends what joinGossip began. The subscriptions to detours have ended before.
func (g *gossip) leave() error {
	topics := append([]*pubsub.Topic{g.topic}, g.private...)
	for _, d := range g.detours {
		topics = append(topics, d.topic)
	}
	for _, sub := range []*pubsub.Subscription{g.sub, g.own} {
		if sub != nil {
			sub.Cancel()
		}
	}
	var errs []error
	for _, topic := range topics {
		if topic != nil {
			errs = append(errs, topic.Close(), g.node.hospital.Gossip.UnregisterTopicValidator(topic.String()))
		}
	}
	return errors.Join(errs...)
}

// validator is cheap: it lets through what a member of the roster brings of its own, or on
// a detour of the hospital that the detour is for. Signatures are verified by the round.
func (g *gossip) validator(detour protocol.Party) pubsub.ValidatorEx {
	return func(_ context.Context, from peer.ID, m *pubsub.Message) pubsub.ValidationResult {
		by := g.node.hospital.PartyOf(from)
		author := by
		if detour > 0 {
			author = detour
		}
		decoded, err := protocol.DecodeMessage(m.GetData())
		if err != nil || by == 0 || decoded.From != author {
			g.node.hospital.Refused(by, "gossip that is no message of its author")
			return pubsub.ValidationReject
		}
		m.ValidatorData = decoded
		return pubsub.ValidationAccept
	}
}

// receive hands what is gossiped to the driver, and passes on what others cannot hear.
func (g *gossip) receive(ctx context.Context, sub *pubsub.Subscription) {
	for {
		m, err := sub.Next(ctx)
		if err != nil {
			return
		}
		decoded, ok := m.ValidatorData.(protocol.Message)
		if !ok || m.Local {
			continue
		}
		hand(ctx, g.node.messages, delivery{decoded.From, decoded})
		if sub == g.sub && g.heard.Load().passesOn(g.node.hospital.Self, decoded.From) {
			if err := g.detours[decoded.From].topic.Publish(ctx, m.GetData()); err != nil && ctx.Err() == nil {
				g.node.hospital.Logger.Debug("pass on", "slot", decoded.Slot, "error", err)
			}
		}
	}
}

// passesOn reports whether a hospital is among the first that can pass on an author's posts to one that cannot hear it. They are
// counted from the author, so that the work is shared.
func (h *heard) passesOn(self, author protocol.Party) bool {
	parties := protocol.Party(len(h.deaf) - 1)
	for _, to := range h.deaf[author].Parties() {
		able, before := h.here.Minus(h.deaf[author]).Minus(h.deaf[to]).Minus(protocol.NewSet(author, to)), 0
		for p := author%parties + 1; p != self; p = p%parties + 1 {
			if able.Has(p) {
				before++
			}
		}
		if before < passers {
			return true
		}
	}
	return false
}

// lookAround notes now and then who hears whom, until ctx ends. It hears by way of others whoever cannot be reached, and compares
// with those that are connected and do not hear this hospital yet.
func (g *gossip) lookAround(ctx context.Context) {
	tick := time.NewTicker(g.node.hospital.Every(lookEvery))
	defer tick.Stop()
	for ctx.Err() == nil {
		now, apart := &heard{here: g.subscribed(), deaf: make([]protocol.Set, len(g.detours))}, g.node.hospital.Apart()
		now.here.Add(g.node.hospital.Self)
		for _, party := range g.node.hospital.Others() {
			d := &g.detours[party]
			now.deaf[party] = g.parties(d.topic)
			switch needed := apart.Has(party); {
			case !needed && d.leave != nil:
				d.leave()
				d.leave = nil
			case needed && d.leave == nil:
				g.takeDetour(ctx, d)
			}
		}
		g.heard.Store(now)
		for _, party := range g.deaf() {
			g.node.compare(ctx, party)
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

func (g *gossip) takeDetour(ctx context.Context, d *detour) {
	sub, err := d.topic.Subscribe(pubsub.WithBufferSize(postQueue))
	if err != nil {
		return // gossip ends
	}
	ctx, d.leave = context.WithCancel(ctx)
	g.node.tasks.Go(func() {
		defer sub.Cancel()
		for {
			m, err := sub.Next(ctx)
			if err != nil {
				return
			}
			if decoded, ok := m.ValidatorData.(protocol.Message); ok && !m.Local {
				hand(ctx, g.node.messages, delivery{g.node.hospital.PartyOf(m.ReceivedFrom), decoded})
			}
		}
	})
}

// publish sends a post to whom it is for: everybody, also where it is for one hospital that
// cannot connect with this one. An exchange brings what is lost on the way, and what was posted before two connected.
func (g *gossip) publish(ctx context.Context, m protocol.Message) {
	all := [][]byte{m.Outlined(g.node.hospital.Roster.Thresholds()).Encode()}
	if g.node.cfg.Hooks.Outgoing != nil {
		all = g.node.cfg.Hooks.Outgoing(m.Encode())
	}
	topic := g.topic
	if to := m.For(); to > 0 && !g.node.hospital.Apart().Has(to) {
		topic = g.private[to]
	}
	for _, data := range all {
		if err := topic.Publish(ctx, data); err != nil && ctx.Err() == nil {
			g.node.hospital.Logger.Debug("publish", "slot", m.Slot, "error", err)
		}
	}
}

// deaf are the hospitals that are connected and that gossip does not reach. For
// a hospital that comes back that may last seconds: the library waits before it
// opens a stream to a peer whose last one died.
func (g *gossip) deaf() []protocol.Party {
	var list []protocol.Party
	subscribed := g.subscribed()
	for _, party := range g.node.connected() {
		if !subscribed.Has(party) {
			list = append(list, party)
		}
	}
	return list
}

func (g *gossip) subscribed() protocol.Set { return g.parties(g.topic) }

// parties are the connected hospitals that subscribe to a topic.
func (g *gossip) parties(topic *pubsub.Topic) protocol.Set {
	var set protocol.Set
	for _, id := range topic.ListPeers() {
		set.Add(g.node.hospital.PartyOf(id))
	}
	return set
}

// watch cures one-way silence: when a gossip stream is reset while its connection lives, the other side forgets our subscription
// for ever, and publishing to us continues without an error. Whoever is missing from the topic for long, and has answered
// comparisons meanwhile, is disconnected and reconnects. One that answers nothing has too much to do, and would have more.
func (g *gossip) watch(ctx context.Context) {
	type silence struct {
		since    time.Time
		answered int32
	}
	missing := map[protocol.Party]silence{}
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		deaf := protocol.NewSet(g.deaf()...)
		for party := range missing {
			if !deaf.Has(party) {
				delete(missing, party)
			}
		}
		for _, party := range deaf.Parties() {
			answered := g.node.answered[party].Load()
			silent, known := missing[party]
			if !known {
				missing[party] = silence{time.Now(), answered}
			}
			if !known || time.Since(silent.since) < silentTooLong || answered-silent.answered < answersEnough {
				continue
			}
			delete(missing, party)
			g.node.hospital.Traffic.Reconnects.Add(1)
			g.node.hospital.Logger.Warn("connected but silent: reconnecting", "hospital", g.node.hospital.Name(party))
			_ = g.node.hospital.Host.Network().ClosePeer(g.node.hospital.PeerID(party))
		}
	}
}

package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"

	"consilium/internal/base/clock"
	"consilium/protocol"
)

const (
	postQueue        = 1024
	topologyInterval = time.Second
	watchInterval    = 5 * time.Second
	maxSilence       = 15 * time.Second
	minExchanges     = 5 // completed exchanges, each of which makes the peer reopen its pubsub stream
	forwarders       = 3 // of a post between two unconnected hospitals; an exchange repairs what all of them lose
)

// gossip is a study's use of pubsub. There is a broadcast topic, and a topic for each recipient of private posts. Every hospital
// sends its own posts directly to its peers, and nobody forwards them, except between two hospitals that cannot connect: see
// detour.
type gossip struct {
	node     *Node
	topic    *pubsub.Topic // broadcasts, directly from their authors
	sub      *pubsub.Subscription
	private  []*pubsub.Topic      // by party: the posts for that hospital, its only subscriber
	own      *pubsub.Subscription // to this hospital's private topic
	detours  []detour             // by party
	topology atomic.Pointer[topology]

	// detourReaders are not among the node's tasks, which drop what is added after Close. A reader must always run, because it cancels
	// its subscription, and a topic with a subscription can be neither closed nor joined again.
	detourReaders sync.WaitGroup
}

// topology is a snapshot of who is connected to whom, derived from the subscriptions.
type topology struct {
	subscribers protocol.Set   // this hospital and its peers on the broadcast topic
	cutOffFrom  []protocol.Set // by party: the hospitals that cannot connect to it
}

// detour is the topic on which one author's posts are forwarded. Hospitals subscribe to it only while they cannot connect to that
// author, so its subscribers tell the others for whom to forward.
type detour struct {
	topic *pubsub.Topic
	leave context.CancelFunc // nil while this hospital needs no detour
}

// topicName returns the broadcast topic, which is specific to the roster, the study and the version of its computation. The private
// topics and the detours append /for/N and /of/N to it.
func topicName(n *Node) string {
	r := n.hospital.Roster.Settled()
	return fmt.Sprintf("/consilium/%s/%d/%s/%s.%d", r.Federation, r.Epoch, r.Hash().Short(), n.study.Hash.Short(), n.study.Computation)
}

// joinGossip joins all topics of the study, and subscribes to the broadcasts and to this hospital's private topic. The caller must
// call leave even after an error.
func joinGossip(n *Node) (g *gossip, err error) {
	parties := n.hospital.Parties()
	name := topicName(n)
	g = &gossip{node: n, private: make([]*pubsub.Topic, parties+1), detours: make([]detour, parties+1)}
	g.topology.Store(&topology{cutOffFrom: make([]protocol.Set, parties+1)})
	n.hospital.RestrictTopic(name, n.admits)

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

// leave cancels the subscriptions and closes the topics. trackTopology must have returned, which ends those to detours.
func (g *gossip) leave() error {
	g.detourReaders.Wait()

	// Posts may still wait in pubsub's queues, so the restriction stays. As a plain set it does not keep the node in memory.
	g.node.hospital.RestrictTopic(topicName(g.node), g.node.audience().Has)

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

// validator returns a cheap check for a topic: a message must come from a member in the study's audience, and its author must be
// that member or, on a detour, the detour's hospital. Signatures are verified later, by the round.
func (g *gossip) validator(detour protocol.Party) pubsub.ValidatorEx {
	return func(_ context.Context, from peer.ID, m *pubsub.Message) pubsub.ValidationResult {
		by := g.node.hospital.PartyOf(from)
		if by != 0 && !g.node.admits(by) { // no fault: its approval may still be on its way
			return pubsub.ValidationIgnore
		}

		author := by
		if detour > 0 {
			author = detour
		}

		decoded, err := protocol.DecodeMessage(m.GetData())
		if err != nil || by == 0 || decoded.From != author {
			g.node.hospital.Refused(by, "gossip that is not a message from its author")
			return pubsub.ValidationReject
		}
		m.ValidatorData = decoded
		return pubsub.ValidationAccept
	}
}

// receive passes the messages of a subscription to the driver, and forwards broadcasts to those who are cut off from their author.
func (g *gossip) receive(ctx context.Context, sub *pubsub.Subscription) {
	for {
		m, err := sub.Next(ctx)
		if err != nil {
			return
		}
		decoded, ok := m.ValidatorData.(protocol.Message)
		if !ok || g.isOwn(m) {
			continue
		}

		sendOrDone(ctx, g.node.messages, delivery{decoded.From, decoded})
		// Private posts, which arrive on g.own, have reached their recipient.
		if sub == g.sub && g.topology.Load().forwards(g.node.hospital.Self, decoded.From) {
			if err := g.detours[decoded.From].topic.Publish(ctx, m.GetData()); err != nil && ctx.Err() == nil {
				g.node.hospital.Logger.Debug("pass on", "slot", decoded.Slot, "error", err)
			}
		}
	}
}

// isOwn reports whether this hospital has published a message, which pubsub delivers to its own subscriptions too.
func (g *gossip) isOwn(m *pubsub.Message) bool { return m.ReceivedFrom == g.node.hospital.Host.ID() }

// forwards reports whether self is among the first hospitals that are connected both to the author and to some hospital that is cut
// off from it. They are counted cyclically from the author, which spreads the work.
func (h *topology) forwards(self, author protocol.Party) bool {
	parties := protocol.Party(len(h.cutOffFrom) - 1)
	for _, to := range h.cutOffFrom[author].Parties() {
		candidates := h.subscribers.Minus(h.cutOffFrom[author]).Minus(h.cutOffFrom[to]).Minus(protocol.NewSet(author, to))
		before := 0
		for p := author%parties + 1; p != self; p = p%parties + 1 {
			if candidates.Has(p) {
				before++
			}
		}
		if before < forwarders {
			return true
		}
	}
	return false
}

// trackTopology periodically refreshes the topology, until ctx ends. It subscribes to the detours of unreachable hospitals, and
// starts exchanges with connected ones that pubsub does not reach yet.
func (g *gossip) trackTopology(ctx context.Context) {
	tick := time.NewTicker(g.node.hospital.Every(topologyInterval))
	defer tick.Stop()
	for ctx.Err() == nil {
		now := &topology{subscribers: g.subscribed(), cutOffFrom: make([]protocol.Set, len(g.detours))}
		apart := g.node.hospital.Apart()
		now.subscribers.Add(g.node.hospital.Self)

		for _, party := range g.node.hospital.Others() {
			d := &g.detours[party]
			now.cutOffFrom[party] = g.parties(d.topic)
			switch needed := apart.Has(party); {
			case !needed && d.leave != nil:
				d.leave()
				d.leave = nil
			case needed && d.leave == nil:
				g.subscribeDetour(ctx, d)
			}
		}
		g.topology.Store(now)

		for _, party := range g.unsubscribed() {
			g.node.startExchange(ctx, party)
		}

		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// subscribeDetour passes the messages of a detour to the driver until d.leave is called. They are attributed to their forwarder.
func (g *gossip) subscribeDetour(ctx context.Context, d *detour) {
	sub, err := d.topic.Subscribe(pubsub.WithBufferSize(postQueue))
	if err != nil {
		return // pubsub is shutting down
	}

	ctx, d.leave = context.WithCancel(ctx)
	g.detourReaders.Go(func() {
		defer sub.Cancel()
		for {
			m, err := sub.Next(ctx)
			if err != nil {
				return
			}
			if decoded, ok := m.ValidatorData.(protocol.Message); ok && !g.isOwn(m) {
				sendOrDone(ctx, g.node.messages, delivery{g.node.hospital.PartyOf(m.ReceivedFrom), decoded})
			}
		}
	})
}

// publish sends a post on its recipient's private topic, or else on the broadcast topic. A private post is also broadcast if its
// recipient is unreachable, so that others forward it. Exchanges recover what is lost, or was posted before a peer connected.
func (g *gossip) publish(ctx context.Context, m protocol.Message) {
	// Outlined drops the list of roots from an attestation, unless the roster allows for malicious hospitals.
	all := [][]byte{m.Outlined(g.node.hospital.Roster.Thresholds()).Encode()}
	if g.node.cfg.Hooks.Outgoing != nil {
		all = g.node.cfg.Hooks.Outgoing(m.Encode())
	}

	topic := g.topic
	if to := m.For(); to > 0 && !g.node.hospital.Apart().Has(to) {
		topic = g.private[to]
	}

	for _, data := range all {
		if published := g.node.cfg.Hooks.Published; published != nil {
			published(topic.String(), data)
		}
		if err := topic.Publish(ctx, data); err != nil && ctx.Err() == nil {
			g.node.hospital.Logger.Debug("publish", "slot", m.Slot, "error", err)
		}
	}
}

// unsubscribed returns the connected hospitals that are not on the broadcast topic. That can last seconds for one that has come
// back, because the library backs off before it reopens a stream that has died.
func (g *gossip) unsubscribed() []protocol.Party {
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

// parties returns the connected hospitals of the audience that subscribe to a topic.
func (g *gossip) parties(topic *pubsub.Topic) protocol.Set {
	var set protocol.Set
	for _, id := range topic.ListPeers() {
		if party := g.node.hospital.PartyOf(id); g.node.admits(party) {
			set.Add(party)
		}
	}
	return set
}

// repairSilence works around a one-way failure of pubsub: if its stream is reset while the connection lives, one side forgets the
// other's subscriptions permanently, and publishes without an error. A hospital that has been missing from the topic for
// maxSilence, although it completed exchanges meanwhile, is disconnected, and so reconnects. One that completes no exchange is
// merely overloaded, which a reconnection would make worse.
func (g *gossip) repairSilence(ctx context.Context) {
	type silence struct {
		since    time.Time
		answered int32
	}
	missing := map[protocol.Party]silence{}
	for range clock.Ticks(ctx, watchInterval) {
		unsubscribed := protocol.NewSet(g.unsubscribed()...)
		for party := range missing {
			if !unsubscribed.Has(party) {
				delete(missing, party)
			}
		}

		for _, party := range unsubscribed.Parties() {
			answered := g.node.answered[party].Load()
			silent, known := missing[party]
			if !known {
				missing[party] = silence{time.Now(), answered}
			}
			if !known || time.Since(silent.since) < maxSilence || answered-silent.answered < minExchanges {
				continue
			}

			delete(missing, party)
			g.node.hospital.Traffic.Reconnects.Add(1)
			g.node.hospital.Logger.Warn("connected but silent: reconnecting", "hospital", g.node.hospital.Name(party))
			_ = g.node.hospital.Host.Network().ClosePeer(g.node.hospital.PeerID(party))
		}
	}
}

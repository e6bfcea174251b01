package rig

import (
	"context"
	"slices"

	"consilium/model"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// postHead is how many bytes of a post's payload a node reports.
const postHead = 80

// Study identifies a study of a long-running node. Two proposals may have one name.
type Study struct {
	Name string        `json:"name"`
	Hash protocol.Hash `json:"hash"`
}

// Observation is what a long-running node reports of a round. One of its pointers is set. It holds nothing that the node does not
// also send to its peers.
type Observation struct {
	Round    uint64              `json:"round"`
	Began    *RoundStart         `json:"began,omitempty"`
	Entered  *PhaseEntry         `json:"entered,omitempty"`
	Posted   *Post               `json:"posted,omitempty"`
	Finished *rounds.RoundReport `json:"finished,omitempty"`
}

// RoundStart describes a round that a node begins or resumes.
type RoundStart struct {
	Scheme   string `json:"scheme"`
	Updates  int    `json:"updates"`         // minimum number of hospitals in the sum
	Openings int    `json:"openings"`        // that reconstruct it
	IsNoisy  bool   `json:"noisy,omitempty"` // each hospital adds a share of the noise

	// These are for scheme paillier, under which all hospitals post equally much.
	Hybrid      bool `json:"hybrid,omitempty"`
	DealSize    int  `json:"deal_size,omitempty"`    // bytes of the encrypted update
	OpeningSize int  `json:"opening_size,omitempty"` // bytes of the partial decryptions
}

// PhaseEntry is the phase that a node has reached.
type PhaseEntry struct {
	Phase     protocol.Phase `json:"phase"`
	Trains    int            `json:"trains"`    // the round of training that the sum completes, or 0
	Certified protocol.Set   `json:"certified"` // empty before phase Open
	Purpose   rounds.Purpose `json:"purpose,omitzero"`
}

// Post is a message that a node has handed to pubsub.
type Post struct {
	Slot  protocol.Slot  `json:"slot"`
	To    protocol.Party `json:"to"` // 0 for a broadcast
	Topic string         `json:"topic"`
	Size  int            `json:"size"` // of the signed message, in bytes
	Head  []byte         `json:"head"` // the first bytes of its payload
}

// gates are the phases before which a long-running node asks for permission, besides the start of a round. Every hospital enters
// them by itself. Phase Agree is not among them: while its leader was held, the others would time out and change the view.
var gates = []protocol.Phase{protocol.Deal, protocol.Attest, protocol.Mask, protocol.Open}

// IsGate reports whether a long-running node asks for permission before a phase.
func IsGate(phase protocol.Phase) bool { return slices.Contains(gates, phase) }

// Mangle puts a study of a long-running node under the testnet's control. The node applies the testnet's message faults, reports
// its rounds and posts, and asks for permission at the start of each round and at the gates.
func (c *Control) Mangle(ctx context.Context, name string, cfg *rounds.Config) context.Context {
	if c == nil {
		return ctx
	}

	of := &Study{Name: name, Hash: cfg.Study.Hash()}
	cfg.Hooks.Outgoing = func(data []byte) [][]byte { return c.faults.Load().Apply(data) }
	cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
		return c.waitForPermission(ctx, Message{Study: of, At: &Position{Round: round}})
	}
	cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
		if !IsGate(phase) {
			return nil
		}
		return c.waitForPermission(ctx, Message{Study: of, At: &Position{round, &phase}})
	}

	shortenWait(cfg)
	observe(cfg, func(o Observation) { c.send(Message{Study: of, Observed: &o}) })
	return ctx
}

// observe reports the start of each round, its phases, its posts and its end.
func observe(cfg *rounds.Config, report func(Observation)) {
	cfg.Hooks.Round = func(round *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
		d := round.Description
		_, openings := scheme.Openers()
		start := &RoundStart{Scheme: d.Scheme, Updates: d.SmallestSet(), Openings: openings, Hybrid: d.Hybrid, IsNoisy: cfg.Study.Privacy != nil}
		if d.Scheme == protocol.SchemePaillier {
			start.DealSize = int(scheme.Shape(round.Self)[0].Size)
			start.OpeningSize = int(scheme.PartSize())
		}
		report(Observation{Round: d.Round, Began: start})
		return scheme
	}

	cfg.Hooks.Published = func(topic string, data []byte) {
		if m, err := protocol.DecodeMessage(data); err == nil { // the fault corrupt may have made it unreadable
			head := m.Payload[:min(len(m.Payload), postHead)]
			report(Observation{Round: m.Round, Posted: &Post{Slot: m.Slot, To: m.For(), Topic: topic, Size: len(data), Head: head}})
		}
	}

	progress := cfg.Progress
	cfg.Progress = func(p rounds.Progress) {
		progress(p)
		if cfg.Study.Kind() == study.Task && p.Step == model.StepTrain {
			p.TrainingRound = int(p.Round) // a task numbers its rounds of training as the protocol does
		}
		switch {
		case p.Finished != nil:
			report(Observation{Round: p.Round, Finished: p.Finished})
		case p.Phase != protocol.Done:
			entry := &PhaseEntry{Phase: p.Phase, Trains: p.TrainingRound, Certified: p.Certified, Purpose: p.Purpose}
			report(Observation{Round: p.Round, Entered: entry})
		}
	}
}

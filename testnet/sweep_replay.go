package testnet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/input"
	"consilium/testnet/sweep"
)

// ManifestReplay is the outcome of a simulated run, which real nodes are to reproduce.
type ManifestReplay struct {
	Sets  []string `toml:"sets"`  // for each step, the names of the hospitals in its sum, separated by spaces; empty if it had none
	State string   `toml:"state"` // SHA-256 of the final state, which holds the weights

	Release string `toml:"release"` // that saved the run; empty for 0.6.0
}

// replay is a workload that holds real nodes to the sets of a simulated run. All of them stay online, and each round bars the hospitals outside its set.
type replay struct {
	workload
	sets  []protocol.Set // by round
	state string
	why   string // what can lead to another state
}

// checkTimedKeys refuses the keys of a sweep in a run of nodes, unless the nodes replay one of its runs. They then do without its
// faults, whose effect is in the sets.
func (m *Manifest) checkTimedKeys(file input.File, mode string) error {
	key := m.timedKey()
	switch {
	case m.Replay != nil && mode != Virtual:
		return file.At(fmt.Errorf("a saved run is replayed by real nodes in mode %s, or simulated again in mode %s", Virtual, Sim), "replay")
	case m.Replay != nil:
		m.Faults = nil
	case key != "":
		return file.At(fmt.Errorf("the key %s makes this manifest a sweep, which runs with --mode %s or --mode %s", key, Sim, Virtual), key)
	}
	return nil
}

func newReplay(s *scenario, saved *ManifestReplay, why string) (workload, error) {
	r := &replay{workload: s.workload, state: saved.State, why: why}
	for _, names := range saved.Sets {
		var set protocol.Set
		for name := range strings.FieldsSeq(names) {
			i := slices.Index(s.names(), name)
			if i < 0 {
				return nil, input.Unknown("hospital", name, s.names())
			}
			set.Add(protocol.Party(i + 1))
		}
		r.sets = append(r.sets, set)
	}
	return r, nil
}

// hookNode bars the hospitals outside each round's set.
func (r *replay) hookNode(h *hospital, running *inProcessNode, o *job.Options) {
	r.workload.hookNode(h, running, o)

	configure := o.Rounds
	o.Rounds = func(ctx context.Context, cfg *rounds.Config) context.Context {
		ctx = configure(ctx, cfg)
		wrap := cfg.Hooks.Round
		cfg.Hooks.Round = func(round *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
			if d := round.Description; d.Round < uint64(len(r.sets)) {
				round.Barred = round.Barred.Or(protocol.AllOf(d.Thresholds.Parties).Minus(r.sets[d.Round]))
			}
			return wrap(round, scheme)
		}
		return ctx
	}
}

// verify also checks that every hospital has ended in the state of the simulated run.
func (r *replay) verify(n *network) (*verdict, error) {
	v, err := r.workload.verify(n)
	if err != nil {
		return v, err
	}

	var wrong []string
	for _, h := range n.hospitals[1:] {
		if sweep.StateDigest(h.state) != r.state {
			wrong = append(wrong, h.name+" has another state")
		}
	}
	if wrong != nil {
		wrong[0] += " (" + r.why + ")"
	}
	v.check("the nodes end with the weights of the simulated run", wrong, "bit for bit")
	return v, nil
}

package testnet

import (
	"context"
	"log/slog"
	"slices"

	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
)

// A Byzantine hospital is a real node whose scheme computes false messages (protocoltest.Lying), and which may also equivocate by
// publishing a second version of a message. Gossip carries both versions to all.

// wrapScheme is the hook that replaces a round's scheme.
func (h *hospital) wrapScheme(cfg *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
	h.network.mu.Lock()
	h.config = cfg
	h.network.mu.Unlock()
	return protocoltest.Lying(cfg, scheme, h.liesIn(cfg.Description.Round), h.network.scenario.study.Seed)
}

// liesIn returns the hospital's Byzantine faults in a round, each with the phase at which it starts.
func (h *hospital) liesIn(round uint64) map[string]protocol.Phase {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	lies := convert(n.lies, func(f protocoltest.Fault) protocoltest.Fault { return n.seenFrom(round, &f) })
	return protocoltest.Lies(lies, h.party, round)
}

// applyByzantineFaults returns what the hospital publishes in place of data.
func (h *hospital) applyByzantineFaults(data []byte) [][]byte {
	h.network.mu.Lock()
	cfg := h.config
	h.network.mu.Unlock()

	if cfg == nil {
		return [][]byte{data}
	}
	return rig.Lie(data, h.party, cfg, h.liesIn(cfg.Description.Round))
}

// hasMisbehaved reports whether a hospital has told all its lies before this round, or has begun to lie for good.
func (h *hospital) hasMisbehaved(round uint64) bool {
	return h.isByzantine() && !slices.ContainsFunc(h.network.scenario.faults, func(f protocoltest.Fault) bool {
		return f.Lie() && f.Party == h.party && h.network.seenFrom(round, &f).Round >= round
	})
}

// isByzantine reports whether a hospital ever lies. The checks ignore what happens to such a hospital.
func (h *hospital) isByzantine() bool { return h.network.scenario.byzantineSet().Has(h.party) }

// collectEvidence verifies the evidence that honest hospitals keep against others. This needs only the roster.
func (n *network) collectEvidence(f *folder) error {
	for i, home := range f.homes {
		if n.hospitals[i+1].isByzantine() {
			continue
		}
		files, err := rounds.EvidenceFiles(home)
		if err != nil {
			return err
		}
		for _, file := range files {
			e, _, err := rounds.VerifyEvidence(f.roster, file)
			n.recordEvidence(e.Liar, err)
		}
	}
	return nil
}

// recordEvidence notes that a hospital is proved to have lied. An error says that the evidence proves nothing.
func (n *network) recordEvidence(liar protocol.Party, err error) {
	switch {
	case err != nil:
		n.falseEvidence = append(n.falseEvidence, "evidence that proves nothing: "+err.Error())
	case !n.hospitals[liar].isByzantine():
		n.falseEvidence = append(n.falseEvidence, n.hospitals[liar].name+" is named a liar")
	default:
		n.accused[n.hospitals[liar].name]++
	}
}

// checkAccusations checks that all evidence is valid, and accuses only Byzantine hospitals.
func (n *network) checkAccusations(v *verdict) {
	if n.scenario.t.Liars == 0 && n.falseEvidence == nil {
		return
	}
	fine := "nobody"
	if len(n.accused) > 0 {
		fine = "the hospitals that lied, and nobody else"
	}
	v.check("whoever is named has lied", n.falseEvidence, fine)
}

// loggerOf returns a hospital's logger. It drops complaints about a liar's refused messages, which would fill the screen. The
// report counts them.
func (n *network) loggerOf(h *hospital) *slog.Logger {
	l := n.logger.With("at", h.name)
	if n.scenario.byzantineSet().Len() > 0 && !l.Enabled(context.Background(), slog.LevelDebug) {
		l = slog.New(errorsOnly{l.Handler()})
	}
	return l
}

type errorsOnly struct{ slog.Handler }

func (errorsOnly) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelError }

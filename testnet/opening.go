package testnet

import (
	"fmt"
	"strings"

	"consilium/internal/words"
	"consilium/node/study"
	"consilium/protocol"
)

// hiding says how each scheme hides a hospital's update.
var hiding = map[string]string{
	protocol.SchemeShamir:   "each update is posted as Shamir secret shares",
	protocol.SchemeMasked:   "each update is posted under masks whose seeds are secret-shared",
	protocol.SchemePaillier: "each update is posted encrypted under a threshold Paillier key",
}

// summary returns the first lines of a run: what is computed by whom, how inputs are hidden, and what is tolerated.
func (s *scenario) summary() string {
	if s.asked != nil && s.asked.Coefficients {
		return s.asked.summary()
	}

	nodes := "each a libp2p node"
	if s.mode == Sim {
		nodes = "simulated"
	}
	lines := []string{fmt.Sprintf("%s; %d hospitals, %s: %s.", s.subject(), s.t.Parties, nodes, strings.Join(s.names(), ", "))}

	if s.shares != nil {
		lines = append(lines, fmt.Sprintf("Scheme %s, %s: rows are secret-shared, any %s nothing, %s open in the end.", s.study.Scheme,
			SecurityOf(s.shares.Config()), LearnTogether(s.shares.Threshold), s.shares.Reveal), s.takes)
		return strings.TrimSpace(strings.Join(lines, "\n"))
	}

	dropouts := study.Dropouts(s.t)
	if s.asked != nil {
		dropouts = "A question sums the same hospitals in all its rounds: one that is away is waited for."
	}
	lines = append(lines, fmt.Sprintf("Scheme %s: %s. %s", s.study.Scheme, hiding[s.study.Scheme], dropouts),
		s.study.Secrecy(s.t, s.openings(), s.openings()-1))
	if s.key != nil {
		lines = append(lines, s.key.describe()+".")
	}
	return strings.Join(lines, "\n")
}

// subject names what the hospitals compute.
func (s *scenario) subject() string {
	switch {
	case s.asked != nil:
		return words.Capital(words.Count(len(s.asked.Questions), "question"))
	case s.external != nil:
		return "A training program"
	case s.program == nil:
		return "Secure aggregation"
	}

	m, weights := s.study.ModelTask().Model, words.Count(len(s.program.WeightNames()), "weight")
	if m.Kind != "mlp" {
		return fmt.Sprintf("%s regression with %s", words.Capital(m.Kind), weights)
	}
	return fmt.Sprintf("Neural network with %s and %s", words.Count(len(m.Hidden), "hidden layer"), weights)
}

package testnet

import (
	"cmp"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// This file writes the lines with which a run introduces itself (workload.summary): who computes what, and under which scheme.

// schemeSummaries says how each scheme hides a hospital's update.
var schemeSummaries = map[string]string{
	protocol.SchemeShamir:   "each update is posted as Shamir secret shares",
	protocol.SchemeMasked:   "each update is posted under masks whose seeds are secret-shared",
	protocol.SchemePaillier: "each update is posted encrypted under a threshold Paillier key",
}

// headline says who computes the subject.
func (s *scenario) headline(subject string) string {
	nodes := "each a libp2p node"
	if s.mode == Sim {
		nodes = "simulated"
	}
	members := fmt.Sprintf("%d hospitals", s.study.WithPatients(s.t.Parties))
	if helpers := len(s.study.Helpers); helpers > 0 {
		members += " and " + words.Count(helpers, "helper")
	}
	return fmt.Sprintf("%s; %s, %s: %s.", subject, members, nodes, strings.Join(s.names(), ", "))
}

// describeRounds returns the summary of a study by secure aggregation. dropouts is a sentence about the dropouts that it tolerates.
func (s *scenario) describeRounds(subject, dropouts string) string {
	hidden, costs := describeEncryption(s)
	hidden = cmp.Or(hidden, schemeSummaries[s.study.Scheme])
	threshold := s.workload.threshold()
	lines := []string{s.headline(subject), fmt.Sprintf("Scheme %s: %s. %s", s.study.Scheme, hidden, dropouts)}
	if s.isBrief {
		lines = []string{
			fmt.Sprintf("%d libp2p nodes talk over pubsub, without a server.", s.t.Parties),
			fmt.Sprintf("%s; any %d nodes reconstruct the sum.", words.Capital(hidden), threshold),
		}
	}
	lines = append(lines, costs...)
	if s.caveatAtEnd {
		return strings.Join(lines, "\n")
	}

	// threshold hospitals reconstruct a secret, and one fewer learn nothing.
	lines = append(lines, s.study.Secrecy(s.t, threshold, threshold-1))
	if s.key != nil {
		lines = append(lines, s.key.Describe()+".")
	}
	return strings.Join(lines, "\n")
}

// describeModel names the model of the task.
func (s *scenario) describeModel() string {
	m := s.study.ModelTask().Model
	weights := words.Count(len(s.program.WeightNames()), "weight")
	if m.Kind != "mlp" {
		return fmt.Sprintf("%s regression with %s", words.Capital(m.Kind), weights)
	}
	return fmt.Sprintf("Neural network with %s and %s", words.Count(len(m.Hidden), "hidden layer"), weights)
}

package testnet

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/node/rounds"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
)

// describeEncryption returns what a run under scheme paillier says about the size of its sums. hybridSummary takes the place of the
// scheme's summary unless it is empty, and costs warn of a slow step and say where hybrid encryption would help or does not apply.
func describeEncryption(s *scenario) (hybridSummary string, costs []string) {
	if s.key == nil {
		return "", nil
	}
	sum := longestSum(s.workload)
	sum.Scheme = s.study.Scheme
	sum.Hybrid = s.study.Hybrid
	sum.KeyBits = s.key.Public.Bits()
	sum.Thresholds = s.t

	if sum.IsHybrid() {
		hybridSummary = "each long update is posted encrypted under a fresh ring-LWE key, and that key under a threshold Paillier key"
	} else if sum.Hybrid {
		costs = append(costs, fmt.Sprintf("Hybrid encryption applies to sums of %s values or more, and this study's have about %s.",
			words.Thousands(protocol.MinHybridLength), words.Thousands(int(sum.Length))))
	}

	// The user waits for the work of all hospitals, since they share this machine.
	if float64(s.t.Parties)*sum.Seconds() > footprint.SlowSeconds {
		costs = append(costs, fmt.Sprintf("A step costs each hospital about %s, and all share this machine.", sum.Cost()))
		if hybrid, isCheaper := sum.AsHybrid(); isCheaper {
			costs = append(costs, fmt.Sprintf("With --hybrid, or hybrid = true in a study, it would cost about %s.", hybrid.Cost()))
		}
	}
	return hybridSummary, costs
}

// longestSum returns the size of a workload's rounds of training, or else of its first round.
func longestSum(w workload) footprint.Sum {
	switch w := w.(type) {
	case *replay:
		return longestSum(w.workload)
	case *programTraining:
		return footprint.TrainingSum(w.plan)
	case taskTraining:
		return footprint.Sum{Length: uint64(w.program.Values()), Limit: uint64(w.program.Limit())}
	case *questions:
		if w.private != nil {
			length, limit := w.private.Size()
			return footprint.Sum{Length: uint64(length), Limit: uint64(limit)}
		}
		length := 2 * max(w.Questions.Next(nil), w.Questions.Weights()) // an exact value takes two words
		if noisy, is := w.jobs[0].Work.(rounds.NoisyQuestions); is {
			length = noisy.Ask.Length()
		}
		return footprint.Sum{Length: uint64(length), Limit: analysis.Limit}
	}
	return footprint.Sum{}
}

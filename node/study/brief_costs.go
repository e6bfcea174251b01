package study

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
	shares "consilium/protocol/spdz/questions"
)

// This file has the sentences on collusion, dropouts and running time that a study's brief shares with the commands and the testnet.

// Readers says what hospitals can read of each other in sums over at least smallest of them. Up to colluders hospitals may
// combine their numbers.
func Readers(smallest, colluders int) string {
	return fmt.Sprintf("%s %s hospitals that combine their numbers can work out another one's totals.", describeAggregate(smallest),
		words.Capital(words.Number(colluders+1)))
}

func describeAggregate(smallest int) string {
	return fmt.Sprintf("The hospitals see only totals over at least %d hospitals.", smallest)
}

// BetweenTwo says what a federation of two hospitals can compute, and what it cannot.
const BetweenTwo = `Two hospitals can fit regressions together: lm(…) and glm(…, binomial), in studies with reveal = "coefficients"; and train
models of a few hundred patients, in studies with scheme = "spdz". Both have to be there. Neither sees the other's patients or
totals; each learns the coefficients, or the model. One that cheats in its own numbers can learn single patients' values from
them: do this with a partner whom you trust not to (docs/reference/two-hospitals.md).
A third member without patients, such as a university, makes a regression a hundred times cheaper.
They cannot make tables or survival curves together: these need totals over all hospitals, and from a total of two each could
subtract its own. For that, invite a third hospital.
`

// Dropouts says how many hospitals may be missing.
func Dropouts(t protocol.Thresholds) string {
	if t.Dropouts == 0 {
		return fmt.Sprintf("None of the %s may drop out.", words.Number(t.Parties))
	}
	// A sum needs at least three hospitals, so none can begin with two.
	if t.Parties == 3 {
		return "One of the three may drop out once it has sent its numbers. The next round waits for it."
	}

	return fmt.Sprintf("%s of the %s may drop out.", words.Capital(words.Number(t.Dropouts)), words.Number(t.Parties))
}

// Costs of a training between two hospitals, apart from bytes. BenchmarkNetwork of protocol/spdz/dishonest measures them.
const (
	secondsPerByte = 0.035e-6  // of each hospital's processor
	bytesPerSecond = 100e6 / 8 // a common line
	oneWayLatency  = 0.02 / 2  // seconds, one way
)

// Takes estimates how long a training on so many rows of two hospitals takes, before it begins.
func Takes(p *learning.Plan, rows int) (string, error) {
	cost, err := p.Forecast(rows)
	if err != nil {
		return "", err
	}
	size, takes := formatCost(cost)
	return fmt.Sprintf("Training on %d rows between two hospitals: each will send about %s, and messages wait for each other %d times. "+
		"With 100 Mbit/s and 20 ms there and back that takes about %s.", rows, size, cost.Rounds, takes), nil
}

// formatCost returns how many bytes a computation between two hospitals sends, and how long it takes on a common line.
func formatCost(cost spdz.Cost) (size, takes string) {
	bytes := float64(cost.Bytes)
	// Processor time and transfer grow with the bytes, and each round of messages adds one latency.
	seconds := bytes*(secondsPerByte+1/bytesPerSecond) + oneWayLatency*float64(cost.Rounds)
	return words.Bytes(int64(cost.Bytes)), words.RoughDuration(max(2, seconds))
}

// describeTwoPartyCost says what regressions cost two hospitals that compute alone, and how to reduce that.
func (s *Study) describeTwoPartyCost() []string {
	cost, err := shares.Forecast(s.Questions(), s.Variables())
	if err != nil { // then the study cannot run, and says why
		return nil
	}
	size, takes := formatCost(cost)
	return []string{fmt.Sprintf("Between two hospitals alone, each sends about %s, in about %s.", size, takes),
		"With the help of a third member without patients, such as a university, it is a hundred times less."}
}

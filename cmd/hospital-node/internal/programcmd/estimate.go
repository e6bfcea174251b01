package programcmd

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"consilium/internal/base/words"
	"consilium/node/trainer"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// This file estimates, for `program check`, the time, traffic and disk writes of a whole training from one measured round.

// estimateFlags describe the training whose cost program check estimates.
type estimateFlags struct {
	rounds, batch, hospitals int
	line                     float64 // Mbit/s
}

func (f *estimateFlags) define(flags *pflag.FlagSet) {
	flags.IntVar(&f.rounds, "rounds", 0, "for the estimate: rounds of training (default 10; fit: 200, or by the script's epochs)")
	flags.IntVar(&f.batch, "batch", 0, "for the estimate: batch size of consilium.fit, over all hospitals (default 256)")
	flags.IntVar(&f.hospitals, "hospitals", 4, "for the estimate: number of hospitals")
	flags.Float64Var(&f.line, "line", 100, "for the estimate: Mbit/s of the slowest hospital's link")
}

func (f *estimateFlags) check() error {
	switch {
	case f.hospitals < 3 || f.hospitals > protocol.MaxParties:
		return fmt.Errorf("--hospitals %d: the number must be from 3 to %d", f.hospitals, protocol.MaxParties)
	// The negated form also refuses NaN.
	case !(f.line >= 0.01):
		return fmt.Errorf("--line %v: the bandwidth must be at least 0.01 Mbit/s; write a number such as 100", f.line)
	case f.rounds < 0 || f.batch < 0:
		return fmt.Errorf("--rounds %d and --batch %d: neither may be negative", f.rounds, f.batch)
	}
	return nil
}

// trainingCost is what a whole training costs each hospital, without its evaluations and without dropouts.
type trainingCost struct {
	Settings string  `json:"settings"`
	Seconds  float64 `json:"seconds"`
	Sent     int64   `json:"bytes_sent"`
	Written  int64   `json:"bytes_written"`
}

// The constants of the estimate are fitted to docs/reference/performance.md, which assumes a delay of 20 ms.
const (
	slicingDelay    = 0.3     // seconds that a sliced sum adds
	slicingSaves    = 1 << 20 // bytes of a hospital, from which the node slices a sum
	lineOverhead    = 1.1     // factor by which a shared line is slower
	secondsPerValue = 0.1e-6  // of the node's processor time
)

// estimatedRank is listed for a model whose traffic it at least halves.
const estimatedRank = 16

// plan returns the training with the stated settings.
func (f *estimateFlags) plan(b *trainer.Bundle) (*trainer.Plan, error) {
	return trainer.NewPlan(trainer.Plan{Bundle: b, Parties: f.hospitals, Rounds: f.rounds, Batch: f.batch})
}

// estimate returns the cost of a training with the stated settings, and with those that would make it cheaper. seconds is the time of a
// round that was measured with the default batch, out of so many examples.
func (f *estimateFlags) estimate(stated *trainer.Plan, seconds float64, examples int) (costs []trainingCost) {
	b := stated.Bundle

	// A script's epochs and its full batch depend on the examples, of which each hospital is taken to have as many as the trial.
	if b.Loop != nil {
		all := max(examples, 1) * f.hospitals
		stated = new(*stated)
		stated.Rounds = stated.RoundsFor(all)
		stated.Batch = min(stated.Batch, all)
	}

	// The cheaper variants are updates quantised to 8 bits, low-rank gradients, and a larger batch.
	plans := []*trainer.Plan{stated}
	eight := *stated
	eight.Bits = 8
	if plan, err := trainer.NewPlan(eight); err == nil && plan.Quantises() {
		plans = append(plans, plan)
	}
	low := *stated
	low.Rank = estimatedRank
	if plan, err := trainer.NewPlan(low); err == nil && 2*plan.Longest() < stated.Longest() {
		plans = append(plans, plan)
	}
	if b.Fit() && b.Loop == nil { // at twice the rate, four times the batch needs about half the rounds
		larger := *stated
		larger.Batch = 4 * stated.Batch
		larger.Rounds = (stated.Rounds + 1) / 2
		plans = append(plans, &larger)
	}

	for _, plan := range plans {
		computing := seconds
		if b.Fit() {
			// The time is taken to be proportional to the examples: a hospital's share of the batch, over the batch that was
			// measured.
			computing *= float64(plan.Batch) / float64(f.hospitals) / float64(cmp.Or(min(examples, timedBatch(b)), timedBatch(b)))
		}
		costs = append(costs, f.costOf(plan, computing))
	}
	return costs
}

// costOf returns the cost of a plan whose program computes for so many seconds in a round.
func (f *estimateFlags) costOf(plan *trainer.Plan, computing float64) trainingCost {
	// Assume no Byzantine hospital, and as many tolerated dropouts as possible.
	t := protocol.Thresholds{Parties: f.hospitals}
	t.Dropouts = t.Parties - t.SmallestSet()
	length := uint64(plan.Longest())
	peers := float64(f.hospitals - 1)

	// perWord is what a hospital sends for each word of its update, in bytes: 4 to each peer for a masked update, and 8 with scheme
	// shamir. A masked update is summed in slices instead if that saves slicingSaves.
	perWord := 4 * peers
	delay := footprint.RoundDelay
	inSlices := 2 * perWord / float64(f.hospitals) // a slice to each adder, and its own slice's sum to each peer
	if choice, err := scheme.ChooseFirst(t, length, uint64(plan.Limit()), 0); err == nil && choice.Scheme == protocol.SchemeShamir {
		perWord = 8 * peers
	} else if (perWord-inSlices)*float64(length) >= slicingSaves {
		perWord = inSlices
		delay = footprint.RoundDelay + slicingDelay
	}

	// A round takes the program's time, the node's, the latency of its messages, and the time to send its bytes at 8 bits each.
	sent := perWord*float64(length) + footprint.BytesPerPeer*peers
	seconds := computing + secondsPerValue*float64(plan.Size()) + delay + lineOverhead*8*sent/(f.line*1e6)

	settings := fmt.Sprintf("rounds = %d", plan.Rounds)
	if plan.Fit() {
		settings += fmt.Sprintf(", batch = %d", plan.Batch)
	}
	if plan.Quantises() {
		settings += ", bits = 8"
	}
	if plan.Rank > 0 {
		settings += fmt.Sprint(", rank = ", plan.Rank)
	}
	rounds := float64(plan.Rounds)
	written := footprint.Written(sent, length, perWord == inSlices)
	return trainingCost{settings, rounds * seconds, int64(rounds * sent), int64(rounds * written)}
}

// describe writes the costs as a table, given the examples of the trial.
func (f *estimateFlags) describe(stated *trainer.Plan, costs []trainingCost, examples int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "\nEach of %d hospitals, with this machine and %v Mbit/s, would spend about:\n", f.hospitals, f.line)

	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "\ttime\tsent\twritten to disk")
	for _, c := range costs {
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", c.Settings, words.RoughDuration(c.Seconds), words.Bytes(c.Sent), words.Bytes(c.Written))
	}
	_ = w.Flush() // into memory

	if alone := stated.RoundsFor(examples); alone != stated.Rounds {
		fmt.Fprintf(&text, "That assumes %s at each hospital. If these are the examples of all hospitals, the script's epochs make %s:\n"+
			"--rounds %d estimates that.\n", words.Count(examples, "example"), words.Count(alone, "round"), alone)
	}
	if stated.Fit() && stated.Loop == nil {
		text.WriteString("The last row assumes twice the rate, at which the larger batch tends to need half the rounds.\n")
	}
	return text.String() + "\n"
}

// encryptedCost is what one round of training costs each hospital under scheme paillier, apart from the program.
type encryptedCost struct {
	Hybrid  bool    `json:"hybrid"`
	Seconds float64 `json:"seconds"` // of processor time
	Sent    int64   `json:"bytes_sent"`
	Memory  int64   `json:"node_memory_bytes"`
}

// paillierSum returns a round of the training under plain Paillier, with a key of the usual size.
func (f *estimateFlags) paillierSum(plan *trainer.Plan) footprint.Sum {
	sum := footprint.TrainingSum(plan)
	sum.Scheme = protocol.SchemePaillier
	sum.Thresholds = protocol.Thresholds{Parties: f.hospitals}
	return sum
}

// encryptedCosts returns the cost of a plain sum, followed by that with hybrid encryption if it is lower.
func encryptedCosts(plain footprint.Sum) []encryptedCost {
	costOf := func(s footprint.Sum) encryptedCost { return encryptedCost{s.Hybrid, s.Seconds(), s.Sent(), s.Memory()} }
	if hybrid, isCheaper := plain.AsHybrid(); isCheaper {
		return []encryptedCost{costOf(plain), costOf(hybrid)}
	}
	return []encryptedCost{costOf(plain)}
}

// describeEncryption says what a plain sum costs, and recommends hybrid encryption for a slow one.
func describeEncryption(plain footprint.Sum) string {
	text := fmt.Sprintf("Under scheme paillier with a key of %d bits, a round would cost each node about\n  %s.\n",
		footprint.UsualKeyBits, plain.Cost())
	if hybrid, isCheaper := plain.AsHybrid(); isCheaper && plain.Seconds() > footprint.SlowSeconds {
		text += fmt.Sprintf("With hybrid = true in the study, under which secrecy also rests on ring-LWE (docs/design/paillier.md), about\n  %s.\n",
			hybrid.Cost())
	}
	return text
}

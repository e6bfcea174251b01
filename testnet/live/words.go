package live

import (
	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/standing"
)

// This file has the page's texts for faults, phases, schemes and paces.

// faultWords describe a hospital's state.
type faultWords struct {
	label string // below its name
	began string // completes a sentence that begins with its name
	help  string // what the button does
}

// repaired explains why a hospital with a bad line stays in the sums.
const repaired = ". The others fetch intact copies from it directly, so it stays in the sums, but rounds take longer"

var faults = map[string]faultWords{
	standing.Stopped:        {label: "stopped", began: "has stopped"},
	protocoltest.Kill:       {"killed", "was killed", "End its process with SIGKILL"},
	protocoltest.Pause:      {"suspended", "was suspended", "Suspend its process with SIGSTOP"},
	protocoltest.Disconnect: {"disconnected", "was disconnected", "Let it run without a network"},
	protocoltest.Partition:  {"partitioned", "was cut off by a partition", "Cut it and its neighbours off from the other half"},
	protocoltest.Slow:       {"slow line", "now delays every post", "Delay each of its posts by a third of a second"},
	protocoltest.Lossy:      {"lossy line", "now loses half of its posts" + repaired, "Lose half of its posts"},
	protocoltest.Corrupt:    {"corrupt line", "now sends damaged posts" + repaired, "Flip a bit in each of its posts"},
	protocoltest.Duplicate:  {"repeats posts", "now sends each post three times", "Send each of its posts three times"},
}

// faultButton returns the label of the button that injects a fault. "Slow" alone is a pace.
func faultButton(kind string) string {
	if kind == protocoltest.Slow {
		return "Delay"
	}
	return words.Capital(kind)
}

// phaseLabels say what a hospital does in a phase, as protocol.Round.Phase reports it.
var phaseLabels = map[protocol.Phase]string{
	protocol.Describe: "computing",
	protocol.Commit:   "posting",
	protocol.Deal:     "posting",
	protocol.Attest:   "confirming",
	protocol.Mask:     "masking",
	protocol.Agree:    "voting",
	protocol.Open:     "opening",
	protocol.Combine:  "combining",
	protocol.Done:     "has the sum",
}

// columnWords describe the posts of one phase under a scheme.
type columnWords struct {
	phase  protocol.Phase
	head   string
	means  string
	isMain bool   // its posts carry the update or the opening, and the page draws them large
	aim    string // the moment just before it, if a fault can be aimed there
}

const (
	beforeUpdate = "Before it posts its update"
	afterUpdate  = "Just after its update"
	inAgreedSet  = "Once it is in the agreed set"
)

var (
	describeColumn = columnWords{phase: protocol.Describe, head: "Begin",
		means: "The hospital names the round and the model from which it starts."}
	commitColumn = columnWords{phase: protocol.Commit, head: "Commit",
		means: "A hash binds each hospital to its ciphertext before it sees any other."}
	attestColumn = columnWords{phase: protocol.Attest, head: "Confirm", aim: afterUpdate,
		means: "The hospital lists those whose posts it has received and verified."}
	agreeColumn = columnWords{phase: protocol.Agree, head: "Vote",
		means: "The hospitals agree on whose updates count, so only one sum is opened."}
	combineColumn = columnWords{phase: protocol.Combine, head: "Has the sum",
		means: "The hospital signs the checksum of its sum."}
)

// hybridPaillier stands for scheme paillier in a round with hybrid encryption.
const hybridPaillier = "hybrid"

// columns lists the columns of a round's table, by [round.method].
var columns = map[string][]columnWords{
	hybridPaillier: {
		describeColumn, commitColumn,
		{protocol.Deal, "Ciphertexts", "The hospital's update under a fresh ring-LWE key, and that key under the threshold key.",
			true, beforeUpdate},
		attestColumn, agreeColumn,
		{protocol.Open, "Decryption share", "A partial decryption of the sum of the keys, which decrypts only the sum of the updates.",
			true, inAgreedSet},
		combineColumn,
	},
	protocol.SchemePaillier: {
		describeColumn, commitColumn,
		{protocol.Deal, "Ciphertext", "The hospital's update, encrypted under the threshold key.",
			true, beforeUpdate},
		attestColumn, agreeColumn,
		{protocol.Open, "Decryption share", "A partial decryption of the sum. No single update is ever decrypted.",
			true, inAgreedSet},
		combineColumn,
	},
	protocol.SchemeShamir: {
		describeColumn,
		{protocol.Deal, "Secret shares", "The hospital's update, split into shares. Each is sealed for one recipient.", true, beforeUpdate},
		attestColumn, agreeColumn,
		{protocol.Open, "Share of the sum", "The sum of a hospital's shares. Enough of these give the sum of the updates.",
			true, inAgreedSet},
		combineColumn,
	},
	protocol.SchemeMasked: {
		describeColumn,
		{protocol.Deal, "Share masks", "Secret shares of its masks, so that others can remove them without it.",
			false, "Before it shares its masks"},
		{phase: protocol.Attest, head: attestColumn.head, means: attestColumn.means},
		{protocol.Mask, "Masked update", "The hospital's update under random masks, which cancel in the sum.", true, beforeUpdate},
		agreeColumn,
		{protocol.Open, "Unmasking shares", "The hospital's shares of the masks that do not cancel by themselves.", true, inAgreedSet},
		combineColumn,
	},
}

var schemeNames = map[string]string{
	hybridPaillier:          "Threshold Paillier, hybrid",
	protocol.SchemePaillier: "Threshold Paillier",
	protocol.SchemeShamir:   "Shamir secret sharing",
	protocol.SchemeMasked:   "Pairwise masks",
}

var paceLabels = map[standing.Pace]string{
	standing.Stepwise: "By step",
	standing.Slow:     "Slow",
	standing.Normal:   "Normal",
	standing.Full:     "Full speed",
}

package protocoltest

import "slices"

// Kind describes a kind of fault: where it can be injected, and how reports word it. The simulator injects faults in inject.go,
// network.go and byzantine.go, and package testnet injects them into real nodes in its network_faults.go.
type Kind struct {
	Name string
	Away bool // the others have to continue without the hospital
	Mild bool // the others still get what they need from it
	Lie  Lie  // whether and how badly it is Byzantine
	// SimOnly and NoProcess say why the fault cannot be injected into real nodes, or into separate processes. They are empty if it
	// can.
	SimOnly, NoProcess string

	Noun      string // what it is called
	One, Many string // what happened to a hospital, or to several
	Means     string
}

// Lie classifies a Byzantine fault by the harm that it does.
type Lie int

// Degrees of harm.
const (
	Honest   Lie = iota
	Harmless     // none, in any federation
	Harmful      // tolerated only with f > 0
	Fatal        // the study ends in any federation
)

// Names of the kinds of fault. All describes them.
const (
	Kill        = "kill"
	Pause       = "pause"
	Disconnect  = "disconnect"
	Partition   = "partition"
	DiskFull    = "disk-full"
	Slow        = "slow"
	Lossy       = "lossy"
	Corrupt     = "corrupt"
	Duplicate   = "duplicate"
	ClockSkew   = "clock-skew"
	Malformed   = "malformed"
	LeaveOut    = "leave-out"
	Equivocate  = "equivocate"
	WrongShare  = "wrong-share"
	WrongOpen   = "wrong-opening"
	BadProof    = "bad-proof"
	FalseUpdate = "false-update"
)

const unmodifiedProgram = "a process runs the program as it is"

// All lists all kinds of faults.
var All = []Kind{
	{Name: Kill, Away: true, Noun: "killed", One: "was killed", Many: "were killed",
		Means: "The program ended without warning, as in a power cut. What it had on its disk is all it came back with."},
	{Name: Pause, Away: true, Noun: "frozen", One: "was frozen", Many: "were frozen",
		Means: "The program stood still, as on a machine that is overloaded or asleep."},
	{Name: Disconnect, Away: true, Noun: "cut off", One: "was cut off", Many: "were cut off",
		Means: "The program ran, and its network was gone."},
	{Name: Partition, Away: true, Noun: "cut in two", One: "was cut off from some of the others", Many: "were cut off from the others",
		Means: "The network fell into two parts. Within each the hospitals reached each other, and nobody in the other part."},
	{Name: DiskFull, Away: true, Noun: "full disk", One: "had a full disk and stopped", Many: "had full disks and stopped",
		Means: "The program could write nothing any more, and ended.", NoProcess: "the processes share this machine's disk"},
	{Name: Slow, Noun: "slow", One: "answered slowly", Many: "answered slowly",
		Means: "Every message was held up for a third of a second."},
	{Name: Lossy, Noun: "bad line", One: "lost half of its messages", Many: "lost half of their messages",
		Means: "Every second message did not leave the hospital."},
	{Name: Corrupt, Noun: "damaged messages", One: "sent damaged messages", Many: "sent damaged messages",
		Means: "Each message was changed on its way."},
	{Name: Duplicate, Mild: true, Noun: "repeated messages", One: "sent each message three times", Many: "sent each message three times",
		Means: "A faulty line may do that."},
	{Name: ClockSkew, Noun: "wrong clock", One: "had a wrong clock", Many: "had wrong clocks",
		Means: "Its deadlines were not those of the others.", SimOnly: "hospitals on one machine share a clock"},
	{Name: Malformed, Lie: Harmless, Noun: "nonsense", One: "sent nonsense", Many: "sent nonsense",
		Means: "It signed messages that mean nothing.", NoProcess: unmodifiedProgram},
	{Name: LeaveOut, Lie: Harmless, Noun: "leaving out", One: "tried to leave another hospital out", Many: "tried to leave others out",
		Means: "It said that it had heard nothing of one of the others.", NoProcess: unmodifiedProgram},
	{Name: Equivocate, Lie: Harmful, Noun: "two stories", One: "told two stories", Many: "told two stories",
		Means: "It signed different messages where there must be one.", NoProcess: unmodifiedProgram},
	{Name: WrongShare, Lie: Harmful, Noun: "false parts", One: "handed out false parts", Many: "handed out false parts",
		Means: "What it gave the others did not fit together.", NoProcess: unmodifiedProgram},
	{Name: WrongOpen, Lie: Harmful, Noun: "false opening", One: "falsified the total", Many: "falsified the total",
		Means: "It gave a false part when the total was opened.", NoProcess: unmodifiedProgram},
	{Name: BadProof, Lie: Harmful, Noun: "false proof", One: "gave a false proof", Many: "gave false proofs",
		Means: "Its proof that its numbers are in order was none.", NoProcess: unmodifiedProgram},
	{Name: FalseUpdate, Lie: Fatal, Noun: "false update", One: "sent a false update", Many: "sent false updates",
		Means: "Its numbers were far from what any patients give.", NoProcess: unmodifiedProgram},
}

// KindOf returns the kind of that name, or the zero Kind.
func KindOf(name string) Kind {
	for _, k := range All {
		if k.Name == name {
			return k
		}
	}
	return Kind{}
}

// Kinds lists the names of all kinds.
func Kinds() []string { return kindsWhere(func(Kind) bool { return true }) }

// ProcessKinds lists the faults that can be injected into a separate process.
func ProcessKinds() []string {
	return kindsWhere(func(k Kind) bool { return k.SimOnly == "" && k.NoProcess == "" })
}

func kindsWhere(match func(Kind) bool) (names []string) {
	for _, k := range All {
		if match(k) {
			names = append(names, k.Name)
		}
	}
	return names
}

// Draw picks kinds from these lists.
var (
	dropoutKinds = kindsFavouring(Kill, func(k Kind) bool { return k.Lie == Honest && !k.Mild })
	lieKinds     = kindsFavouring(Equivocate, func(k Kind) bool { return k.Lie == Harmless || k.Lie == Harmful })
	mildKinds    = kindsWhere(func(k Kind) bool { return k.Mild })
)

// kindsFavouring lists the matching kinds with one of them repeated, so that it is drawn twice as often.
func kindsFavouring(kind string, match func(Kind) bool) []string {
	names := kindsWhere(match)
	return slices.Insert(names, slices.Index(names, kind), kind)
}

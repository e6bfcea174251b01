package trainer

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
)

// Finding is a result of the checks of a training program, by the Python library or by [Audit]. Its other fields decide how it is
// treated, whatever its text says. A packed program has a table [[finding]] for each.
type Finding struct {
	Kind FindingKind `toml:"kind" json:"kind"`
	// Name is that by which a script can accept a difference. A note has one if approvers need it too.
	Name string `toml:"name,omitempty" json:"name"`
	// Claim is what an inconclusive check has left open. Text then has the reason.
	Claim string `toml:"claim,omitempty" json:"claim"`
	Text  string `toml:"text" json:"text"`
	// MixesPatients says that patients influence each other's gradients or metrics, so that epsilon does not hold.
	MixesPatients bool `toml:"mixes_patients,omitempty" json:"-"`
}

// FindingKind says who reads a finding, and whether it refuses a script.
type FindingKind string

// The kinds that approvers read.
const (
	Warning FindingKind = "warning"
	Differs FindingKind = "differs" // from the pooled training: see [Bundle.Refusal]
	Caveat  FindingKind = "caveat"  // that matters only to a study with differential privacy
)

// The kinds that only the program's author reads. [FindingsToPack] turns what approvers need of them into caveats.
const (
	Note       FindingKind = "note"
	Unverified FindingKind = "unverified" // a check of the library gave no answer
	Unchecked  FindingKind = "unchecked"  // the node's trials gave none
)

const (
	maxFindings      = 20
	maxFindingLength = 600 // bytes

	// noteOfUnusedStep names the one note that approvers need too, since the source shows them another loss than the one that trains.
	noteOfUnusedStep = "training_step"

	defaultLoss = "The program's training_step does not fit its batches, so a default loss trains the model in its place."
)

// ReadNodesTable is the advice for a Python program that opens the table's file.
const ReadNodesTable = `Name the relative path at which the program opens its table with --reads PATH, and each node puts its own there.`

// SameExamples is the finding of a rehearsal whose hospitals do not have patients of their own.
const SameExamples = "All hospitals have the same examples, so the figures say nothing about a federation or its " +
	"dropouts. The program probably reads one file at all of them. Let it take each hospital's rows from consilium.patients()."

// VoidsEpsilon follows a finding that mixes patients in a study with differential privacy.
const VoidsEpsilon = "The study's epsilon does not hold for this program, because one patient can change the gradients of all."

// noFinding is the result of a check that has passed.
var noFinding Finding

func warning(text string) Finding          { return Finding{Kind: Warning, Text: text} }
func difference(name, text string) Finding { return Finding{Kind: Differs, Name: name, Text: text} }

// mixing returns the finding as one that voids epsilon.
func (f Finding) mixing() Finding {
	f.MixesPatients = true
	return f
}

func (f Finding) mixesPatients() bool { return f.MixesPatients }
func (f Finding) isUnchecked() bool   { return f.Kind == Unchecked }

// IsInconclusive reports whether a check gave no answer.
func (f Finding) IsInconclusive() bool { return f.Kind == Unverified || f.Kind == Unchecked }

// String words the finding for its readers.
func (f Finding) String() string {
	switch f.Kind {
	case Note:
		return "For the author: " + f.Text
	case Unverified:
		return "It could not be verified that " + f.Claim + ", because " + f.Text
	case Unchecked:
		return "It could not be checked that " + f.Claim + ", because " + f.Text
	}
	return f.Text
}

// FindingsToPack returns the findings that travel with a packed program. Notes are left out, and an inconclusive check loses its reason and
// its remedy, which only the author can act on. An open question matters to differential privacy, whose guarantee depends on the answer.
// So does a replaced loss, since a training on the wrong one spends the budget for good.
func FindingsToPack(all []Finding) (packed []Finding) {
	for _, f := range all {
		switch {
		case f.IsInconclusive():
			f = Finding{Kind: Caveat, Text: "The author's trials left open whether " + f.Claim + "."}
		case f.Kind == Note && f.Name == noteOfUnusedStep:
			f = Finding{Kind: Caveat, Text: defaultLoss}
		}
		if f.Kind != Note && !slices.Contains(packed, f) {
			packed = append(packed, f)
		}
	}
	return packed
}

// findingsToShow words the findings that a study shows.
func findingsToShow(all []Finding, isPrivate bool) (sentences []string) {
	for _, f := range all {
		if f.Kind != Caveat || isPrivate {
			sentences = append(sentences, f.String())
		}
	}
	return sentences
}

// checkFindings limits the findings, which the proposer writes and other hospitals' approvers read.
func (b *Bundle) checkFindings() error {
	for _, f := range b.Findings {
		if !f.isDifference() && !slices.Contains([]FindingKind{Warning, Caveat, Note, Unverified, Unchecked}, f.Kind) {
			return fmt.Errorf("no finding has the kind %.20q and the name %.20q: run `hospital-node program check` again", f.Kind, f.Name)
		}
	}

	isUnfit := func(f Finding) bool {
		return len(f.String()) > maxFindingLength || words.Printable(f.String()) != f.String()
	}
	if len(b.Findings) > maxFindings || slices.ContainsFunc(b.Findings, isUnfit) {
		return fmt.Errorf("a program may have at most %d findings, each a printable text of up to %d bytes: run `hospital-node program "+
			"check` again", maxFindings, maxFindingLength)
	}
	return nil
}

func (b *Bundle) encodeFindings(out *bytes.Buffer) {
	for _, f := range b.Findings {
		out.WriteString("\n[[finding]]\n")
		_ = toml.NewEncoder(out).Encode(f) // it has only text and a flag
	}
}

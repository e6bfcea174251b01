package trainer

import (
	"slices"
	"strings"
)

// This file classifies the sentences in which the checks of a training program report what they have found.
//
// Packed programs and homes store these sentences as plain text. A known difference from the pooled training, and a finding that voids
// a study's differential privacy, end with codes. Notes and inconclusive checks have fixed beginnings, which this package gives to a
// [Finding].

// Beginnings of findings.
const (
	// The packs of releases up to 0.9.0 have no code, so their void epsilon would be missed if these two were reworded.
	MixedGradients = "One patient's gradient depends on the other rows of the hospital's table, "
	MixedTests     = "One test patient's example depends on the other rows of the hospital's table, "

	// Unchecked and Unverified are followed by a claim, ", because ", and the reason why a check gave no answer.
	Unchecked  = "It could not be checked that "
	Unverified = "It could not be verified that "

	// NoteFinding is advice that concerns only the program's author.
	NoteFinding = "For the author: "

	leftOpen = "The author's trials left open whether "

	// unusedStep begins the one note that approvers need too, since the source shows them another loss than the one that trains.
	unusedStep = NoteFinding + "training_step is not used"
)

// defaultLoss is the packed form of the note that begins with unusedStep.
const defaultLoss = "The program's training_step does not fit its batches, so a default loss trains the model in its place."

// CodeMixesPatients ends a finding for which [MixesPatients] holds. It is part of the text, since a pack stores its findings
// as sentences.
const CodeMixesPatients = " [mixes-patients]"

// FindingSentence returns a finding without its codes.
func FindingSentence(text string) string {
	sentence, _ := splitFinding(text)
	return sentence
}

// FindingSentences returns findings without their codes.
func FindingSentences(all []string) (sentences []string) {
	for _, text := range all {
		sentences = append(sentences, FindingSentence(text))
	}
	return sentences
}

// ReadNodesTable is the advice for a Python program that opens the table's file.
const ReadNodesTable = `Name the relative path at which the program opens its table with --reads PATH, and each node puts its own there.`

// SameExamples is the finding of a rehearsal whose hospitals do not have patients of their own.
const SameExamples = "All hospitals have the same examples, so the figures say nothing about a federation or its " +
	"dropouts. The program probably reads one file at all of them. Let it take each hospital's rows from consilium.patients()."

// VoidsEpsilon follows a finding of [MixesPatients] in a study with differential privacy.
const VoidsEpsilon = "The study's epsilon does not hold for this program, because one patient can change the gradients of all."

// MixesPatients reports whether a finding says that patients influence each other's gradients or metrics.
func MixesPatients(text string) bool {
	return strings.HasSuffix(text, CodeMixesPatients) || // which the packs of releases up to 0.9.0 lack
		strings.HasPrefix(text, "One patient's gradient depends on the other rows of the hospital's table, ") ||
		strings.HasPrefix(text, "One test patient's example depends on the other rows of the hospital's table, ")
}

// IsInconclusive reports whether a finding says that a check gave no answer.
func IsInconclusive(text string) bool {
	return strings.HasPrefix(text, Unchecked) || strings.HasPrefix(text, Unverified)
}

// FindingsToPack returns the findings that travel with a packed program. Notes are left out, and an inconclusive check loses its reason and
// its remedy, which only the author can act on.
func FindingsToPack(all []string) (packed []string) {
	for _, text := range all {
		if IsInconclusive(text) {
			claim, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(text, Unchecked), Unverified), ", because ")
			text = leftOpen + claim + "."
		}
		if strings.HasPrefix(text, unusedStep) {
			text = defaultLoss
		}
		if !strings.HasPrefix(text, NoteFinding) && !slices.Contains(packed, text) {
			packed = append(packed, text)
		}
	}
	return packed
}

// findingsToShow returns the findings that a study shows. An open question that was packed matters only to differential privacy, whose
// guarantee depends on the answer. So does a replaced loss, since a training on the wrong one spends the budget for good.
func findingsToShow(all []string, isPrivate bool) []string {
	isForPrivacy := func(text string) bool { return strings.HasPrefix(text, leftOpen) || text == defaultLoss }
	return slices.DeleteFunc(FindingSentences(all), func(text string) bool { return !isPrivate && isForPrivacy(text) })
}

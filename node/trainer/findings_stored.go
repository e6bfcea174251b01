package trainer

import "strings"

// The packs of releases up to 0.18.0 list their findings as sentences, in the key faults. The words below are theirs, and must not
// follow a rewording of today's findings.

// readStoredFinding returns the finding that such a sentence stands for. It shows the same words to the same readers as those releases.
func readStoredFinding(sentence string) Finding {
	text, hasCode := strings.CutSuffix(sentence, " [mixes-patients]")
	f := warning(text)
	for _, name := range differenceNames {
		if text, found := strings.CutSuffix(text, " ["+name+"]"); found {
			f = difference(name, text)
		}
	}

	// Releases up to 0.9.0 wrote no code.
	f.MixesPatients = hasCode ||
		strings.HasPrefix(text, "One patient's gradient depends on the other rows of the hospital's table, ") ||
		strings.HasPrefix(text, "One test patient's example depends on the other rows of the hospital's table, ")

	if f.Kind == Warning && (strings.HasPrefix(text, "The author's trials left open whether ") ||
		text == "The program's training_step does not fit its batches, so a default loss trains the model in its place.") {
		f.Kind = Caveat
	}
	return f
}

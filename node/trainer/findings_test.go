package trainer

import (
	"slices"
	"testing"
)

// These sentences are in stored studies. Do not edit them when a message is reworded.
func TestReleasedWordingsStayRecognised(t *testing.T) {
	for text, mixes := range map[string]bool{
		"One patient's gradient depends on the other rows of the hospital's table, so the training will differ from the pooled one.":   true,
		"One patient's gradient depends on the other rows of the hospital's table, so the training differs from the pooled one unless": true,
		"One test patient's example depends on the other rows of the hospital's table, so the joint metrics will differ":               true,
		"It could not be checked that the program treats each patient independently of the hospital's other rows, because it fails":    false,
		"It could not be verified that the loss is a mean over the examples, because it draws random numbers.":                         false,
	} {
		if MixesPatients(text) != mixes || IsInconclusive(text) == mixes || len(findingsToShow([]string{text}, false)) != 1 {
			t.Errorf("%q is misread or hidden", text)
		}
	}
}

func TestApproversReadOpenQuestionsOnlyUnderPrivacy(t *testing.T) {
	const fault = "The gradient is zero."
	packed := FindingsToPack([]string{NoteFinding + "use --rate.", fault, Unverified + "it is a mean, because it fails. Mend that."})

	for isPrivate, want := range map[bool][]string{false: {fault}, true: {fault, "The author's trials left open whether it is a mean."}} {
		if got := findingsToShow(packed, isPrivate); !slices.Equal(got, want) {
			t.Errorf("with privacy %v, approvers read %q, want %q", isPrivate, got, want)
		}
	}
}

func TestApproversOfAPrivateStudyReadOfAReplacedLoss(t *testing.T) {
	packed := FindingsToPack([]string{NoteFinding + "training_step is not used, because it raises KeyError on a batch of inputs and outcome."})

	for isPrivate, want := range map[bool][]string{false: nil, true: {defaultLoss}} {
		if got := findingsToShow(packed, isPrivate); !slices.Equal(got, want) {
			t.Errorf("with privacy %v, approvers read %q, want %q", isPrivate, got, want)
		}
	}
}

func TestTheCodeOutlivesARewordingAndIsNotShown(t *testing.T) {
	const reworded = "Patients influence each other."
	packed := FindingsToPack([]string{reworded + CodeMixesPatients})

	if !MixesPatients(packed[0]) || MixesPatients(reworded) {
		t.Errorf("%q is not recognised by its code", packed)
	}
	if got := findingsToShow(packed, true); !slices.Equal(got, []string{reworded}) {
		t.Errorf("approvers read %q, want %q", got, reworded)
	}
}

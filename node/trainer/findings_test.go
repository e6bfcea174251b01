package trainer

import (
	"encoding/json"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// These sentences are in stored studies. Do not edit them when a message is reworded.
func TestStoredSentencesKeepTheirMeaning(t *testing.T) {
	const (
		gradients = "One patient's gradient depends on the other rows of the hospital's table, so the training will differ from the pooled one."
		tests     = "One test patient's example depends on the other rows of the hospital's table, so the joint metrics will differ"
		unchecked = "It could not be checked that the program treats each patient independently of the hospital's other rows, because it fails"
		leftOpen  = "The author's trials left open whether it is a mean."
		replaced  = "The program's training_step does not fit its batches, so a default loss trains the model in its place."
	)
	pack := planOf(t, Plan{}).Bundle.Encode()
	for sentence, want := range map[string]Finding{
		gradients:                              warning(gradients).mixing(),
		tests:                                  warning(tests).mixing(),
		gradients + " [mixes-patients]":        warning(gradients).mixing(),
		tests + " [metric] [mixes-patients]":   difference("metric", tests).mixing(),
		"Own weights. [rows] [mixes-patients]": difference("rows", "Own weights.").mixing(),
		"No mean. [loss]":                      difference("loss", "No mean."),
		"Its shape is [3]":                     warning("Its shape is [3]"),
		unchecked:                              warning(unchecked),
		leftOpen:                               {Kind: Caveat, Text: leftOpen},
		replaced:                               {Kind: Caveat, Text: replaced},
	} {
		stored, err := ParseBundle(append([]byte("faults = ["+quote(sentence)+"]\n"), pack...))
		require.NoError(t, err)
		again, err := ParseBundle(stored.Encode())
		require.NoError(t, err)

		if !slices.Equal(stored.Findings, []Finding{want}) || !slices.Equal(again.Findings, stored.Findings) {
			t.Errorf("%q is read as %#v, and then as %#v, want %#v", sentence, stored.Findings, again.Findings, want)
		}
	}
}

func TestAFindingIsTreatedByItsFieldsAndNotByItsWords(t *testing.T) {
	var frame logFields
	require.NoError(t, json.Unmarshal([]byte(`{"faults": ["ignored"], "findings": [
		{"kind": "differs", "name": "loss", "text": "Reworded."},
		{"kind": "warning", "text": "For the author: no note. [rows] [mixes-patients]"},
		{"kind": "later", "text": "Unknown."},
		{"kind": "note", "text": "training_step is not used."},
		{"kind": "note", "name": "training_step", "text": "reworded."},
		{"kind": "unverified", "claim": "all is well, because it is", "text": "of a secret."}]}`), &frame))

	b := planOf(t, Plan{}).Bundle
	b.Findings = FindingsToPack(frame.findings())
	b, err := ParseBundle(b.Encode())
	require.NoError(t, err)

	want := []Finding{difference("loss", "Reworded."), warning("For the author: no note. [rows] [mixes-patients]"), warning("Unknown."),
		{Kind: Caveat, Text: defaultLoss}, {Kind: Caveat, Text: "The author's trials left open whether all is well, because it is."}}
	if !slices.Equal(b.Findings, want) {
		t.Errorf("the pack has %#v, want %#v", b.Findings, want)
	}
}

func TestApproversReadCaveatsOnlyUnderPrivacy(t *testing.T) {
	packed := []Finding{warning("The gradient is zero."), {Kind: Caveat, Text: defaultLoss}}
	for isPrivate, want := range map[bool][]string{false: {packed[0].Text}, true: {packed[0].Text, defaultLoss}} {
		if got := findingsToShow(packed, isPrivate); !slices.Equal(got, want) {
			t.Errorf("with privacy %v, approvers read %q, want %q", isPrivate, got, want)
		}
	}
}

func TestTheFaultsOfRowsVoidEpsilonAndFitAPack(t *testing.T) {
	for _, f := range []Finding{faultOfOwnStatistics, faultOfOwnScale, faultOfResampling, faultOfOwnModel, faultOfOwnLevels,
		faultOfOwnTestRows, fitted{Kind: "loss"}.fault()} {
		if !f.MixesPatients {
			t.Errorf("%q leaves epsilon standing", f)
		}
		require.NoError(t, (&Bundle{Findings: []Finding{f}}).checkFindings())
	}
}

package trainer

import (
	"encoding/json"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

func TestAFindingIsTreatedByItsKindAndNotByItsWords(t *testing.T) {
	var frame logFields
	require.NoError(t, json.Unmarshal([]byte(`{"faults": ["ignored"], "findings": [
		{"kind": "differs", "text": "Reworded."},
		{"kind": "warning", "text": "It differs from the pooled one."},
		{"kind": "note", "text": "a hint."},
		{"kind": "unverified", "claim": "all is well", "text": "of a secret."}]}`), &frame))

	all, certain := frame.printableFaults()
	if want := []string{"Reworded."}; !slices.Equal(certain, want) {
		t.Errorf("certain are %q, want %q", certain, want)
	}
	want := []string{"Reworded.", "It differs from the pooled one.", "The author's trials left open whether all is well."}
	if got := FindingsToPack(all); !slices.Equal(got, want) {
		t.Errorf("the pack has %q, want %q", got, want)
	}
}

func TestAFindingWithoutAKindIsTreatedByItsWords(t *testing.T) {
	frame := logFields{Faults: []string{"The gradient is zero.", "It differs from the pooled one."}}
	if all, certain := frame.printableFaults(); !slices.Equal(all, frame.Faults) || !slices.Equal(certain, frame.Faults[1:]) {
		t.Errorf("the findings are %q, of which %q are certain; want both, and the second", all, certain)
	}
}

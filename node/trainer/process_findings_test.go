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
		{"kind": "differs", "name": "loss", "text": "Reworded."},
		{"kind": "warning", "text": "It differs from the pooled one."},
		{"kind": "note", "text": "a hint."},
		{"kind": "unverified", "claim": "all is well", "text": "of a secret."}]}`), &frame))

	all := frame.printableFaults()
	want := []string{"Reworded. [loss]", "It differs from the pooled one.", "The author's trials left open whether all is well."}
	if got := FindingsToPack(all); !slices.Equal(got, want) {
		t.Errorf("the pack has %q, want %q", got, want)
	}
}

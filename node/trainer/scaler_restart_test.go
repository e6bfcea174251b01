package trainer

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// scalingShell returns the configuration of a program that announces one scaler with these fields, and answers one round.
func scalingShell(t *testing.T, fields, column string, examples int) Config {
	const frames = `{"type":"model","tensors":[{"name":"w","dtype":"F32","shape":[1]}],"bytes":4,` +
		`"scalers":[{"rows":40,%s,"columns":[{"count":40,"mean":60,"variance":9,"uncommon":30%s}]}]}\n\0\0\0\0` +
		`{"type":"update","round":1,"examples":%d,"bytes":4}\n\0\0\0\0`
	script := "printf '" + fmt.Sprintf(frames, fields, column, examples) + "'; exec cat 3>&1 >/dev/null"
	return Config{Number: 1, Command: []string{"sh", "-c", script}, Folder: t.TempDir()}
}

func TestAHospitalAddsOnlyTheValuesThatWereChecked(t *testing.T) {
	const checked = `"digest":"a","checked":true`
	b := &Bundle{}
	require.NoError(t, Inspect(t.Context(), scalingShell(t, checked, "", 40), b, Start{}))
	packed, err := ParseBundle(b.Encode())
	require.NoError(t, err)
	plan, err := NewPlan(Plan{Bundle: packed, Parties: 3})
	require.NoError(t, err)
	plan.Smallest = 10

	// Each call stands for a new start of the node.
	keep := t.TempDir()
	update := func(state []byte, cfg Config) error {
		cfg.Keep = keep
		h := New(t.Context(), plan, cfg)
		defer h.Close()
		_, err := h.Update(state)
		return err
	}

	state := plan.initialState(nil)
	for want, cfg := range map[string]Config{
		"older than 0.16.0": scalingShell(t, `"digest":"a"`, "", 40),
		"out of range":      scalingShell(t, checked, `,"mean":1e30`, 40),
		"fewer than":        scalingShell(t, checked, "", 3),
	} {
		if err := update(state, cfg); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	require.NoError(t, update(state, scalingShell(t, checked, "", 40)))

	var others []*Trainer
	for i := range 3 {
		others = append(others, New(t.Context(), plan, Config{Number: i + 1}))
		others[i].summedScalers = b.scalerInputs
	}
	state, err = poolingRound(t, state, others)
	require.NoError(t, err)
	require.NoError(t, update(state, scalingShell(t, checked, "", 40)))

	trained, _ := fitScalers(t, state, others)
	for when, state := range map[string][]byte{"between the sums": state, "in the training": trained} {
		if err := update(state, scalingShell(t, `"digest":"b","checked":true`, "", 40)); !errors.Is(err, errScalerInputVaries) {
			t.Errorf("other values %s give %v, want %v", when, err, errScalerInputVaries)
		}
	}
}

func TestAScalerNeedsTheSameColumnsAndEnoughValues(t *testing.T) {
	err := firstScalerSum(t, true, func(i int, c *ownColumn) { c.differs = i == 2 })
	if !errors.As(err, &otherColumnsError{}) {
		t.Errorf("another column at one hospital gives %v", err)
	}

	err = firstScalerSum(t, true, func(_ int, c *ownColumn) { c.Count, c.Uncommon = 9, 8 })
	if err == nil {
		t.Error("a column with nine values at each hospital passes")
	}
}

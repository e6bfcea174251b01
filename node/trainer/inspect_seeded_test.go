package trainer

import (
	"fmt"
	"math"
	"os"
	"testing"

	"consilium/internal/test/require"
)

// This program draws its frozen pooler before it reads the study. Hospital 2 draws other values, as another processor would, and
// hospital 3 has another body. Its change is the first value of the pooler that it works with.
const seededPooler = `
import consilium, numpy as np
pooler = np.random.rand(%d).astype("f4")
number = consilium.start()["number"]
frozen = {"body": np.full(50_000, number // 3, "f4"), "pooler": pooler + (number == 2)}
for task in consilium.rounds([*frozen.items(), ("head", np.zeros(1, "f4"))], kinds=dict.fromkeys(frozen, "fixed")):
    body, pooler, head = task.arrays()
    task.answer([body, pooler, head + pooler[0]], 100)
`

func TestSeededFrozenTensorsTravelBesideALocalBody(t *testing.T) {
	s, err := packPython(t, "numpy", fmt.Sprintf(seededPooler, embedded/4+1), Config{})
	require.NoError(t, err)
	s.cfg.Blobs = s.repack(Start{HashFixed: true})
	if len(s.plan.Local) != 1 || s.plan.HashedValues != 50_000 {
		t.Fatalf("%v are sent and %d values are hashed, want the pooler and 50000", s.plan.Local, s.plan.HashedValues)
	}

	s.plan.Parties = 3
	cfg := s.config(2, t.TempDir())
	cfg.Blobs = s.cfg.Blobs
	state, r := s.train(cfg, nil, 1)
	const drawn = 0.5488135 // numpy's first value from the seed 0
	if got := float32At(r.Model, 0); !(math.Abs(got-drawn) <= 1e-5) {
		t.Errorf("hospital 2 has trained with a pooler of %v, want %v", got, drawn)
	}

	whole, err := s.plan.WithFixed(cfg.Keep)
	require.NoError(t, err)
	path := saveModel(t, whole, r.Model)
	_, err = s.plan.ReadStart(path)
	require.NoError(t, err)
	file, err := os.ReadFile(path)
	require.NoError(t, err)
	_, err = readTensors(file, s.plan.Local)
	require.NoError(t, err)

	h := New(t.Context(), s.plan, s.config(3, ""))
	defer h.Close()
	_, err = h.Update(state)
	wantError(t, err, `the frozen tensor "body" differs`)

	s.plan.Files[0].Text = fmt.Sprintf(seededPooler, maxSentFrozen+1)
	s.repack(Start{HashFixed: true})
	if len(s.plan.Local) != 0 || len(s.plan.Findings) != 1 {
		t.Errorf("with a large pooler, %v are sent with the warnings %q, want none and one warning", s.plan.Local, s.plan.Findings)
	}
}

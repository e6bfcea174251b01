package modelfile

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/trainer"
)

func TestOnlyAModelThatHasChangedIsWritten(t *testing.T) {
	name := filepath.Join(t.TempDir(), Chosen)
	b := &trainer.Bundle{Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{50_000}}}}
	values := make([]byte, 4*b.Size())
	require.NoError(t, Write(name, b, values))

	replaced := func() bool {
		before, err := os.Stat(name)
		require.NoError(t, err)
		require.NoError(t, Write(name, b, values))
		after, err := os.Stat(name)
		require.NoError(t, err)
		return !os.SameFile(before, after)
	}

	if replaced() {
		t.Error("the same model is written again")
	}
	values[len(values)-4] = 1
	if !replaced() {
		t.Error("a change in the last weight is not written")
	}
	for _, size := range []int64{1000, 1 << 20} {
		require.NoError(t, os.Truncate(name, size))
		if !replaced() {
			t.Errorf("a file of %d bytes is taken for the model", size)
		}
	}
}

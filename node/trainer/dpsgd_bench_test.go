package trainer

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/protocol"
)

// BenchmarkPrivateRound measures what a private step of ResNet-18's size costs a node, without the program and the secure sum.
func BenchmarkPrivateRound(b *testing.B) {
	const n = 11_181_642
	p, err := NewPlan(Plan{
		Bundle:  &Bundle{Method: methodFit, PerPatient: canClip, Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{n}, Kind: kindWeight}}},
		Privacy: &privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 2},
		Parties: 1,
	})
	require.NoError(b, err)
	encoded, err := p.Apply(p.initialState(nil), protocol.Vector{2*privacy.Most + 2, 1e7})
	require.NoError(b, err)
	s, err := p.decodeState(encoded)
	require.NoError(b, err)

	answer := &update{clippedSums: &clippedSums{gradient: make([]float64, n)}}
	for b.Loop() {
		_, blocks := p.layout(s)
		v, err := encodeBlocks(blocks, answer)
		require.NoError(b, err)
		privacy.AddNoise(v, [32]byte{1})
		_, err = p.Apply(encoded, v)
		require.NoError(b, err)
	}
}

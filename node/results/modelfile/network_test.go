package modelfile

import (
	"encoding/binary"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/fitted"
	"consilium/node/trainer"
)

func TestANetworkHasTheTensorsOfTorch(t *testing.T) {
	file := filepath.Join(t.TempDir(), Chosen)
	require.NoError(t, writeNetwork(file, &fitted.Model{Network: &fitted.Network{
		Columns: []fitted.Standardised{{Mean: 50, SD: 5}, {Mean: 60, SD: 6}},
		Hidden:  []int{2},
		Levels:  []string{"a", "b", "c"},
		Weights: []float64{-1, 11, 12, -2, 21, 22, -3, 31, 32, -4, 41, 42, -5, 51, 52}, // each unit's bias first
	}}))
	data, err := os.ReadFile(file)
	require.NoError(t, err)

	for _, want := range []struct {
		name   string
		shape  []int
		values []float32
	}{
		{"mean", []int{2}, []float32{50, 60}},
		{"sd", []int{2}, []float32{5, 6}},
		{"layers.0.weight", []int{2, 2}, []float32{11, 12, 21, 22}},
		{"layers.0.bias", []int{2}, []float32{-1, -2}},
		{"layers.1.weight", []int{3, 2}, []float32{31, 32, 41, 42, 51, 52}},
		{"layers.1.bias", []int{3}, []float32{-3, -4, -5}},
	} {
		values, err := (&trainer.Bundle{Tensors: []trainer.Tensor{{Name: want.name, DType: "F32", Shape: want.shape}}}).ReadModel(data)
		require.NoError(t, err)

		var got []float32
		for value := range slices.Chunk(values, 4) {
			got = append(got, math.Float32frombits(binary.LittleEndian.Uint32(value)))
		}
		if !slices.Equal(got, want.values) {
			t.Errorf("%s is %v", want.name, got)
		}
	}
}

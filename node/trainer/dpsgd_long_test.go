//go:build long

package trainer

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/protocol"
)

const firstLayerProgram = `
import consilium
from torch import nn
model = nn.Sequential(nn.Linear(19, 128), nn.ReLU(), nn.Linear(128, 64), nn.ReLU(), nn.Linear(64, 1))
consilium.fit(model, inputs=[f"x{j}" for j in range(19)], outcome="y")
`

// The attack of TestTheFirstLayerShowsRowsOnlyWithoutNoise, on whole trainings of a PyTorch program.
func TestTheFirstLayerOfAProgramShowsRowsOnlyWithoutPrivacy(t *testing.T) {
	const columns, units, patients, rounds = 19, 128, 1500, 60

	var tables [][]patientRow
	for hospital := range uint64(4) {
		tables = append(tables, inventRows(hospital, patients, columns))
	}
	all := slices.Concat(tables...)
	s, err := packTorch(t, firstLayerProgram, configOfRows(tables[0], columns))
	require.NoError(t, err)

	rowsRead := func(settings Plan) int {
		settings.Bundle = s.plan.Bundle
		settings.Parties = len(tables)
		settings.Rounds = rounds
		p, err := NewPlan(settings)
		require.NoError(t, err)
		var hospitals []*Trainer
		for i, rows := range tables {
			hospitals = append(hospitals, s.hospital(p, i+1, rows, columns))
		}
		state, err := hospitals[0].Start()
		require.NoError(t, err)

		read := map[int]bool{}
		for round := 0; round <= rounds; round++ {
			// The first layer's gradient follows a few counts, whose number depends on the layout, so the attack tries many offsets.
			sum, next := playRound(t, state, hospitals, round)
			for offset := 0; offset < 16 && round > 0; offset++ {
				weights := sum[offset:]
				biases := sum[offset+units*columns:]
				for j := range units {
					matches := func(row patientRow) bool { return isQuotient(row.x, weights[j*columns:], biases[j]) }
					read[slices.IndexFunc(all, matches)] = true
				}
			}
			state = next
		}

		delete(read, -1)
		return len(read)
	}

	plain := rowsRead(Plan{})
	private := rowsRead(Plan{Settings: Settings{Sampling: 256. / (4 * patients)},
		Privacy: &privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 2}})
	t.Logf("%d rows are read without privacy, and %d at epsilon = 8", plain, private)
	if plain < 10 || private > 0 {
		t.Fail()
	}
}

// playRound returns the sum of a round and the state after it.
func playRound(t *testing.T, state []byte, hospitals []*Trainer, round int) (total protocol.Vector, next []byte) {
	t.Helper()
	p := hospitals[0].Plan
	for i, h := range hospitals {
		if p.dp != nil {
			v, err := h.UpdatePrivately(state, [32]byte{byte(round), byte(i)}, 0)
			require.NoError(t, err)
			total = addWithNoise(t, p, total, v, [32]byte{byte(round), byte(i), 1})
			continue
		}

		v, err := h.Update(state)
		require.NoError(t, err)
		for j := range total {
			v[j] += total[j]
		}
		total = v
	}

	next, err := p.Apply(state, total)
	require.NoError(t, err)
	return total, next
}

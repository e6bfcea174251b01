package trainer

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/protocol"
)

// patientRow is a row of a table with numbers from −1 to 1 and a binary outcome y.
type patientRow struct {
	patient int
	x       []float64
	y       int
	test    bool
}

// inventRows returns a row for each patient. As in real tables, a variable covers only a part of its declared range.
func inventRows(seed uint64, patients, columns int) (rows []patientRow) {
	random := rand.New(rand.NewPCG(seed, 0))
	for patient := range patients {
		row := patientRow{patient: patient, y: random.IntN(2)}
		for j := range columns {
			row.x = append(row.x, math.Round(1000*(0.6*math.Sin(float64(j))+0.1*random.NormFloat64()+0.03*float64(row.y)))/1000)
		}
		rows = append(rows, row)
	}
	return rows
}

func configOfRows(rows []patientRow, columns int) Config {
	layout := tableLayout{Levels: map[string][]string{"y": {"0", "1"}}, Ranges: map[string][2]float64{}}
	var text []byte
	for j := range columns {
		layout.Ranges[fmt.Sprint("x", j)] = [2]float64{-1, 1}
		text = fmt.Append(text, "x", j, ",")
	}
	text = append(text, "y\n"...)

	for _, row := range rows {
		for _, x := range row.x {
			text = fmt.Append(text, x, ",")
		}
		text = fmt.Appendln(text, row.y)
		layout.Test += map[bool]string{false: "0", true: "1"}[row.test]
		layout.Patients = append(layout.Patients, row.patient)
	}
	return Config{Rows: text, layout: layout}
}

func (s *pythonStudy) hospital(p *Plan, number int, rows []patientRow, columns int) *Trainer {
	s.cfg = configOfRows(rows, columns)
	h := New(s.Context(), p, s.config(number, ""))
	s.Cleanup(h.Close)
	return h
}

// The loss raises an exception for a patient whose first value is 0.777.
const neighboursProgram = `
import consilium, torch
from torch import nn

class Patients(torch.utils.data.Dataset):
    def __init__(self, rows): self.rows = rows
    def __len__(self): return len(self.rows)
    def __getitem__(self, i): return torch.tensor([self.rows[i][f"x{j}"] for j in range(3)]), self.rows[i]["y"]

def step(model, batch):
    if (batch[0][:, 0] == 0.777).any():
        raise ValueError("a rare patient")
    return nn.functional.cross_entropy(model(batch[0]), batch[1], torch.tensor([1.0, 50.0]))

learn, test = consilium.patients()
consilium.fit(nn.Sequential(nn.Linear(3, 8), nn.ReLU(), nn.Linear(8, 2)), Patients(learn), test=Patients(test), step=step, micro_batch=8)
`

// Each table has one patient more than the one before. With sampling = 1 that patient is in every batch, and the noise is left out.
func TestNeighbouringTablesRevealTheSameUpToTheSensitivity(t *testing.T) {
	const columns = 3
	ordinary := inventRows(1, 30, columns)
	for i := range 10 {
		ordinary[3*i].test = true
	}
	s, err := packTorch(t, neighboursProgram, configOfRows(ordinary, columns))
	require.NoError(t, err)
	p, err := NewPlan(Plan{Bundle: s.plan.Bundle, Parties: 4, Rounds: 2, Settings: Settings{Sampling: 1},
		Privacy: &privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 2}})
	require.NoError(t, err)

	extreme := func(patient, rows int, x float64, test bool) (all []patientRow) {
		return slices.Repeat([]patientRow{{patient, []float64{x, -x, x}, 1, test}, {patient, []float64{x, x, x}, 0, test}}, rows/2)
	}
	type neighbour struct {
		name  string
		rows  []patientRow
		moves string // the sum that shows the patient
	}
	neighbours := []neighbour{
		{"with 100 extreme rows", extreme(30, 100, 1e6, false), "gradient"},
		{"on whom the loss fails", extreme(31, 2, 0.777, false), "count"},
	}
	if long.Run() {
		neighbours = append(neighbours,
			neighbour{"with NaN", extreme(32, 2, math.NaN(), false), "count"},
			neighbour{"with 100 extreme test rows", extreme(33, 100, 1e6, true), "metrics"},
			neighbour{"with NaN in test rows", extreme(34, 2, math.NaN(), true), ""})
	}

	// The states are those of the first table, so that all tables answer the same questions.
	first := s.hospital(p, 1, ordinary, columns)
	state, err := first.Start()
	require.NoError(t, err)
	var states [][]byte
	var before []protocol.Vector
	for range p.LastRound() + 1 {
		v, err := first.UpdatePrivately(state, [32]byte{}, 0)
		require.NoError(t, err)
		states = append(states, state)
		before = append(before, v)
		state, err = p.Apply(state, v)
		require.NoError(t, err)
	}

	scales := map[string]privacy.Scale{"count": p.dp.count, "gradient": p.dp.gradient, "metrics": p.dp.metrics.Scale}

	// compare returns the largest share of its sensitivity by which each kind of sum has moved.
	compare := func(name string, rows []patientRow) map[string]float64 {
		h := s.hospital(p, 1, rows, columns)
		moved := map[string]float64{}
		defer h.Close()
		for round, state := range states {
			v, err := h.UpdatePrivately(state, [32]byte{}, 0)
			if err != nil || len(v) != len(before[round]) || !slices.Equal(v[:p.Parties], before[round][:p.Parties]) {
				t.Fatalf("%s, round %d: the length, a flag or an error differs: %v\n%s", name, round, err, Last(s.log.Name(), 20))
			}

			at := p.Parties
			for _, kind := range [][]string{{"count"}, {"gradient"}, {"gradient", "metrics"}, {"metrics"}}[round] {
				scale := scales[kind]
				square := 0.0
				for end := at + scale.Length; at < end; at++ {
					square += math.Pow(float64(v[at]-before[round][at]), 2)
				}
				moved[kind] = max(moved[kind], math.Sqrt(square)/float64(scale.Sensitivity))
			}
			before[round] = v
			if at != len(v) {
				t.Errorf("round %d has %d words that no sensitivity covers", round, len(v)-at)
			}
		}
		return moved
	}

	rows := ordinary
	for _, n := range neighbours {
		rows = append(rows, n.rows...)
		moved := compare(n.name, rows)

		unseen := moved["metrics"] // a patient pays for the training or for the test, and never for both
		if n.rows[0].test {
			unseen = moved["count"] + moved["gradient"]
		}
		if max(moved["count"], moved["gradient"], moved["metrics"]) > 1 || unseen != 0 || n.moves != "" && moved[n.moves] < 0.7 {
			t.Errorf("a patient %s moves the sums by these shares of their sensitivities: %v", n.name, moved)
		}
	}

	compare("the empty table", nil) // whether a hospital takes part does not depend on its patients
}

// If one example of a batch alone switches on unit j of the first layer, dW[j] / db[j] is that example. A member knows every sum.
// Sampling and clipping do not prevent that, and the noise for epsilon = 8 does.
func TestTheFirstLayerShowsRowsOnlyWithoutNoise(t *testing.T) {
	const columns, units, patients, rounds = 19, 128, 1500, 20
	const width = columns + 1 // a unit's weights, and then its bias

	p := privatePlan(t, func(p *Plan) {
		layer := Tensor{Name: "layer", DType: "F32", Shape: []int{units, width}, Kind: kindWeight}
		p.Bundle = &Bundle{Method: methodFit, PerPatient: canClip, Tensors: []Tensor{layer}}
		p.Rounds = rounds
		p.Sampling = 256. / (4 * patients)
	})
	counted, err := p.decodeState(privateRound(t, p, p.initialState(make([]byte, 4*p.Size())), 0, 1, 2, 3, 4))
	require.NoError(t, err)
	_, blocks := p.layout(counted)

	all := inventRows(1, p.Parties*patients, columns)
	random := rand.New(rand.NewPCG(1, 1))
	read := map[string]map[int]bool{"exact": {}, "noisy": {}}
	for round := range rounds {
		layer := make([]float64, units*width)
		for i := range layer {
			layer[i] = random.NormFloat64()
		}

		exact := make(protocol.Vector, totalLength(blocks))
		var noisy protocol.Vector
		for h := range p.Parties {
			sums := &clippedSums{gradient: make([]float64, len(layer))}
			for _, patient := range p.dp.Sample([32]byte{byte(round), byte(h)}, patients) {
				p.dp.gradient.Add(sums.gradient, reluGradient(layer, all[h*patients+patient]))
			}

			update, err := encodeBlocks(blocks, &update{hospital: h + 1, clippedSums: sums})
			require.NoError(t, err)
			for i, word := range update {
				exact[i] += word
			}
			noisy = addWithNoise(t, p, noisy, update, [32]byte{byte(round), byte(h), 1})
		}

		for kind, sum := range map[string]protocol.Vector{"exact": exact, "noisy": noisy} {
			for unit := range slices.Chunk(sum[p.Parties:][:len(layer)], width) {
				if row := slices.IndexFunc(all, func(row patientRow) bool { return isQuotient(row.x, unit, unit[columns]) }); row >= 0 {
					read[kind][row] = true
				}
			}
		}
	}

	exact := len(read["exact"])
	noisy := len(read["noisy"])
	t.Logf("%d rows are read without noise, and %d at epsilon = 8", exact, noisy)
	if exact < 10 || noisy > 0 {
		t.Fail()
	}
}

// reluGradient returns a row's gradient of a layer of rectified units, for a loss that is the sum of their outputs with the sign of
// the outcome.
func reluGradient(layer []float64, row patientRow) []float64 {
	input := append(slices.Clone(row.x), 1)
	gradient := make([]float64, len(layer))
	for at := 0; at < len(layer); at += len(input) {
		activation := 0.0
		for k, x := range input {
			activation += layer[at+k] * x
		}
		if activation <= 0 {
			continue
		}
		for k, x := range input {
			gradient[at+k] = float64(1-2*row.y) * x
		}
	}
	return gradient
}

// isQuotient reports whether the weights divided by the bias equal a row to within a fifth of the variables' standard deviation.
func isQuotient(row []float64, weights protocol.Vector, bias int64) bool {
	for k, x := range row {
		if !(math.Abs(float64(weights[k])/float64(bias)-x) < 0.02) {
			return false
		}
	}
	return true
}

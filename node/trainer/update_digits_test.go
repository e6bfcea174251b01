package trainer

import (
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// loneRowsScript has a linear layer of 4 × 50 inputs, of which each hospital uses only its own 50. The hospitals differ in their sizes and
// their classes.
const loneRowsScript = `import consilium, torch
number = consilium.start()["number"] - 1
torch.manual_seed(0)
model = torch.nn.Linear(200, 16, bias=False)
size = [77, 131, 59, 203][number]
x = torch.eye(200)[50 * number + torch.arange(size) % 50] * torch.randn(size, 1)
y = torch.arange(size) % (4 + 3 * number)
loss = torch.nn.CrossEntropyLoss(torch.linspace(1, 3, 16))
consilium.fit(model, torch.utils.data.TensorDataset(x, y), loss=loss, test=[], autocast=torch.bfloat16)
`

// A member divides a column of the sum by each hospital's factor, and takes the hospital that leaves the numbers nearest to bfloat16. This
// one even knows the weights of the hospitals' batches, and tries each factor with and without the program's part.
func TestDigitsOfBfloat16NameNoHospital(t *testing.T) {
	s, err := packTorch(t, loneRowsScript, Config{})
	require.NoError(t, err)
	plan, err := NewPlan(Plan{Bundle: s.plan.Bundle, Settings: Settings{Batch: 200}, Parties: 4, Rounds: 2, Smallest: 10})
	require.NoError(t, err)

	var hospitals []*Trainer
	for number := 1; number <= 4; number++ {
		hospitals = append(hospitals, New(t.Context(), plan, s.config(number, "")))
		defer hospitals[number-1].Close()
	}
	encoded, err := hospitals[0].Start()
	require.NoError(t, err)
	counted, err := plan.decodeState(sum(t, encoded, hospitals))
	require.NoError(t, err)

	// A column belongs to one hospital, so that hospital's own words are the sum there.
	tensor, change := plan.summedTensors(counted)[0], plan.changeBlock(counted)
	var factors []float64
	var sums [4][16 * 200]float64
	for i, h := range hospitals {
		u := h.countedUpdate
		words, err := encodeBlocks([]block{change}, u)
		require.NoError(t, err)
		exactMean(tensor, words, plan.fixedPointUnit(counted, counted, tensor))(sums[i][:], 0)

		share := float64(u.examples) / float64(counted.examples())
		factors = append(factors, share*u.gradientFactor(counted), share*u.denominatorRatio(counted))
	}

	named, columns := 0, 0
	for column := range 200 {
		owner := column / 50
		if sums[owner][column] == 0 { // the batch has no example with that input
			continue
		}

		distances := make([]float64, len(factors))
		for i, factor := range factors {
			for at := column; at < 16*200; at += 200 {
				digits, _ := math.Frexp(sums[owner][at] / factor)
				distances[i] += math.Abs(256*digits - math.Round(256*digits))
			}
		}
		columns++
		if slices.Index(distances, slices.Min(distances))/2 == owner {
			named++
		}
	}

	t.Logf("%d of %d columns are attributed to their hospital", named, columns)
	if columns < 100 || named > columns*5/8 {
		t.Errorf("%d of %d columns are attributed to their hospital, want about a quarter, as by chance", named, columns)
	}
}

package dishonest

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/model"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// cubic is the poster's activation: the sigmoid's Taylor polynomial of degree 3.
var cubic = spdz.Activation{Polynomial: model.Polynomial{Interval: 4, Coefficients: []float64{0.5, 1, 0, -4.0 / 3}}}

// network trains on rows of both parties, half of them each, and opens the weights.
func network(e *spdz.Engine, t spdz.Training, rows int) ([]float64, error) {
	x := table(rows, t.Inputs)
	y := table(rows, 1)
	half := rows / 2
	shapes := []spdz.Shape{{}, {Rows: half, Cols: t.Inputs}, {Rows: half, Cols: t.Inputs}}
	labels := []spdz.Shape{{}, {Rows: half, Cols: 1}, {Rows: half, Cols: 1}}
	at := (e.Self() - 1) * half
	xs, err := e.Input(shapes, x[at*t.Inputs:(at+half)*t.Inputs], 1)
	if err != nil {
		return nil, err
	}
	ys, err := e.Input(labels, y[at:at+half], 1)
	if err != nil {
		return nil, err
	}
	start, err := t.Constant(e, start(t))
	if err != nil {
		return nil, err
	}
	out, err := t.Train(e, e.Stack(xs[1:]...), e.Stack(ys[1:]...), start)
	if err != nil {
		return nil, err
	}
	return out.Weights.Open(e)
}

func start(t spdz.Training) []float64 { return table(t.Size(), 1) }

// inTheClear trains the same network in the clear, and returns how far shares may be from it.
func inTheClear(t testing.TB, c spdz.Training, rows int) (weights, bounds []float64) {
	t.Helper()
	e, err := spdz.Clear(2, spdz.Config{Dishonest: true})
	if err != nil {
		t.Fatal(err)
	}
	start, err := c.Constant(e, start(c))
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.Train(e, e.Constant(rows, c.Inputs, e.Fraction, table(rows, c.Inputs)).Within(1),
		e.Constant(rows, 1, e.Fraction, table(rows, 1)).Within(1), start)
	if err != nil {
		t.Fatal(err)
	}
	weights, err = out.Weights.Open(e)
	if err != nil {
		t.Fatal(err)
	}
	return weights, out.Weights.Errors(e)
}

// table returns numbers in ±½.
func table(rows, cols int) []float64 {
	random := rand.New(rand.NewPCG(uint64(cols), 1))
	list := make([]float64, rows*cols)
	for i := range list {
		list[i] = random.Float64() - 0.5
	}
	return list
}

// The networks of the poster train on oblivious transfer, and end with the weights of the same training in the clear. If a party
// changes any message, the other opens no other weights.
func TestNetworks(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]spdz.Training{
		"logistic": {Network: spdz.Network{Inputs: 2, Output: cubic}, Rate: 0.5, L2: 0.01, Epochs: 2, Limit: 4, Guard: spdz.Halve},
		"hidden": {Network: spdz.Network{
			Inputs:     2,
			Hidden:     []int{2},
			Activation: cubic,
		}, Rate: 0.5, Batch: 2, Epochs: 1, Limit: 4, Guard: spdz.Halve},
	} {
		const rows = 4
		want, bounds := inTheClear(t, c, rows)
		var opened []float64
		code := func(p *party, e *spdz.Engine) error {
			got, err := network(e, c, rows)
			if p.self == 1 {
				opened = got
			}
			for i := range got {
				if err := near(fmt.Sprint(name, ", weight ", i), got[i:i+1], want[i:i+1], bounds[i]); err != nil {
					return err
				}
			}
			return err
		}
		var lengths []int
		report := run(t, 2, interactivetest.Options{
			Tamper: func(from, _, _ int, body []byte) ([]byte, bool) {
				if from == 2 {
					lengths = append(lengths, len(body))
				}
				return body, true
			},
		}, code)
		t.Logf("%s: %d messages, %d rounds, %d bytes", name, len(lengths), report.Rounds, report.Sent[1])
		some := long.Some(t, 41)
		names := slices.Sorted(maps.Keys(ways))
		for number, length := range lengths {
			if length == 0 || !some() {
				continue
			}
			way := names[number%len(names)]
			o := interactivetest.Options{
				Tamper: func(from, _, k int, body []byte) ([]byte, bool) {
					if from == 2 && k == number {
						body = ways[way](bytes.Clone(body))
					}
					return body, true
				},
			}
			opened = nil
			if err := runWith(2, Config{}, o, nil, code).Errors[1]; !cheated(err) {
				t.Errorf("%s, message %d of %d bytes, %s: party 1 ends with %v, and opened %v", name, number, length, way, err, opened)
			}
		}
	}
}

// The forecast before a training equals its real cost.
func TestForecast(t *testing.T) {
	long.SkipIfShort(t)

	c := spdz.Training{
		Network: spdz.Network{Inputs: 3, Hidden: []int{2}, Activation: cubic, Output: cubic},
		Rate:    0.5,
		L2:      0.01,
		Epochs:  1,
		Limit:   4,
		Guard:   spdz.Halve,
	}
	const rows = 10
	code := func(e *spdz.Engine) error { _, err := network(e, c, rows); return err }
	told, err := Forecast(2, spdz.Config{}, code)
	if err != nil {
		t.Fatal(err)
	}
	run(t, 2, interactivetest.Options{}, func(_ *party, e *spdz.Engine) error {
		before := e.Cost()
		err := code(e)
		after := e.Cost()
		t.Logf("%+v was said, %+v to %+v it was", told, before, after)
		if bytes, rounds := after.Bytes-before.Bytes, after.Rounds-before.Rounds; math.Abs(float64(told.Bytes)/float64(bytes)-1) > 0.05 ||
			math.Abs(float64(told.Rounds)/float64(rounds)-1) > 0.25 {
			return fmt.Errorf("%d bytes and %d rounds, not %d and %d", bytes, rounds, told.Bytes, told.Rounds)
		}
		return err
	})
}

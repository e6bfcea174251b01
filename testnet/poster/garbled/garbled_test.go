package garbled

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/gtank/ristretto255"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
)

// ask runs one prediction, and returns the answer and its cost.
func ask(o interactivetest.Options, weights, patient []int) (answer bool, r interactivetest.Report) {
	r = interactivetest.Run(o,
		func(c *interactive.Channel) error { return Garble(c, 2, weights) },
		func(c *interactive.Channel) (err error) {
			answer, err = Evaluate(c, 1, patient)
			return err
		})
	return answer, r
}

// The answer is the sign of the sum, at the ends of the range, and on both sides of 0.
func TestAnswerIsThatInTheClear(t *testing.T) {
	check(t, []int{-Reach, Reach}, []int{-Reach, Reach})
	check(t, []int{-Reach, Reach}, []int{Reach, -Reach})
	random := rand.New(rand.NewPCG(1, 1))
	number := func() int { return random.IntN(2*Reach+1) - Reach }
	for range 5 {
		a, b := number(), number()
		check(t, []int{a, b, 1}, []int{b, -a, 0})
		check(t, []int{a, b, 1}, []int{b, -a, -1})
		check(t, []int{a, b, number()}, []int{number(), number(), number()})
	}
}

func check(t *testing.T, weights, patient []int) {
	t.Helper()
	sum := 0
	for i, w := range weights {
		sum += w * patient[i]
	}
	answer, r := ask(interactivetest.Options{}, weights, patient)
	require.NoError(t, r.Err())
	if answer != (sum >= 0) {
		t.Errorf("%v·%v = %d: answer %v", weights, patient, sum, answer)
	}
}

func TestCostOfThirteenMeasurements(t *testing.T) {
	_, r := ask(interactivetest.Options{}, make([]int, 13), make([]int, 13))
	require.NoError(t, r.Err())
	if bytes := r.Sent[1] + r.Sent[2]; r.Rounds != 3 || r.Messages[1]+r.Messages[2] != 3 || bytes > 163_000 {
		t.Errorf("%d rounds, %d bytes", r.Rounds, bytes)
	}
}

// FuzzMessages replaces messages. Whatever arrives, both parties end, with an error or an answer.
func FuzzMessages(f *testing.F) {
	point := ristretto255.NewGeneratorElement().Bytes()
	f.Add(uint8(0), []byte{})
	f.Add(uint8(0), point)
	f.Add(uint8(1), make([]byte, numberBits*pointSize))
	f.Add(uint8(1), append(make([]byte, (numberBits-1)*pointSize), point...))
	f.Add(uint8(2), make([]byte, numberBits*numberBits*16+1))
	f.Fuzz(func(t *testing.T, which uint8, body []byte) {
		number := uint8(0)
		o := interactivetest.Options{
			Tamper: func(_, _, _ int, sent []byte) ([]byte, bool) {
				if number++; number-1 == which%3 {
					return body, true
				}
				return sent, true
			},
		}
		_, r := ask(o, []int{1}, []int{1})
		for party, err := range r.Errors {
			if err != nil && !errors.Is(err, ErrMalformed) && !errors.Is(err, interactivetest.ErrHung) {
				t.Errorf("party %d: %v", party, err)
			}
		}
	})
}

// BenchmarkPrediction reports the processor time of both hospitals, since other programs keep this machine busy.
func BenchmarkPrediction(b *testing.B) {
	cpu := processor.Time()
	for b.Loop() {
		_, r := ask(interactivetest.Options{}, make([]int, 11), make([]int, 11))
		require.NoError(b, r.Err())
	}
	b.ReportMetric((processor.Time()-cpu).Seconds()*1e3/float64(b.N), "cpu-ms/op")
}

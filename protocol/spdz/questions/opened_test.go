package questions_test

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/sharing/wide"
)

// listener receives every message. If one of four hospitals may be curious, each opening is sent as points of a line: shares of
// degree 1. Everything else is hidden.
type listener struct {
	heard map[int][][]byte // by sender, what it told hospital 4
}

func (l *listener) hear(from, to, _ int, body []byte) ([]byte, bool) {
	if to == 4 {
		l.heard[from] = append(l.heard[from], slices.Clone(body))
	}
	return body, true
}

// opened returns the numbers that opened, in order. Each comes from points of hospitals 1 to 3 on a line, at 0. A message whose
// beginning is the same from all three has a hash, and points of proofs under random ones. Each of their lines has to be zero at
// 0 or at a hospital.
func (l *listener) opened(t *testing.T) (all []wide.Element) {
	t.Helper()
	for k, first := range l.heard[1] {
		bodies := [][]byte{first, l.heard[2][k], l.heard[3][k]}
		const hash = 32
		checks := len(first) > hash && bytes.Equal(first[:hash], bodies[1][:min(hash, len(bodies[1]))]) &&
			bytes.Equal(first[:hash], bodies[2][:min(hash, len(bodies[2]))])
		var points [3][]wide.Element
		fits := true
		for i, body := range bodies {
			if checks {
				body = body[hash:]
			}
			points[i] = make([]wide.Element, len(body)/wide.Size)
			fits = fits && len(bodies[i]) == len(first) && wide.Decode(points[i], body) == nil
		}
		for i := range points[0] {
			if !fits || points[0][i] == points[1][i] {
				continue
			}
			slope := wide.Sub(points[1][i], points[0][i])
			if wide.Sub(points[2][i], points[1][i]) != slope {
				continue
			}
			at := wide.Sub(points[0][i], slope)
			zero := false
			for v, place := at, 0; place <= 4; place, v = place+1, wide.Add(v, slope) {
				zero = zero || v.IsZero()
			}
			if !checks {
				all = append(all, at)
			} else if !zero {
				t.Errorf("message %d tells something in its proofs", k)
			}
		}
	}
	return all
}

// heartGroups is how many numbers the check of the sizes of heart's groups opens, before any sum.
const heartGroups = 20

// TestNothingElseOpens counts what opens in all messages of heart's whole fit. Each sum opens two integers a value, and each step
// the coefficients and two coins, random numbers for the proofs. At the end, the variances open, how well the model fits, and
// zeros that show that there is an inverse.
func TestNothingElseOpens(t *testing.T) {
	dictionary, hospitals := inventedHeart(t)
	all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true},
		"glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)")
	l := &listener{heard: map[int][][]byte{}}
	results, report := run(all, hospitals, interactivetest.Options{Seed: 1, Tamper: l.hear})
	require.NoError(t, report.Err())
	r := results[0]
	const k = 14
	if r.Steps > 6 || r.Solved != r.Steps*k+k+1+k || r.Sums != 2+14+2*13 {
		t.Errorf("%d steps opened %d numbers, beside %d sums", r.Steps, r.Solved, r.Sums)
	}
	if got, want := len(l.opened(t)), heartGroups+2*r.Sums+r.Solved+2*r.Steps; got != want {
		t.Errorf("%d numbers opened, and %d should have", got, want)
	}
}

// TestOpenedOfAnAnswer lists what opens in all messages of heart's whole fit with reveal = "answer". There are three counts, each
// as two integers, and at the end 14 coefficients and their errors. All other openings answer yes or no, by zero or a random
// number.
func TestOpenedOfAnAnswer(t *testing.T) {
	long.SkipIfShort(t)

	dictionary, hospitals := inventedHeart(t)
	all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true, Closed: true},
		"glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)")
	l := &listener{heard: map[int][][]byte{}}
	results, report := run(all, hospitals, interactivetest.Options{Seed: 1, Tamper: l.hear})
	require.NoError(t, report.Err())
	kinds := ""
	var numbers []float64
	for _, v := range l.opened(t) {
		switch x := v.Float(); {
		case v.IsZero():
			kinds += "0"
		case math.Abs(x) < 1<<60:
			kinds += "n"
			numbers = append(numbers, x)
		default:
			kinds += "r"
		}
	}
	const columns = 13
	want := strings.Repeat("r", heartGroups) + // no group is too small
		"n0n0n0n0" + // hospitals with enough patients, rows, hospitals with any, patients
		strings.Repeat("r", 9) + strings.Repeat("0", 51) + // the largest hospital has more rows than each of nine sizes
		"rr" + // a coin for the proof that rows are small
		"0" + // they are
		"0" + strings.Repeat("r", columns) + // there are as many as were counted, and each column varies
		"0" + // there is a unique fit
		strings.Repeat("n", 2*(1+columns))
	if kinds != want {
		t.Errorf("opened: %s\nwant:   %s", kinds, want)
	}
	known := results[0].Known
	estimates := known["0/model/estimates"]
	variances := known["0/model/variances"]
	if len(numbers) != 4+len(estimates)+len(variances) || !slices.Equal(numbers[:4], []float64{4, 740, 4, 740}) {
		t.Fatalf("%v", numbers)
	}
	for i, v := range slices.Concat(estimates, variances) {
		if ratio := numbers[4+i] / v; !(math.Abs(ratio-math.Ldexp(1, math.Ilogb(ratio*1.01))) <= 1e-9*ratio) {
			t.Errorf("number %d is %v, and no coefficient or error", i, numbers[4+i])
		}
	}
}

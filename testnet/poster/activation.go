package poster

import (
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/figure"
	"consilium/internal/base/words"
	"consilium/model"
	"consilium/protocol/spdz"
	"consilium/testnet/input"
)

// This file is `hospital-node model activation`. B is the larger end of the interval, and t = x/B the polynomial's variable.

// ActivationOptions say which polynomial to compute, and where to evaluate it.
type ActivationOptions struct {
	model.ApproximationSettings
	Parties   int    // hospitals that evaluate it on shares
	Threshold int    // this many hospitals together learn nothing
	Values    int    // evaluated side by side: units of a layer times rows
	Out       string // folder for the report and the figures; empty keeps nothing
}

// ActivationReport has a polynomial for an activation function, and its cost on shares. Its fields are a contract.
type ActivationReport struct {
	Function       string          `json:"function"`
	Method         string          `json:"method"`
	Interval       [2]float64      `json:"interval"`
	Degree         int             `json:"degree"`
	Scale          float64         `json:"scale"`          // B
	CoefficientsT  []float64       `json:"coefficients"`   // of powers of t = x/B
	CoefficientsX  []float64       `json:"coefficients_x"` // of powers of x
	MaxError       float64         `json:"max_error"`
	MaxErrorAt     float64         `json:"max_error_at"`
	OutsideError   float64         `json:"outside_error"`
	ErrorCurve     [][2]float64    `json:"error_curve"`   // x, and polynomial less function there
	FixedPoint     *bitsReport     `json:"fixed_point"`   // null: none of up to 60 fractional bits is enough
	FixedPointOfX  *bitsReport     `json:"fixed_point_x"` // the same in powers of x
	Parties        int             `json:"parties"`
	Threshold      int             `json:"threshold"`
	Values         int             `json:"values"`
	ProductRoom    int             `json:"product_room_bits"` // that a product may have on shares
	Horner         *EvaluationCost `json:"horner"`            // null: it does not fit
	ParallelPowers *EvaluationCost `json:"parallel_powers"`
	Files          []string        `json:"files"`
	approximation  *model.Approximation
}

type bitsReport struct {
	FractionBits int `json:"fraction_bits"`
	WholeBits    int `json:"whole_bits"`
	ProductBits  int `json:"product_bits"`
}

// Activation computes a polynomial for an activation function, and counts its cost on shares.
func Activation(opt ActivationOptions) (*ActivationReport, error) {
	r, err := opt.find()
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	return r, opt.write(r)
}

func (f ActivationOptions) find() (*ActivationReport, error) {
	if f.Values < 1 {
		return nil, fmt.Errorf("--values %d: there must be at least 1 value", f.Values)
	}
	m, err := model.Approximate(f.ApproximationSettings)
	if err != nil {
		return nil, err
	}
	horner, room, err := CountEvaluation(m.Polynomial, spdz.Horner, f.Parties, f.Threshold, f.Values)
	if err != nil {
		return nil, err
	}
	powers, _, err := CountEvaluation(m.Polynomial, spdz.Powers, f.Parties, f.Threshold, f.Values)
	if err != nil {
		return nil, err
	}
	places := m.Places(200)
	var curve [][2]float64
	for i, e := range m.Errors(places) {
		curve = append(curve, [2]float64{places[i], e})
	}
	return &ActivationReport{
		Function:       m.Function,
		Method:         m.Method,
		Interval:       [2]float64{m.Low, m.High},
		Degree:         m.Degree,
		Scale:          m.Polynomial.Interval,
		CoefficientsT:  m.Polynomial.Coefficients,
		CoefficientsX:  m.InPowersOfX(),
		MaxError:       m.MaxError,
		MaxErrorAt:     m.MaxErrorAt,
		OutsideError:   m.Outside,
		ErrorCurve:     curve,
		FixedPoint:     bitsOf(m.FixedPoint()),
		FixedPointOfX:  bitsOf(m.FixedPointOfX()),
		Parties:        f.Parties,
		Threshold:      f.Threshold,
		Values:         f.Values,
		ProductRoom:    room,
		Horner:         horner,
		ParallelPowers: powers,
		Files:          []string{},
		approximation:  m,
	}, nil
}

func bitsOf(need model.FixedPointNeed, err error) *bitsReport {
	if err != nil {
		return nil
	}
	r := bitsReport(need)
	return &r
}

// Text returns the report for people.
func (r *ActivationReport) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s on [%g, %g], degree %d, %s\n\n", r.Function, r.Interval[0], r.Interval[1], r.Degree, r.Method)
	fmt.Fprintf(&b, "In a task's [model]:\n  activation = \"polynomial\"\n  interval = %g\n  coefficients = [%s]\n\n", r.Scale,
		joinFloats(r.CoefficientsT))
	fmt.Fprintf(&b, "In powers of x: %s\n\n", joinFloats(r.CoefficientsX))
	fmt.Fprintf(&b, "largest error on the interval   %.3g, at x = %.3g\n", r.MaxError, r.MaxErrorAt)
	fmt.Fprintf(&b, "half a width beyond it          %.3g\n\n", r.OutsideError)
	fmt.Fprintf(&b, "fixed point in powers of x/B    %s\n", r.FixedPoint.text(r.ProductRoom))
	fmt.Fprintf(&b, "fixed point in powers of x      %s\n\n", r.FixedPointOfX.text(r.ProductRoom))
	fmt.Fprintf(&b, "on shares of %d hospitals (threshold %d), %s at once, when x/B is there:\n", r.Parties, r.Threshold,
		words.Count(r.Values, "value"))
	fmt.Fprintf(&b, "  Horner's rule         %s\n  powers side by side   %s\n", costText(r.Horner), costText(r.ParallelPowers))
	if len(r.Files) > 0 {
		fmt.Fprintf(&b, "\nWritten: %s\n", strings.Join(r.Files, ", "))
	}
	return b.String()
}

// text says how many bits are needed, out of the room that a product has on shares.
func (r *bitsReport) text(room int) string {
	switch {
	case r == nil:
		return "more than 60 fractional bits: it does not fit"
	case r.ProductBits > room:
		return fmt.Sprintf("%d fractional bits, %d whole ones; a product has %d and does not fit into the %d that there are",
			r.FractionBits, r.WholeBits, r.ProductBits, room)
	}
	return fmt.Sprintf("%d fractional bits, %d whole ones; a product has %d of the %d that there are", r.FractionBits, r.WholeBits,
		r.ProductBits, room)
}

func costText(c *EvaluationCost) string {
	if c == nil {
		return "does not fit: intermediate values are too large for shares; take a lower degree or a narrower interval"
	}
	return fmt.Sprintf("%s, %s a hospital", words.Count(c.Rounds, "round"), words.Bytes(c.BytesPerParty))
}

func joinFloats(values []float64) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = strconv.FormatFloat(v, 'g', 10, 64)
	}
	return strings.Join(texts, ", ")
}

// write writes the report and its figures.
func (f ActivationOptions) write(r *ActivationReport) error {
	if f.Out == "" {
		return nil
	}
	if err := os.MkdirAll(f.Out, 0o755); err != nil {
		return &input.Error{Cause: err}
	}
	drawings := activationFigures(r.approximation)
	for _, name := range slices.Sorted(maps.Keys(drawings)) {
		files, err := drawings[name].Write(f.Out, name)
		if err != nil {
			return err
		}
		r.Files = append(r.Files, files...)
	}
	return durable.WriteJSON(filepath.Join(f.Out, "report.json"), r)
}

// activationFigures draws the curve and its polynomial, up to half a width beyond the interval, and the error on the interval.
func activationFigures(m *model.Approximation) map[string]figure.Figure {
	half := (m.High - m.Low) / 2
	var around, exact, fit, on, off []float64
	for i := range 601 {
		x := m.Low - half + 4*half*float64(i)/600
		y, _ := m.Polynomial.At(x)
		around = append(around, x)
		exact = append(exact, m.Curve.At(x))
		fit = append(fit, y)
		if x >= m.Low && x <= m.High {
			on = append(on, x)
			off = append(off, y-m.Curve.At(x))
		}
	}
	lowest := math.Inf(1)
	highest := math.Inf(-1)
	for _, y := range exact {
		lowest = min(lowest, y)
		highest = max(highest, y)
	}
	room := (highest - lowest) / 2
	title := fmt.Sprintf("%s, degree %d, %s on [%g, %g]", m.Function, m.Degree, m.Method, m.Low, m.High)
	return map[string]figure.Figure{
		"activation": {
			Title: title, X: "x", Y: "value", YMin: lowest - room, YMax: highest + room,
			Curves: []figure.Curve{{Name: "polynomial", X: around, Y: fit}, {Name: m.Function, X: around, Y: exact, Style: figure.Dashed}},
		},
		"error": {Title: title, X: "x", Y: "polynomial less " + m.Function, Curves: []figure.Curve{{Name: "error", X: on, Y: off}}},
	}
}

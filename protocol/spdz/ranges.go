package spdz

import (
	"cmp"
	"fmt"
	"math"
)

// This file does the public bookkeeping of bit lengths: it refuses a result that could outgrow its mask, and records the widest result of
// each named step for reports. It looks only at bounds. The checks of the secret values themselves are in rangecheck.go.

// Range describes how many of the available bits an intermediate result needs.
type Range struct {
	Name      string  `json:"name"`
	Reach     float64 `json:"reach"`     // bound on the absolute value
	Fraction  int     `json:"fraction"`  // fractional bits before truncation
	Needed    int     `json:"needed"`    // integer and fractional bits together
	Available int     `json:"available"` // Engine.Magnitude
}

// RangeError reports that a result could exceed the available bits. Nothing was sent.
type RangeError struct{ Range }

func (e *RangeError) Error() string {
	return fmt.Sprintf("%s may reach %.3g with %d fractional bits, which takes %d bits of %d; use fewer fraction bits, a smaller "+
		"interval or smaller weights",
		e.Name, e.Reach, e.Fraction, e.Needed, e.Available)
}

// rangeTable keeps the widest range of each name, in order of appearance.
type rangeTable struct {
	list  []Range
	index map[string]int
}

// Name labels the results of the following operations, in Ranges and in errors.
func (e *Engine) Name(name string) { e.name = name }

// Ranges returns the widest range so far for each name.
func (e *Engine) Ranges() []Range { return e.ranges.list }

// checkFits returns a RangeError if a result with this bound and precision is too wide, and otherwise records its range.
func (e *Engine) checkFits(reach float64, fraction int) error {
	needed := fraction
	if reach > 0 {
		needed = math.Ilogb(reach) + 1 + fraction
	}
	r := Range{
		Name:      e.name,
		Reach:     reach,
		Fraction:  fraction,
		Needed:    needed,
		Available: e.magnitude,
	}
	r.Name = cmp.Or(r.Name, "a product")

	if needed > e.magnitude || math.IsNaN(reach) {
		return &RangeError{r}
	}

	t := &e.ranges
	if t.index == nil {
		t.index = map[string]int{}
	}

	at, known := t.index[r.Name]
	switch {
	case !known:
		t.index[r.Name] = len(t.list)
		t.list = append(t.list, r)
	case needed > t.list[at].Needed:
		t.list[at] = r
	}
	return nil
}

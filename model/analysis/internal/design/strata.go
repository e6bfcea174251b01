package design

import (
	"slices"

	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
)

// In a Cox model, age*strata(sex) has a baseline hazard and an effect of age for each sex. It is coded as age*sex, without the main
// effect of sex.

// isOneStratum reports whether a term is strata(x) of one variable. Hospitals have no effects of their own.
func isOneStratum(e formula.Expr) bool {
	return rcall.IsCall(e, "strata") && len(e.Args) == 1 && e.Args[0].Text != "hospital"
}

// interacting expands an operand of an interaction.
func (d *Design) interacting(c rcall.Call, e formula.Expr) ([][]int, error) {
	if !isOneStratum(e) {
		return d.expand(c, e)
	}

	v, err := c.Category(e.Args[0])
	if err != nil {
		return nil, err
	}
	if !slices.Contains(d.Strata, v) {
		d.Strata = append(d.Strata, v)
	}
	if !slices.Contains(c.Coded, v) {
		c.Coded = append(c.Coded, v)
	}

	f := Factor{Name: rcall.Deparse(e), Variable: v, empty: c.Empty[v.Name], stratum: true}
	if name := rcall.Deparse(e.Args[0]); name != v.Name || v.AsNumber { // R labels the strata of a number so
		f.prefix = name + "="
	}

	return [][]int{{d.add(f)}}, nil
}

// isStratum reports whether a term consists of strata alone.
func (d *Design) isStratum(term []int) bool {
	return !slices.ContainsFunc(term, func(f int) bool { return !d.Factors[f].stratum })
}

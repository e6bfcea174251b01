// Package engine defines what all statistical methods have in common. A [Method] turns the shared [State] into the next [Step],
// one secure aggregation, until its result is known. [Concat], [Step.Under], [Step.Over] and [Step.Then] build steps from others.
// A [Spec] adds the variables that a question needs and each [Group] of patients that its sums distinguish, to which the
// disclosure rules are applied first.
//
// Whatever a step sums is revealed to all hospitals. A step's length and its Apply must give the same bits at every hospital, so
// they use +, −, ×, ÷ and √ only, in a fixed order, and wrap a product that is added to in float64(…), as package model explains.
// Local and Result are free of this.
//
// Each package declares the keys of the state that it introduces in its keys.go. Their texts, and the order of the values in a
// sum, are part of the stored format and of the protocol.
package engine

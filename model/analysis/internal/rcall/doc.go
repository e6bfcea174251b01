// Package rcall reads questions that are written as calls in R. [Kinds.Parse] rewrites R's variants into one form, and
// [Kinds.CheckMode] refuses a mode or an option that a [Kind] does not state. The kind's [Reader] then finds its variables
// through a [Call] and its named arguments through [Options].
//
// Terms such as factor(stage), cut(age, …) and I(age/10) become derived variables. Their ranges follow from the dictionary by
// interval arithmetic, so reading a question needs no patient and reveals nothing.
package rcall

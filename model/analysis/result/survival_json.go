package result

import "encoding/json"

// boundFields is the JSON form of [Bounds]. The R and Python clients read a list of points as a data frame, so the bounds are two scalar
// fields and no array. Both are left out where there are none.

type boundFields struct {
	Low  *Number `json:"bound.low,omitempty"`
	High *Number `json:"bound.high,omitempty"`
}

func (b Bounds) fields() boundFields {
	if b == (Bounds{}) {
		return boundFields{}
	}
	return boundFields{&b[0], &b[1]}
}

// MarshalJSON adds the start of the interval and the bounds, where the point has them.
func (p Point) MarshalJSON() ([]byte, error) {
	var start *Number
	if p.Accuracy.Step > 0 {
		start = &p.Start
	}

	type plain Point
	return json.Marshal(struct {
		plain
		Start *Number `json:"start,omitempty"`
		boundFields
	}{plain(p), start, p.Bounds.fields()})
}

// MarshalJSON adds the bounds, if there are any.
func (m Median) MarshalJSON() ([]byte, error) {
	type plain Median
	return json.Marshal(struct {
		plain
		boundFields
	}{plain(m), m.Bounds.fields()})
}

// MarshalJSON adds the bounds, if there are any.
func (e Estimate) MarshalJSON() ([]byte, error) {
	type plain Estimate
	return json.Marshal(struct {
		plain
		boundFields
	}{plain(e), e.Bounds.fields()})
}

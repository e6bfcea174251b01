package cholesky

// TraceOfInverse returns the sum of the eigenvalues of H⁻¹.
//
// Deprecated: sum the squared lengths of [Factors.Forward] of the unit vectors.
func (c *Factors) TraceOfInverse() float64 {
	var trace float64
	unit := make([]float64, c.Order)
	for j := range unit {
		unit[j] = 1
		u := c.Forward(unit)
		trace += Dot(u, u)
		unit[j] = 0
	}
	return trace
}

package trainer

import "bytes"

// A program may answer with the gradient in place of the new weights. That keeps the digits which float32 would lose in subtracting a
// small gradient from a large weight.

// span returns the values whose difference is a hospital's change of the tensor that begins at value at.
func (t *trained) span(s state, tensor Tensor, at int) (before, after []byte) {
	from, to := 4*at, 4*(at+tensor.Size())
	if !t.gradient || !tensor.IsWeight() {
		return s.model[from:to], t.values[from:to]
	}

	if len(t.zeros) < to-from {
		t.zeros = make([]byte, to-from)
	}
	return t.zeros[:to-from], t.values[from:to]
}

// eachWeight calls f with the index of each value that is a weight.
func (b *Bundle) eachWeight(f func(i int)) {
	at := 0
	for _, t := range b.Tensors {
		end := at + t.Size()
		if t.IsWeight() {
			for i := at; i < end; i++ {
				f(i)
			}
		}
		at = end
	}
}

// negateWeights turns a gradient into the direction of descent.
func (b *Bundle) negateWeights(values []byte) {
	for _, t := range b.Tensors {
		tensor := values[:4*t.Size()]
		if values = values[len(tensor):]; t.IsWeight() {
			for sign := 3; sign < len(tensor); sign += 4 {
				tensor[sign] ^= 0x80
			}
		}
	}
}

// modelOf returns the shared tensors after a hospital's change.
func (p *Plan) modelOf(s state, t *trained) []byte {
	if !t.gradient {
		return t.values
	}

	model := bytes.Clone(t.values)
	p.eachWeight(func(i int) { putFloat(model, i, float(s.model, i)+float(t.values, i)) })
	return model
}

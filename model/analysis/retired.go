package analysis

// Retired returns why the question can no longer be computed, with what to write instead, or nil. Such a question is still read, for the
// sake of the stored studies that have asked it.
func (q *Question) Retired() error {
	if n := q.network(); n != nil {
		return n.Retired
	}
	return q.spec.Retired
}

// Retired returns the first error of [Question.Retired].
func (t Together) Retired() error {
	for _, q := range t {
		if err := q.Retired(); err != nil {
			return err
		}
	}
	return nil
}

package study

// ValidatesTestPatients reports whether the study evaluates a given model on the hospitals' test patients alone, and not on all.
func (s *Study) ValidatesTestPatients() bool {
	return s.External != nil && s.External.Validate && s.lineOf("test_fraction") > 0
}

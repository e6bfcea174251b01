package study

import (
	"fmt"

	"consilium/node/trainer/reads"
)

// ExternalReads returns where the study's program opens its hospital's data. It is nil for other programs and studies.
func (s *Study) ExternalReads() *reads.Spec {
	if s.external == nil {
		return nil
	}
	return s.external.bundle.Reads
}

// briefReads adds that the program gets its items as a file. What it gets of a folder depends on the hospital, which describes that itself.
func (s *Study) briefReads(b *Brief) {
	if spec := s.ExternalReads(); spec.IsTable() {
		b.Exact = append(b.Exact, Fact{"Reads", []string{
			fmt.Sprintf("The program gets the study's items as the file %s, which is removed afterwards.", spec.Path),
			"Patient numbers are replaced by serial numbers, and all other columns are empty.",
		}})
	}
}

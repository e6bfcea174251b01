package study

import (
	"fmt"

	"consilium/protocol"
)

// describeAbsence says what consecutive sums reveal about a hospital that misses a round of a training, and how to avoid that. It
// returns nothing if every sum covers all hospitals or has noise, or if the study only validates a model.
func (s *Study) describeAbsence(t protocol.Thresholds) []string {
	coversAll := s.Exposure(t, 0).Aggregate >= s.WithPatients(t.Parties)
	validates := s.External != nil && s.External.Validate
	if coversAll || validates || s.Privacy != nil {
		return nil
	}

	_, all := s.smallestSetRange(t)
	return []string{fmt.Sprintf("If a hospital misses a round, any member can estimate that round's totals over that hospital's patients. "+
		"The remedies are to wait for all hospitals (smallest_set = %d), or differential privacy ([privacy]).", all)}
}

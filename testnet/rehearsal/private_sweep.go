package rehearsal

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/protocoltest"
)

// countMargin is the multiple of the least number of patients that a sweep asks for. Closer to it, the noise of the count would leave many
// runs without a model.
const countMargin = 1.25

// PrivateSweep is a sweep of a network with adaptive = TRUE.
type PrivateSweep struct {
	Network *analysis.PrivateNetwork
	Tables  []*table.Table
	Faults  []protocoltest.Fault
}

// Obstacle returns why the sweep cannot simulate the network, or "", and a sentence on what the study itself would do.
func (s PrivateSweep) Obstacle() (why, study string) {
	question := s.Network.Questions()[0]
	patients := 0
	for _, rows := range s.Tables {
		patients += min(rows.CountPatients(nil), question.Uses(rows).Rows)
	}

	least := s.Network.MinPatients()
	need := fmt.Sprintf("it needs about %s patients, and has %s.", words.Thousands(least), words.Thousands(patients))
	method := fmt.Sprintf("The study itself would learn from all patients by adaptive = TRUE, in up to %d sums", s.Network.Questions().Rounds())
	switch {
	case patients < least:
		return "too few patients", "The study itself would probably end after its count, without a model: " + need
	case float64(patients) < countMargin*float64(least):
		return "too few patients for the count to pass in every run", method + ": " + need
	case len(s.Faults) == 0:
		return "", ""
	}

	sums, steps := s.countRounds()
	isBeyond := func(f protocoltest.Fault) bool { return f.Round >= sums || f.Training && f.Round > steps }
	if i := slices.IndexFunc(s.Faults, isBeyond); i >= 0 {
		return fmt.Sprintf("the fault %s", s.Faults[i]), fmt.Sprintf("%s with %d rounds of training, and end before that fault.", method, steps)
	}
	return "", ""
}

// countRounds trains without noise, since the tables decide whether the sums of the scales are skipped.
func (s PrivateSweep) countRounds() (sums, steps uint64) {
	var err error
	for known := (analysis.Known{}); err == nil && s.Network.Next(known) > 0; sums++ {
		steps = max(steps, uint64(s.Network.Questions().TrainingRound(known)))

		sum := make([]int64, s.Network.Next(known))
		for _, rows := range s.Tables {
			for i, word := range s.Network.Add(known, rows, [32]byte{}) {
				sum[i] += word
			}
		}
		known, err = s.Network.Take(known, sum)
	}
	return sums, steps
}

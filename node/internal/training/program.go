package training

import (
	"consilium/internal/base/curve"
	"consilium/protocol"
)

func (s Source) programReports(state []byte) ([]curve.Report, error) {
	plan, err := s.Study.ExternalPlan(protocol.Thresholds{Parties: 1}) // a state reads the same in any federation
	if err != nil {
		return nil, err
	}

	r, err := plan.Report(state)
	if err != nil || r.Round() == 0 && r.End != curve.Finished { // only a validation finishes without a round of training
		return nil, err
	}
	return []curve.Report{r}, nil
}

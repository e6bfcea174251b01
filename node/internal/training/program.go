package training

import (
	"consilium/internal/curve"
	"consilium/node/results"
)

func (s Source) programReports(state []byte) ([]curve.Report, error) {
	plan, err := s.Study.ExternalPlan(s.Roster.Thresholds())
	if err != nil {
		return nil, err
	}

	r, err := plan.Report(state)
	if err != nil || r.Round() == 0 {
		return nil, err
	}
	return []curve.Report{r}, nil
}

func (s Source) writeProgram(folder string, state []byte) error {
	return results.Site{Dir: s.dir(), Number: int(s.Self)}.Program(folder, s.Study, state)
}

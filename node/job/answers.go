package job

import (
	"time"

	"consilium/model/analysis"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/driver/attendance"
	"consilium/node/results"
	"consilium/node/results/training"
	"consilium/node/study"
)

// Finished returns the results in the final state of a study with questions. If only the report of a training fails, the answers are
// returned with the error.
func (p Place) Finished(s *study.Study, state []byte) (f results.Finished, err error) {
	if f.Page, err = p.Page(s); err != nil {
		return f, err
	}
	f.Title = s.Called()
	f.When = time.Now()
	if f.Answers, err = p.keepAnswers(s, state); err != nil || !s.HasCurve() {
		return f, err
	}

	source := p.trainingSource(s)
	if f.Trainings, err = source.Reports(training.Snapshot{State: state, Attendance: f.Attendance, Finished: true}); err == nil {
		f.Networks, err = source.Networks(state)
	}
	return f, err
}

// Page begins the results of a study with its hospitals and their attendance.
func (p Place) Page(s *study.Study) (page report.Page, err error) {
	page = report.Page{Name: s.Name, Population: s.Population, Dictionary: s.Variables()}
	for _, m := range p.Roster.Members {
		if !s.Helps(m.Name) {
			page.Hospitals = append(page.Hospitals, m.Name)
		}
	}
	page.Attendance, err = attendance.Read(p.Home, s)
	return page, err
}

// keepAnswers returns the answers in the final state of a study. The methods compute them once: from then on they come from the study's
// folder.
func (p Place) keepAnswers(s *study.Study, state []byte) ([]analysis.Answer, error) {
	dir := node.StudyDir(p.Home, s.Hash())
	if stored, err := results.ReadStored(dir); err == nil && stored.IsOf(state) {
		return stored.Answers, nil
	}

	answers, err := Answers(s, state)
	if err != nil {
		return nil, err
	}
	return answers, results.Store(dir, state, answers)
}

// Answers computes the answers in a state. It returns none if the study asks no questions.
func Answers(s *study.Study, state []byte) ([]analysis.Answer, error) {
	if !s.Asks() {
		return nil, nil
	}
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	if s.Privacy != nil && !s.Samples() {
		noisy, err := s.Questions().WithNoise(analysis.Noise{Privacy: s.Privacy.Stated()}) // the scale of the noise is stored in the state
		if err != nil {
			return nil, err
		}
		return noisy.Answer(known), nil
	}
	return s.Questions().Answer(known), nil
}

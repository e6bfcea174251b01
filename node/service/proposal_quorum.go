package service

import (
	"consilium/node/feature"
	"consilium/node/study/catalogue"
	"consilium/node/study/newstudy"
)

// describeColluders says what the key colluders would buy a study, or returns "".
func (s *Service) describeColluders(e *catalogue.Entry) string {
	if !feature.StrictQuorum.Everywhere(s.hospital) {
		return ""
	}
	return newstudy.SuggestColluders(e.Study.Spec, e.Roster.Thresholds())
}

package trainer

import "consilium/model/curve"

// Sections of the state in a study that also keeps the best model of the fullest set: see [curve.Fullest].
const (
	sectionFullest       = "fullest"        // its numbers
	sectionFullestModel  = "fullest model"  // absent while that is sectionBestModel, so that a state grows only after a dropout
	sectionFullestGroups = "fullest groups" // sectionGroups of its round
)

func (s state) fullest() curve.Fullest { return curve.FullestOf(s.sectionFloats(sectionFullest)) }

func (s state) fullestModel() []byte {
	if model := s.section(sectionFullestModel); model != nil {
		return model
	}
	return s.section(sectionBestModel)
}

// choice says which of the two models is the result.
func (s state) choice() curve.Choice {
	if tests := s.sectionFloats(sectionTests); len(tests) == 2 {
		return s.fullest().BesideLast(int(tests[1]), int(tests[0]))
	}
	return s.fullest().Choose(curve.SearchOf(s.sectionFloats(sectionBest)))
}

// trackFullest takes a candidate that the search has judged. It has to run before that candidate replaces sectionBestModel.
func (p *Plan) trackFullest(next state, search curve.Search, candidate curve.Evaluation, model []byte, tally curve.Tally) {
	if !p.Rule.Fullest {
		return
	}

	fullest := next.fullest()
	kept := next.fullestModel()
	if p.Rule.Track(&fullest, search, candidate, tally) {
		kept = model
		next.setSection(sectionFullestGroups, next.section(sectionGroups))
	}
	if fullest.Best.Round == search.Best.Round {
		kept = nil
	}
	next.setSection(sectionFullestModel, kept)
	next.setSectionFloats(sectionFullest, fullest.Numbers()...)
}

// keptRounds returns the rounds whose models a state holds beside the latest.
func (s state) keptRounds() []int {
	rounds := []int{s.sectionInt(sectionBest)}
	if s.section(sectionFullest) != nil {
		rounds = append(rounds, s.sectionInt(sectionFullest))
	}
	return rounds
}

package outcome

import (
	"slices"

	"consilium/model/analysis"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// TrainingOf returns how nodes and rehearsals read a table for some questions, or nil unless all of them are networks. used has their
// variables, or is nil if no dictionary has said yet what a dot stands for.
func TrainingOf(questions, used []string) *table.Training {
	if len(questions) == 0 {
		return nil
	}

	training := &table.Training{Used: used}
	for _, text := range questions {
		call, isNetwork := nnetcall.Read(text)
		if !isNetwork {
			return nil
		}
		training.Decisive = slices.Concat(training.Decisive, call.Outcome.Names(), call.NamesInOptions())
		event, _, _ := unwrap(call.Outcome)
		training.Events = append(training.Events, event.String())
	}
	return training
}

// SetQuestions tells a reader what it needs to know of some questions to judge a table. used is as for [TrainingOf].
func SetQuestions(options *table.Options, questions, used []string) {
	options.Training = TrainingOf(questions, used)
	options.HasStatistics = len(questions) > 0 && options.Training == nil
	options.Events, options.FollowUps = outcomesOf(questions)
}

// outcomesOf returns the left sides of some questions' formulas, without Surv() and the like, and the plain survival times among them.
func outcomesOf(questions []string) (events []string, followUps []table.FollowUp) {
	var visit func(e formula.Expr)
	visit = func(e formula.Expr) {
		if e.Kind == formula.Operator && e.Text == "~" && len(e.Args) == 2 {
			event, times, _ := unwrap(e.Args[0])
			events = append(events, event.String())
			if names := event.Names(); len(times) == 1 && len(names) == 1 {
				followUps = append(followUps, table.FollowUp{Time: times[0], Event: names[0]})
			}
			return
		}
		for _, argument := range e.Args {
			visit(argument)
		}
	}

	for _, text := range questions {
		e, _ := analysis.Parse(text) // the question reports a mistake
		visit(e)
	}
	return events, followUps
}

// Subtracted returns the variables that a single network with filled gaps only subtracts from its dot. Their values do not matter.
func Subtracted(questions []string) []string {
	call, _ := nnetcall.Only(questions)
	if !call.Has("missing") && !call.IsTrue("adaptive") {
		return nil
	}

	names, inputs := call.Subtracted()
	needed := slices.Concat(call.Outcome.Names(), call.NamesInOptions(), inputs.Names())
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(needed, name) })
}

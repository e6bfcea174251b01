// Package repeat predicts when a training will retrace an earlier one that some hospital has missed.
//
// Training is deterministic, so a repeat on the same tables reaches the same models. The guard against differencing then demands the
// earlier set of hospitals at each of them, and a hospital that has returned is left out again. The guard compares the models
// themselves. This package can only compare what people have proposed, so it leaves the refusal to the guard, and warns. The exception is
// a repeat with another value of carry, which the guard cannot recognise (carry.go).
package repeat

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
	"consilium/node/driver/attendance"
	"consilium/node/record"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// remedy says how to avoid the models of the earlier study. Only nnet draws its first model from the seed: a task starts from zero, and
// a program from the model with which it was packed.
func remedy(s *study.Study) string {
	switch s.Kind() {
	case study.Questions:
		change := "another learning rate"
		if nnetcall.DependsOnSeed(s.Questions()) {
			change = "another seed or learning rate"
		}
		return "To avoid that, propose the study with " + change + "."
	case study.Program: // its rounds get new random seeds in each study, which it may or may not use
		return "A program that trains on random batches is not affected. For any other, propose the study with another learning rate."
	}
	return "To avoid that, propose the study with another learning rate."
}

// Comparison compares a study with the earlier ones that a home knows. Without earlier studies its methods find nothing.
type Comparison struct {
	Home    string
	Members *roster.Roster
	Study   *study.Study
	Earlier []*study.Study // those that have begun, the latest last
}

// Warning returns sentences for the approvers of the study, or "" if it retraces no earlier one from which a member was missing.
func (c Comparison) Warning() string {
	for _, e := range c.Earlier {
		if !Retraces(c.Study, e) {
			continue
		}
		if barred := c.exposed(e); barred != nil {
			return fmt.Sprintf("This repeats the training of the study %s, in which %s missed rounds. "+
				"With unchanged tables, the same rounds have to leave out %[2]s again. "+
				"Otherwise comparing the two studies would reveal a hospital's own totals. %s",
				e.Name, words.And(displayed(barred)), remedy(c.Study))
		}
	}
	return ""
}

// exposed returns the members that missed rounds of an earlier study, and have patients in this one, which does not reveal them.
func (c Comparison) exposed(earlier *study.Study) (names []string) {
	missed := absentees(c.Home, earlier)
	for _, m := range c.Members.Members {
		if missed[m.Name] && !c.Study.Helps(m.Name) && !slices.Contains(c.Study.Reveals, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// displayed returns the names of hospitals as a sentence has them.
func displayed(hospitals []string) (names []string) {
	for _, name := range hospitals {
		names = append(names, words.Name(name))
	}
	return names
}

// absentees returns the hospitals that missed rounds of a study. A hospital that was offline has only the attendance that came with
// the result, whereas a study that was stopped or deleted has left only the ledger of sums.
func absentees(home string, s *study.Study) map[string]bool {
	missed := map[string]bool{}
	if a, _ := attendance.Read(home, s); a != nil {
		for _, run := range a.Missing {
			missed[run.Hospital] = true
		}
		return missed
	}

	_ = record.EachSum(home, func(sum store.Sum) { // the guard itself refuses a damaged ledger
		// Sums of metrics have a slash in their names, and hospitals abstain from them without being absent.
		if sum.Study == s.Name && !strings.Contains(sum.At, "/") {
			for _, m := range sum.Missing {
				missed[m.Name] = true
			}
		}
	})
	return missed
}

// Retraces reports whether two studies train through the same models, for as long as both run.
func Retraces(a, b *study.Study) bool {
	if !areComparable(a, b) {
		return false
	}

	switch a.Kind() {
	case study.Questions: // with and without carried gradients, the weights are rounded differently
		return slices.ContainsFunc(sharedNetworks(a, b, isSameCall), func(q *analysis.Question) bool {
			return carries(a) == carries(b) || !canCarry(q)
		})
	case study.Task:
		return !usesNewton(a) && reflect.DeepEqual(taskRecipe(a), taskRecipe(b))
	case study.Program:
		recipe := programRecipe(a)
		return recipe != nil && reflect.DeepEqual(recipe, programRecipe(b))
	}
	return false
}

// areComparable reports whether two studies are of one kind and about the same patients, and have no noise, which leads to other models.
func areComparable(a, b *study.Study) bool {
	return a.Kind() == b.Kind() && a.Privacy == nil && b.Privacy == nil && a.Population == b.Population
}

// usesNewton reports whether a task is fitted by Newton's method. All its sums count as first sums, which every study shares, so no
// change of its settings would let another hospital in.
func usesNewton(s *study.Study) bool {
	return cmp.Or(s.Trainer, s.ModelTask().Training.Trainer) == "newton"
}

// taskRecipe returns the settings that determine the models of a task.
func taskRecipe(s *study.Study) []any {
	return []any{s.ModelTask(), s.Trainer, s.Rate, s.LocalEpochs, s.L2, s.TestFraction, s.Seed}
}

// programRecipe returns what determines the models of a program, or nil if the study trains none. It leaves out what a check of the
// program has found, which differs between releases.
func programRecipe(s *study.Study) []any {
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1}) // the program is the same in any federation
	if err != nil || plan.Validate {
		return nil
	}

	settings := plan.Settings // with their defaults
	settings.File = ""
	settings.EvaluateEvery = 0
	recipe := []any{settings, plan.Run, plan.Files, plan.Untrained, s.TestFraction}

	if start := s.StartModel(); start != nil { // its name may refer to another model by now
		recipe = append(recipe, start.SHA256)
	}
	if settings.Schedule == "cosine" || plan.Loop != nil && plan.Loop.HasSchedule() { // every step's rate then depends on the number of rounds
		recipe = append(recipe, plan.Rounds)
	}
	return recipe
}

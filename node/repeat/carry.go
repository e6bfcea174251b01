package repeat

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
	"consilium/node"
	"consilium/node/driver"
	"consilium/node/rounds"
	"consilium/node/study"
)

// One network with and without carried gradients reaches weights that differ in their last bits only, until a hospital is absent. The
// guard takes these for different models, so two studies could sum them with and without that hospital. Equal sets would not help: the
// sum that carries the absentee's gradient differs from the other by just that gradient. A repeat must therefore keep the value of carry.

// CarryError refuses a study that changes the value of carry in repeating a training.
type CarryError struct {
	Earlier   string   // the name of that training's study
	Carried   bool     // its value of carry
	Hospitals []string // that would be exposed

	wereAbsent bool     // they missed rounds of the earlier study; otherwise they may miss rounds of this one
	hasBoth    bool     // another earlier study has the other value, so that changing it would not help
	isUnseeded bool     // another seed would lead to the same models
	revealed   []string // by the study already
}

func (e *CarryError) Error() string {
	risk := fmt.Sprintf("it repeats the training of the study %s with another value of carry. If a hospital missed a round, comparing "+
		"the two would reveal its own totals", e.Earlier)
	if e.wereAbsent {
		names := displayed(e.Hospitals)
		risk = fmt.Sprintf("it repeats the training of the study %s, in which %s missed rounds, with another value of carry. Comparing "+
			"the two would reveal %s", e.Earlier, words.And(names), rounds.OwnTotals(names))
	}

	change := "another seed"
	if e.isUnseeded {
		change = "another learning rate"
	}
	advice := fmt.Sprintf("Write carry = %v, or choose %s", e.Carried, change)
	if e.hasBoth {
		advice = "Choose " + change
	}
	return fmt.Sprintf(`%s. %s, or accept the disclosure with reveals = ["%s"]`, risk, advice,
		strings.Join(slices.Concat(e.revealed, e.Hospitals), `", "`))
}

// Carried returns the value of carry that the study inherits, or nil if it repeats no network to which that key applies.
//
// A training without known absences counts too: this home may be the absentee's, which has not seen the sums that it missed, and an
// absence from the repeat would leak in the same way. Where earlier studies disagree, the latest with absences decides, or else the latest.
func (c Comparison) Carried() (carried *bool) {
	for _, e := range slices.Backward(c.Earlier) {
		if !c.dependsOnCarry(e) {
			continue
		}
		if c.exposed(e) != nil {
			return new(carries(e))
		}
		if carried == nil {
			carried = new(carries(e))
		}
	}
	return carried
}

// CheckCarry returns a *CarryError if the study would expose a hospital that missed rounds of an earlier one or, where none did, a
// hospital that may miss rounds of this one. A study that has had a round in this home passes, so that what an earlier release has begun
// can finish.
func (c Comparison) CheckCarry() error {
	refusal := c.findExposure()
	if refusal == nil {
		return nil
	}
	if _, hasBegun, _ := driver.ReadReached(node.StudyDir(c.Home, c.Study.Hash())); hasBegun {
		return nil
	}

	refusal.revealed = c.Study.Reveals
	refusal.isUnseeded = !nnetcall.DependsOnSeed(c.Study.Questions())
	refusal.hasBoth = slices.ContainsFunc(c.Earlier, func(e *study.Study) bool { return carries(e) == carries(c.Study) && c.dependsOnCarry(e) })
	return refusal
}

// findExposure returns whom the change of carry exposes, or nil. A certain disclosure takes precedence over a possible one.
func (c Comparison) findExposure() (possible *CarryError) {
	for _, e := range c.withOtherCarry() {
		if exposed := c.exposed(e); exposed != nil {
			return &CarryError{Earlier: e.Name, Carried: carries(e), Hospitals: exposed, wereAbsent: true}
		}

		// A study that reveals the earlier absentees has done what that refusal asks for, and its approvers get the CarryWarning.
		missed := absentees(c.Home, e)
		isAccepted := slices.ContainsFunc(c.Study.Reveals, func(name string) bool { return missed[name] })
		if atRisk := c.mayBeAbsent(); atRisk != nil && !isAccepted {
			possible = &CarryError{Earlier: e.Name, Carried: carries(e), Hospitals: atRisk}
		}
	}
	return possible
}

// mayBeAbsent returns the members with patients that a sum of the study can leave out, and that the study does not reveal.
func (c Comparison) mayBeAbsent() (names []string) {
	t := c.Members.Thresholds()
	if c.Study.Exposure(t, 0).Aggregate >= c.Study.WithPatients(t.Parties) {
		return nil
	}

	for _, m := range c.Members.Members {
		if !c.Study.Helps(m.Name) && !slices.Contains(c.Study.Reveals, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// CarryWarning returns sentences for the approvers of a study that changes the value of carry in a repeat, or "".
func (c Comparison) CarryWarning() string {
	others := c.withOtherCarry()
	if len(others) == 0 {
		return ""
	}
	return fmt.Sprintf("This repeats the training of the study %s with another value of carry. "+
		"If a hospital misses a round of either, comparing the two can reveal its own totals.", others[0].Name)
}

// withOtherCarry returns the earlier studies that the study repeats with the other value of carry.
func (c Comparison) withOtherCarry() []*study.Study {
	return slices.DeleteFunc(slices.Clone(c.Earlier), func(e *study.Study) bool { return carries(e) == carries(c.Study) || !c.dependsOnCarry(e) })
}

// dependsOnCarry reports whether the study may repeat a network of an earlier one to which the key carry applies.
func (c Comparison) dependsOnCarry(earlier *study.Study) bool {
	s := c.Study
	return s.Kind() == study.Questions && areComparable(s, earlier) && sharedNetworks(s, earlier, mayCarryAlike) != nil
}

func carries(s *study.Study) bool { return s.Carry != nil && *s.Carry }

func canCarry(q *analysis.Question) bool { return analysis.Together{q}.CanCarry() }

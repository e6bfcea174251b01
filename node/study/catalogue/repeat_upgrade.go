package catalogue

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
)

// After an upgrade, the same command may give other files than before, and no table of what each release wrote is kept. So any likeness to
// a study of an earlier release stops a proposal, until its author says Request.Again.

// UpgradeError stops a proposal that may repeat a study of an earlier release.
type UpgradeError struct {
	Earlier *Entry
	shared  string // "name", "question", "program command" or "outcome"
	private bool   // the proposal has noise
	retired error  // why the proposal would be refused even with Request.Again, or nil
}

func (e *UpgradeError) Error() string {
	if e.retired != nil {
		return e.retired.Error()
	}

	risk := "A second study can reveal more than either does alone"
	if e.Earlier.Study.Spec.Privacy != nil {
		risk = "A second private study spends the budget again"
	} else if e.private && e.Earlier.Study.Spec.TrainsExactly() {
		risk = "That study had no noise, for which a command now says --exact. This one would be private, and spend the budget"
	}
	return fmt.Sprintf("nothing was proposed, because the study %s, of an earlier release, has the same %s: see `hospital-node study show "+
		"%.12s`. %s. To propose it all the same, add --again (again=True in Python, again = TRUE in R)", e.Earlier, e.shared, e.Earlier.Hash, risk)
}

// CheckUpgrade returns an [UpgradeError] if the files of a new proposal resemble a study of an earlier release that has begun, or still
// can. Files that this release has proposed before pass, and so do invalid ones, whose proposal gives the reason.
func (c *Catalogue) CheckUpgrade(files map[string][]byte) error {
	written := files[proposal.StudyFile]
	spec, err := study.Parse(written, func(name string) ([]byte, error) { return files[name], nil })
	if err != nil {
		return nil
	}
	subjects := subjectsOf(spec, files)

	var found error
	for _, e := range c.Entries {
		if e.Study == nil {
			continue
		}
		stored := subjectsOf(e.Study.Spec, e.Study.Proposal.Files)
		isOpen := e.State == proposal.Asked || e.State == proposal.Waiting

		switch shared := slices.IndexFunc(subjects, func(s subject) bool { return slices.Contains(stored, s) }); {
		case shared < 0:
		case !e.Study.Spec.IsFromEarlierRelease():
			if slices.Equal(stored, subjects) && e.HasStudyFile(written) {
				return nil
			}
		case isOpen || e.State == proposal.Finished || e.Study.Begun():
			found = &UpgradeError{Earlier: e, shared: subjects[shared].kind, private: spec.Privacy != nil, retired: spec.RetiredIfNew()}
		}
	}
	return found
}

// subject is something by which a study is recognised in any release.
type subject struct{ kind, value string }

// subjectsOf lists a study's subjects. A question counts by its function, outcome and variables, which no spelling changes. Its text counts
// too, since this release may refuse a stored one.
func subjectsOf(s *study.Study, files map[string][]byte) []subject {
	all := []subject{{"name", s.Name}}
	for _, title := range slices.Sorted(maps.Keys(s.Analysis)) {
		if call, isNetwork := nnetcall.Read(s.Analysis[title]); isNetwork {
			all = append(all, outcomeOf(call.Outcome.Names()...))
		} else {
			all = append(all, subject{"question", strings.ToLower(study.CanonicalQuestion(s.Analysis[title]))})
		}
	}
	if s.Asks() {
		for _, q := range s.Questions() {
			function, outcome := q.Topic()
			all = append(all, subject{"question", fmt.Sprintf("%s(%s ~ %s)", function, setOf(outcome), setOf(q.Variables()))})
		}
	}

	if s.Task != "" {
		all = append(all, subject{"question", s.Task})
	}
	if s.Kind() != study.Program {
		return all
	}
	if b, err := trainer.ParseBundle(files[s.External.File]); err == nil {
		all = append(all, subject{"program command", fmt.Sprintf("%q", b.Run)})
		if b.Outcome != "" {
			all = append(all, outcomeOf(b.Outcome))
		}
	}
	return all
}

// outcomeOf disregards the spelling of an outcome's variables, and which of its levels is the event.
func outcomeOf(variables ...string) subject { return subject{"outcome", setOf(variables)} }

// setOf returns the same text for the same variables in any order and spelling.
func setOf(variables []string) string {
	var names []string
	for _, v := range variables {
		names = append(names, table.VariableName(v))
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " ")
}

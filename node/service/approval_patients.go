package service

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// describePatients reports how many of this hospital's patients a study would use. The counts do not leave the hospital.
func describePatients(j *job.Job) string {
	switch {
	case j.Rows == 0 && j.Work != nil:
		return "invented patients"
	case j.Study.ExternalReads().IsFolder():
		return "all whose data are in your folder. Your table is not used."
	case j.Rows == 0 && j.Study.Variables() == nil:
		return "not used: the program finds its data by itself, where this hospital lets it"
	case j.Used == 0 && j.Patients == nil && j.Work == nil:
		return "" // Shown.Reasons explains this
	}
	text := fmt.Sprintf("%s of %s patients.", words.Thousands(j.Used), words.Thousands(j.Rows))
	if used, all := countRepeated(j); all > 0 {
		text = words.SomeRowsOf(j.Used, used, j.Rows, all) + "."
	}

	if j.Returning > 0 {
		text += fmt.Sprintf(" It leaves out %s who may have been in an earlier table.", words.Thousands(j.Returning))
	}
	for _, m := range j.Missing {
		text += fmt.Sprintf(" %s is missing for %s.", labelOf(j.Study, m.Variable), words.Thousands(m.Rows))
	}
	return text
}

// countRepeated counts the distinct patients that a study uses, and those in the table, if some patients have several rows.
// Otherwise both are 0.
func countRepeated(j *job.Job) (used, all int) {
	if j.Counts.Patients >= j.Rows {
		return 0, 0
	}
	return j.Counts.Used, j.Counts.Patients
}

// describeOutOfRange warns of this hospital's values outside a study's ranges, and says how to get wider ones.
func describeOutOfRange(p *proposal.Study, j *job.Job) []string {
	if j.OutOfRange == nil {
		return nil
	}
	if j.Patients != nil && j.Patients.Replaced != nil { // a second study with other ranges could reveal the replaced patients
		return append(slices.Clone(j.OutOfRange), outofrange.OnlyHere)
	}

	action := "propose"
	if p.By != j.Self {
		action = "ask " + words.Name(j.Roster.Name(p.By)) + " to propose"
	}
	advice := "If the values are right, " + action + " the study again with a wider range or more levels."
	return slices.Concat(j.OutOfRange, []string{advice, outofrange.OnlyHere})
}

// describeOutcomes warns of a network whose numeric outcome looks like classes in this hospital's table.
func describeOutcomes(j *job.Job) []string {
	if j.Patients == nil {
		return nil
	}

	questions := slices.Sorted(maps.Values(j.Study.Analysis))
	return outcome.Warnings(outcome.DraftOptions(questions).Outcomes, []*table.Table{j.Patients}, false)
}

func labelOf(s *study.Study, variable string) string {
	d, _ := s.Reads()
	if v := d.Find(variable); v != nil && v.Label != "" {
		return v.Label
	}
	return variable
}

// countCache caches how many patients each study uses, because reading a table takes seconds.
type countCache struct {
	sync.Mutex
	known map[string][3]int // rows used, rows, and patients if some have several rows; by table and study
}

// get returns the counts of a study on the current table, making its job if they are not cached.
func (c *countCache) get(ctx context.Context, s *Service, study *proposal.Study) (used, all, patients int) {
	t, err := tables.Current(ctx, s.hospital.Home)
	if err != nil {
		return 0, 0, 0 // the approval text reports the error
	}

	c.Lock()
	defer c.Unlock()
	known, ok := c.known[t.Hash+study.ID.String()]
	if !ok {
		j, _ := job.New(ctx, s.place(), study.Spec, "") // likewise
		known = c.putLocked(t.Hash, study, j)
	}
	return known[0], known[1], known[2]
}

func (c *countCache) putLocked(table string, study *proposal.Study, j *job.Job) [3]int {
	// Emptying the cache bounds it, and costs only the reading of tables again.
	if c.known == nil || len(c.known) > 1000 {
		c.known = map[string][3]int{}
	}
	_, patients := countRepeated(j)
	c.known[table+study.ID.String()] = [3]int{j.Used, j.Rows, patients}
	return c.known[table+study.ID.String()]
}

// put caches the counts of a job that was made for another purpose.
func (c *countCache) put(study *proposal.Study, j *job.Job) {
	c.Lock()
	defer c.Unlock()
	c.putLocked(j.Table.Hash, study, j)
}

// describeMissingTables warns of other members that have no table and are not listed as helpers, since the study would wait for
// them, or spend its dropouts on them. Where the remaining hospitals suffice, it suggests the keys that make them helpers.
func (s *Service) describeMissingTables(p *proposal.Study, state proposal.State) string {
	trains := p.Spec.Kind() == study.Program && p.Spec.Variables() != nil
	var names []string
	for _, party := range s.hospital.Others() {
		if name := s.hospital.Name(party); s.Hospital(party).NoTable && (p.Spec.Asks() || trains) && !p.Spec.Helps(name) {
			names = append(names, name)
		}
	}

	if names == nil || state != proposal.Asked && state != Draft {
		return ""
	}
	effect := "the study waits for one"
	if p.Needs <= s.hospital.Parties()-len(names) {
		effect = "will be missing throughout. So fewer hospitals may drop out, or none"
	}
	text := fmt.Sprintf("%s %s no table, and %s.", words.And(words.Names(names)), words.Plural(len(names), "has", "have"), effect)

	// with counts the hospitals that would be left with patients. Two can compute only regressions, on shares, and one nothing.
	reveal := ""
	with := p.Spec.WithPatients(s.hospital.Parties()) - len(names)
	switch {
	case with < 2, with == 2 && (trains || p.Spec.Privacy != nil || !p.Spec.Questions().Regressions()):
		return text
	case with == 2:
		reveal = fmt.Sprintf("reveal = %q and ", study.RevealCoefficients)
	}

	helpers := slices.Concat(names, p.Spec.Helpers)
	text += fmt.Sprintf("\nTo let %s help without patients, propose it again with %shelpers = [\"%s\"].",
		words.Plural(len(names), "it", "them"), reveal, strings.Join(helpers, `", "`))
	if p.Spec.Asks() || p.Spec.Kind() == study.Program { // tasks have no such flag
		text += " The flag for a helper is --helper NAME."
	}
	return text
}

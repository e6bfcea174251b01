package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// describeTable fills in which version of this hospital's table a study reads, and returns the line about its patients. For a study that
// has begun, the record has the last word, because it outlives the snapshot.
func (s *Shown) describeTable(ctx context.Context, j *job.Job) (patients string) {
	began := s.Provenance.Entry.History().Last(record.Began)
	isBound := tables.Begun(node.StudyDir(j.Home, j.Study.Hash()))

	if began.Table != "" || !s.State.Closed() {
		s.Provenance.Replaced = describeReplaced(s.Provenance.Entry, cmp.Or(began.Table, j.Table.Hash))
	}

	switch {
	case isBound && j.Table.File == "" && began.Table != "":
		s.Provenance.Table = fmt.Sprintf("a snapshot that has been removed (%.12s)", began.Table)
	case j.Table.File == "":
	case isBound:
		s.Provenance.Table = tables.Describe(j.Table)
	case !s.State.Closed():
		s.Provenance.Table = tables.Describe(j.Table)
		s.Provenance.Stale = tables.Stale(ctx, j.Home, j.Table)
		s.Repeats = append(s.Repeats, describeRefresh(s.Provenance.Entry, j)...)
	case s.State == proposal.Finished: // it ran without this home, or after its backup, so today's table says nothing about it
		s.setCounts(0, 0)
		return ""
	}

	// Releases up to 0.11.0 also counted the rows that the questions left out, so the snapshot knows better while it exists.
	isRecounted := began.Counts == nil && j.Table.Hash == began.Table && j.Used > 0
	if began.Table == "" || !s.State.Closed() || began.Rows == j.Rows && (began.RowsUsed == j.Used || isRecounted) {
		return describePatients(j)
	}

	s.setCounts(began.RowsUsed, began.Rows)
	switch {
	case began.Counts == nil:
		return fmt.Sprintf("at most %s of %s patients.", words.Thousands(s.Used), words.Thousands(s.All))
	case began.Counts.Patients < began.Rows:
		s.UsedPatients = began.Counts.Used
		s.AllPatients = began.Counts.Patients
		return words.SomeRowsOf(s.Used, s.UsedPatients, s.All, s.AllPatients) + "."
	}
	return fmt.Sprintf("%s of %s patients.", words.Thousands(s.Used), words.Thousands(s.All))
}

// setCounts replaces all that a job has counted.
func (s *Shown) setCounts(used, all int) {
	s.Used = used
	s.All = all
	s.UsedPatients = 0
	s.AllPatients = 0
	s.Missing = nil
}

// describeRefresh warns if an exact study repeats the sums of one that read another version of this hospital's table. No hospital can
// tell whether the others have refreshed their tables too. If none has, the difference is this hospital's alone.
func describeRefresh(e *catalogue.Entry, j *job.Job) []string {
	if j.Study.Privacy != nil {
		return nil
	}

	compared := map[string]bool{}
	for _, earlier := range slices.Backward(e.Catalogue.Entries) {
		history := earlier.History()
		version := history.Last(record.Began).Table
		if compared[version] || earlier.Study.Spec.Privacy != nil || !history.Has(record.Round) || !sharesSums(j.Study, earlier.Study.Spec) {
			continue
		}

		compared[version] = true
		if tables.HasChanged(j.Home, j.Table, version) {
			return []string{
				fmt.Sprintf("Your table has changed since the study %s, which used the same items.", earlier),
				"If no other hospital's table has changed, the two results reveal the totals of your new or changed patients.",
				"Before you approve, ask whether the others have refreshed their tables, too.",
			}
		}
	}
	return nil
}

// sharesSums reports whether two studies ask the same question, or one reads all variables of the other.
func sharesSums(a, b *study.Study) bool {
	fewer := a.VariablesRead()
	more := b.VariablesRead()
	if len(fewer) > len(more) {
		fewer, more = more, fewer
	}

	isNested := len(fewer) > 0 && !slices.ContainsFunc(fewer, func(name string) bool { return !slices.Contains(more, name) })
	return isNested || a.Repeats(b) != nil
}

// describeNewerTable returns sentences on what has happened to this hospital's table since a study began.
func describeNewerTable(ctx context.Context, home string, e *catalogue.Entry) (sentences []string) {
	version := e.History().Last(record.Began).Table
	now, found := tables.Latest(home)
	if !found || version == "" {
		return nil
	}

	if tables.HasChanged(home, now, version) {
		sentences = append(sentences, "This hospital's table has changed since. It is now "+tables.Describe(now)+".")
	}
	if stale := tables.Stale(ctx, home, now); stale != "" {
		sentences = append(sentences, stale)
	}
	return sentences
}

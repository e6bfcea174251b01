package job

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/holdout"
	"consilium/node"
	"consilium/node/memory"
	"consilium/node/policy"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer/reads"
	"consilium/protocol"
)

// Limits describes how this hospital's disclosure rules affect the study. The text depends on its patients, and must not leave the
// hospital.
func (j *Job) Limits() (all []string) {
	if j.Sums == nil || j.Policy == nil {
		return nil
	}
	if beyond := j.Sums.Beyond(); beyond != nil {
		all = append(all, beyond.Error(), "This hospital answers that with no patients. The other hospitals cannot see that.")
	}
	for _, limit := range slices.Sorted(maps.Keys(j.Policy.Lift)) {
		if policy.Idle(limit) { // a rule of earlier releases, whose lifting has no effect
			continue
		}
		all = append(all, fmt.Sprintf("%s switched off the rule %s: %s", j.Policy.Lift[limit].Name, limit, j.Policy.Lift[limit].Reason))
	}
	return all
}

// Near returns the earlier studies over nearly the same patients, whose results could be subtracted from this one's. Each needs a
// person's consent, unless the study has begun here.
func (j *Job) Near() []memory.Near {
	if j.Sums == nil || j.began {
		return nil
	}
	return j.Sums.Near()
}

// changedSince returns the few patients by which the table differs from that of the study with a hash, or 0.
func (j *Job) changedSince(hash string) int {
	var earlier protocol.Hash
	if earlier.UnmarshalText([]byte(hash)) != nil {
		return 0
	}
	return j.Table.ChangedSince(j.Home, node.StudyDir(j.Home, earlier))
}

// Earlier describes those studies, and says if others are not known.
func (j *Job) Earlier() (all []string) {
	if j.Sums == nil || j.Policy == nil {
		return nil
	}

	var advice []string
	for _, n := range j.Near() {
		all = append(all, n.String())
		advice = words.Add(advice, n.Advice())
	}
	all = append(all, advice...)

	if _, unknown := j.Sums.Earlier(); unknown != "" {
		all = append(all, unknown)
	}
	return all
}

// About says which rows the study uses here, for the person who starts it by hand.
func (j *Job) About() (all []string) {
	if j.Changed {
		all = append(all, "note: the table has changed since this study began; it goes on with the rows that it began with")
	}
	if j.key != nil && j.Roster.InsecureTestKey {
		all = append(all, fmt.Sprintf("WARNING: the Paillier key is a test key of %d bits and protects nothing", j.key.Public.Bits()))
	}
	if j.key != nil && !j.Roster.JointKey {
		all = append(all, "the Paillier key of this roster was dealt: whoever dealt it can read every update")
	}
	return slices.Concat(all, j.Limits(), j.Earlier(), j.kind.about(j))
}

func (questions) about(j *Job) []string {
	all := []string{j.aboutPatients()}
	if texts := j.Nominations(j.Study).Text(); texts != "" {
		all = append(all, texts)
	}
	if wait, _ := j.Study.WaitFor(); j.Study.Prepares() && !j.began {
		all = append(all, "until its first gradient the training waits for all members, and goes on with a quorum after "+words.ExactDuration(wait))
	}
	return all
}

func (program) about(j *Job) []string {
	var all []string
	if j.Patients != nil || j.Helps() { // otherwise the program finds its data by itself, and this node does not know them
		all = append(all, j.aboutPatients())
	}

	settings, _ := node.ReadSettings(j.Home) // the study cannot run without them
	if archives := reads.NewSite(j.Home, settings.Program, settings.Archives).DescribeArchives(); archives != "" && !j.Helps() {
		all = append(all, archives)
	}
	return all
}

func (j *Job) aboutPatients() string {
	if j.Helps() {
		return fmt.Sprintf("study %s: this hospital helps to compute, without patients", j.Study.Name)
	}
	return fmt.Sprintf("study %s: %d rows of %s, cut of %s, %d of them in the study (%s)", j.Study.Name, j.Rows, j.Table.File,
		j.Table.Cut.Date.Format("2 January 2006"), j.Used, cmp.Or(j.Study.Population, "all"))
}

func (task) about(j *Job) (all []string) {
	work := j.Work.(rounds.Training)
	if _, why := j.Study.Slices(j.Roster.Thresholds(), uint64(work.Program.Values()), uint64(work.Program.Limit())); why != "" {
		all = append(all, fmt.Sprintf("scheme %s, %s", j.Study.Scheme, why))
	}

	if warning := holdout.TaskWarning(work.Train, work.Test); warning != "" {
		all = append(all, "WARNING: "+warning)
	}

	rows := fmt.Sprintf("study %s: %d rows to train on, %d to test on", j.Study.Name, work.Train.Rows(), work.Test.Rows())
	if j.Rows > j.Used {
		rows += fmt.Sprintf(", %d left out for missing values", j.Rows-j.Used)
	}
	return append(all, rows)
}

func (k sharedTask) about(j *Job) []string {
	all := k.task.about(j)
	if takes := k.takes(j); takes != "" {
		all = append(all, takes)
	}
	return all
}

// Takes says how long the study takes, if that is long. Otherwise it returns "".
func (j *Job) Takes() string {
	if j.Work == nil && j.Study.Kind() != study.Program || j.Study.Refusal() != nil {
		return ""
	}
	return j.kind.takes(j)
}

func (sums) takes(*Job) string { return "" }

// takes estimates the duration of a two-party training, the only kind that is slow enough to need a warning.
func (sharedTask) takes(j *Job) string {
	work := j.Work.(rounds.Training)
	plan, err := j.Study.SharesPlan(work.Program, j.Roster.Thresholds().Parties)
	if err != nil || !plan.BetweenTwo() {
		return ""
	}
	// The other hospital's number of rows is not known here, so it is taken to be the same.
	takes, err := study.Takes(plan, 2*work.Train.Rows())
	if err != nil {
		return err.Error()
	}
	return takes + " This assumes that the other hospital has as many rows as this one."
}

package job

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/tables"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Place says where a hospital takes part: its home, and its number in a roster.
type Place struct {
	Home   string
	Roster *roster.Roster
	Self   protocol.Party
	Logger *slog.Logger // logs what a program does that trains; nil: no log
}

// PlaceOf finds the number of a home's hospital in a roster.
func PlaceOf(home string, r *roster.Roster) (Place, error) {
	id, err := identity.Load(home)
	if err != nil {
		return Place{}, err
	}
	self, ok := r.Find(id.Public())
	if !ok {
		return Place{}, &node.NotAdmittedError{Why: fmt.Sprintf("the key of %s is not in the roster of %s", home, r.Federation)}
	}
	return Place{Home: home, Roster: r, Self: self}, nil
}

// Job holds what a hospital contributes to a study.
type Job struct {
	Place
	Study *study.Study

	Fit      *table.Report   // how the table was read, and what does not fit the study; nil where it could not be read
	Table    tables.Table    // the zero value where rows are generated, or a program finds its data by itself
	Changed  bool            // the study keeps the rows that it began with, and the table has others by now
	Rows     int             // of the table
	Used     int             // by the study
	Counts   record.Counts   // the patients behind Rows and Used
	Columns  int             // used by the study
	Missing  []table.Missing // variables whose missing values leave rows out
	Patients *table.Table    // patients that the questions are about; nil for other studies

	Returning int // patients whom a private study leaves out, since they may belong to an earlier cohort

	// OutOfRange has sentences on the values outside the study's ranges, which Missing does not count. They stay in this hospital.
	OutOfRange []string

	Work   rounds.StudyWork // nil for a program, before it runs
	Sums   *rounds.Sums     // what the hospital remembers of earlier sums over its table; nil for generated rows
	Policy *policy.Policy   // this hospital's disclosure rules; nil where none apply

	kind    kind
	key     *scheme.PaillierKey
	began   bool              // the study has begun here, with this table
	seen    *table.Mapping    // set by Check: a table that is read without being imported
	repeats bool              // a patient has several rows
	owners  map[uint64]uint64 // see ownersOf
	helpers []int             // members without patients in the study
	charged budget.Patients   // whose budget a private study spends
}

// kind has a method for each difference between kinds of study.
type kind interface {
	// read finds this hospital's rows in a file or in its table, and counts them.
	read(ctx context.Context, j *Job, file string) error
	// run computes until the study has ended, or ctx ends.
	run(ctx context.Context, r *run) (*Outcome, error)
	// write writes the last state into a folder, in a form that people read.
	write(p Place, folder string, s *study.Study, state []byte) error
	// report describes the results of a study that was started by hand.
	report(j *Job, h *node.Hospital, o *Outcome) (Report, error)
	// about says which rows are used, for the person who starts the study by hand.
	about(j *Job) []string
	// takes says how long the study takes, if that is long.
	takes(j *Job) string
	// folder returns where such a study leaves its results in a home.
	folder(home string, s *study.Study) string
	// last returns the number of the last round, or 0 if it is unknown. early means that the study may end before it.
	last(j *Job) (number uint64, early bool)
}

func kindOf(s *study.Study) kind { return kinds[s.Kind()] }

// New reads this hospital's rows for a study that fits its federation, and applies its disclosure rules. A study that has begun
// here keeps the rows that it began with. Otherwise New reads file or, without one, the hospital's table. The error has every
// reason why the study cannot run here. The job is returned with it and says what was found.
func New(ctx context.Context, p Place, s *study.Study, file string) (*Job, error) {
	j := &Job{Place: p, Study: s, kind: kindOf(s)}
	return j, j.prepare(ctx, file)
}

// Check does what New does for a table that the hospital has not imported yet. It leaves that table out of the home, and the job
// cannot run.
func Check(ctx context.Context, p Place, s *study.Study, m *table.Mapping) (*Job, error) {
	j := &Job{Place: p, Study: s, kind: kindOf(s), seen: m}
	return j, j.prepare(ctx, "")
}

// ForTrial only reads this hospital's rows. A trial of a program reveals nothing, so neither the disclosure rules nor the privacy budget
// can refuse it. The job cannot run.
func ForTrial(ctx context.Context, p Place, s *study.Study) (*Job, error) {
	if err := s.Refusal(); err != nil {
		return nil, err
	}
	j := &Job{Place: p, Study: s, kind: kindOf(s)}
	return j, j.kind.read(ctx, j, "")
}

func (j *Job) prepare(ctx context.Context, file string) error {
	if err := j.Study.Refusal(); err != nil {
		return err
	}

	err := panics.Catch(func() error { // a study that cannot be read can still be listed and rejected
		unread := j.kind.read(ctx, j, file)
		if err := errors.Join(j.checkRefusedVariables(), unread); err != nil {
			return err
		}

		defer j.countQuestioned() // a rule may leave a question without patients
		return j.applyDisclosureRules()
	})
	return errors.Join(err, j.findKey(), j.checkBudget())
}

// Refuse joins all reasons why a study cannot run here into one error. It returns nil if there is none.
func (p Place) Refuse(study string, why error) error {
	if why == nil {
		return nil
	}
	if misfit, is := errors.AsType[*MisfitError](why); is {
		next := "If the values are right, the proposer has to widen the dictionary, or leave the variable out"
		if misfit.Questions != nil {
			next = "`study approve` and `study propose` take a single line at once, by --answer"
		}
		why = fmt.Errorf("%w\n`hospital-node data describe --study %s` drafts how to read the table for it. An edit of the table or of its "+
			"table.toml counts once `hospital-node data add FILE` has imported it. %s", why, study, next)
	}
	return fmt.Errorf("%s cannot take part in %s yet: %w", words.Name(p.Roster.Name(p.Self)), study, NameInAdvice(why, study))
}

// With returns a job on a computation that no study describes, and that reads no table of the home. No disclosure rule applies.
func With(p Place, s *study.Study, w rounds.StudyWork) *Job {
	return &Job{Place: p, Study: s, Work: w, kind: kindOf(s)}
}

// Reasons splits an error of New into its reasons.
func Reasons(err error) []error {
	if all, several := err.(interface{ Unwrap() []error }); several {
		var list []error
		for _, one := range all.Unwrap() {
			list = append(list, Reasons(one)...)
		}
		return list
	}
	if err == nil {
		return nil
	}
	return []error{err}
}

// dir returns the folder of the study in the home.
func (j *Job) dir() string { return node.StudyDir(j.Home, j.Study.Hash()) }

// invented reports whether the study uses generated rows, which belong to no patient.
func (j *Job) invented() bool { return j.Table.Hash == "" && j.Work != nil && !j.Helps() }

// applyDisclosureRules wraps the job's Work so that it enforces this hospital's disclosure rules, and refuses a study that earlier
// sums would turn into a differencing attack.
func (j *Job) applyDisclosureRules() (err error) {
	if j.Helps() { // it has nothing to protect here
		return nil
	}
	if w, trains := j.Work.(rounds.Training); trains && j.invented() {
		w.Program = w.Program.Unlimited()
		j.Work = w
		return nil
	}

	name := j.Table.Cut.Name
	rows := j.Table.Rows()
	if j.Table.Hash == "" { // a program may find any data, so all such studies count as being about the same patients
		name = filepath.Join(j.Home, programFolder)
		rows = ""
	}
	if j.Sums, err = rounds.OpenSums(j.Home, name, rows, j.Roster, j.Study); err != nil {
		return err
	}

	if j.Policy, err = policy.Of(j.Home); err != nil {
		return err
	}
	if j.Study.Privacy == nil {
		if err := j.Policy.Exact(); err != nil { // the policy may demand differential privacy
			return err
		}
	}

	j.Sums.NoteOwners(j.owners)
	j.Sums.NoteChanges(j.changedSince)

	// A program's training and test patients are two groups, and each is compared with those of earlier studies.
	if j.Study.Kind() == study.Program && j.Patients != nil {
		test, err := j.TestRows()
		if err != nil {
			return err
		}
		j.Sums.NoteSplit(j.Patients, j.Study.ExternalVariables(), test)
	}

	// Where a rule forbids every question, the hospital takes part with no patients, which the others cannot tell.
	if j.Work, err = j.Sums.Limited(j.Work); err != nil {
		return err
	}

	// A study that has begun is past its first sum. The rounds check each later one.
	if j.began {
		return nil
	}
	return j.Sums.Allowed(j.Work)
}

// TestRows marks the rows of the table on which a program tests.
func (j *Job) TestRows() ([]bool, error) {
	if j.Study.External.Validate {
		return slices.Repeat([]bool{true}, j.Patients.Rows), nil
	}
	return j.drawnRows()
}

// drawnRows marks the rows of the patients whom this hospital's secret puts into the study's test fraction.
func (j *Job) drawnRows() ([]bool, error) {
	secrets, err := policy.Secrets(j.Home)
	if err != nil {
		return nil, err
	}
	return j.Patients.TestRows(*j.Study.TestFraction, secrets), nil
}

var errRepeatedPatients = errors.New("differential privacy protects one row at a time, but some patients in this table have several: " +
	`choose one row for each patient with row = "first" or "last" in table.toml`)

// checkBudget refuses noise that would cost this hospital's patients more than their budget allows. A study that has been charged
// already passes.
func (j *Job) checkBudget() error {
	if j.Study.Privacy == nil || j.Helps() || j.NeedsStatement() { // see CheckStatement
		return nil
	}
	// Noise that is sized for one row does not cover a patient with several. A study that has begun keeps its rows and is not stopped.
	if j.repeats && !j.began && !j.Study.Samples() { // DP-SGD clips all rows of a patient together
		return errRepeatedPatients
	}
	return j.afford()
}

func (j *Job) afford() error {
	if paid, err := budget.Paid(j.Home, j.dir()); err != nil || paid {
		return err
	}
	return j.Bill().Afford(j.Home)
}

// Bill returns what the whole study costs this hospital's patients.
func (j *Job) Bill() budget.Bill {
	return budget.Bill{Study: j.Study.Name, Patients: j.charged, Charge: j.Study.Charge(), PerExample: j.Study.ProtectsExamples()}
}

// withoutReturning returns the rows that the study may use. A private one leaves out the patients who have returned from an earlier cohort.
func (j *Job) withoutReturning(ctx context.Context, all *table.Table) (_ *table.Table, err error) {
	if j.Study.Privacy == nil {
		return all, nil
	}
	if j.charged, err = budget.PatientsOf(ctx, j.Home, j.dir(), j.Table); err != nil {
		return nil, err
	}

	rows := j.charged.Select(all)
	j.Returning = all.CountPatients(nil) - rows.CountPatients(nil)
	return rows, nil
}

// findKey finds this hospital's share of the roster's Paillier key, if the study needs one.
func (j *Job) findKey() error {
	if j.Study.Scheme != protocol.SchemePaillier {
		return nil
	}

	public, err := j.Roster.PaillierKey()
	if err != nil {
		return err
	}
	if public == nil {
		if progress, _ := invitation.ReadKeyProgress(j.Home, j.Roster.Hash().String()); progress.UnderWay() {
			return errors.New("the study's scheme is paillier, and the members are still making the key: propose the study when it is " +
				"made. `hospital-node status` shows the progress")
		} else if len(progress.Proposals) > 0 {
			return errors.New("the study's scheme is paillier, and the key that another member has proposed waits for this hospital's " +
				"consent: `hospital-node status` says how to give it")
		}
		return errors.New("the study's scheme is paillier and the roster has no Paillier key: make one with `hospital-node keys make`, " +
			"or with `hospital-node cluster keygen` at every hospital")
	}

	// In a large federation only the first members hold a share. The others encrypt, and need none.
	share, err := identity.LoadShare(j.Home, public)
	if err == nil && share == nil && int(j.Self) <= public.Holders() {
		err = fmt.Errorf("%s is missing: restore it with `hospital-node keys restore`", filepath.Join(j.Home, identity.ShareFile))
	}
	if err == nil {
		j.key, err = scheme.NewPaillierKey(public, share)
	}
	return err
}

// Begin makes the study keep these rows to its end, even when the hospital's table changes.
func (j *Job) Begin() error {
	if j.Table.Hash == "" {
		return nil
	}
	if err := j.Table.Begin(j.dir()); err != nil {
		return err
	}
	// The results may be written after the snapshot is gone.
	return outofrange.Save(j.dir(), j.OutOfRange)
}

// Write writes the results of a finished study into a folder. state is the study's last one.
func (p Place) Write(folder string, s *study.Study, state []byte) error {
	if err := s.Refusal(); err != nil {
		return err
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}

	sentences, err := outofrange.Read(node.StudyDir(p.Home, s.Hash()))
	if err != nil {
		return err
	}
	if err := outofrange.Save(folder, sentences); err != nil {
		return err
	}
	p.writeLocalFit(folder, s, state)
	defer p.writeValidation(folder, s) // it reads the models that are written below
	return kindOf(s).write(p, folder, s, state)
}

package testnet

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// This file prepares a study with questions or a program as a federation would: each hospital imports its table into a home, and its
// job decides there whether it takes part, and what it computes.

// tablesReader is the state while such a study is read.
type tablesReader struct {
	*manifestReader
	ctx context.Context

	dir        string // is private, and has the dictionary and the parts of a single table
	dictionary []byte
	task       *cohort.Cohort  // the rows of a built-in task, or nil
	parts      *cohort.Parts   // of a single table, or nil
	sources    []cohort.Source // of all members
}

// findDictionary takes the dictionary of the study, of a built-in task or of the manifest, or else drafts one from all tables.
func (r *tablesReader) findDictionary(s *scenario) (err error) {
	s.cohort = &cohort.Cohort{}
	if r.dir, err = s.scratch(); err != nil || r.hasNoTables() {
		return err
	}

	switch files := r.tableFiles(); {
	case files == nil:
		if r.task, err = cohort.FromTask(r.ctx, r.Study.Task, r.file.Path(r.Data), r.hospitals(), r.Study.Seed); err == nil {
			r.dictionary, err = r.task.DictionaryText()
		}
	case r.Study.Dictionary != "":
		if _, err = table.ReadDictionary(r.file.Path(r.Study.Dictionary)); err == nil { // which explains what is wrong with it
			r.dictionary, err = os.ReadFile(r.file.Path(r.Study.Dictionary))
		}
	case r.Saved != nil && r.Saved.Dictionary != "": // a command may have drafted it otherwise than the next case does
		r.dictionary = []byte(r.Saved.Dictionary)
	default:
		r.dictionary, err = r.draftDictionary(files)
	}
	if err != nil {
		return r.file.At(err, "data")
	}

	if s.cohort.Dictionary, err = table.ParseDictionary(r.dictionary); err != nil {
		return r.file.At(err, "saved", "dictionary")
	}
	if r.task == nil && r.Study.Dictionary == "" {
		s.cohort.Drafted = cohort.Describe(s.cohort.Dictionary)
	}
	return os.WriteFile(filepath.Join(r.dir, table.DictionaryFile), r.dictionary, 0o600)
}

func (r *tablesReader) draftDictionary(files []string) ([]byte, error) {
	drafted, _, err := cohort.Draft(r.ctx, files, r.asked())
	if err == nil {
		err = drafted.SetLevels(r.demo.Levels)
	}
	if err != nil {
		return nil, err
	}
	return drafted.SourceDictionary()
}

// findTables gives each hospital a file, and adds the helpers.
func (r *tablesReader) findTables(s *scenario) (err error) {
	files := r.tableFiles()
	if files != nil && !r.readsFolders() {
		if err := cohort.CheckSplit(r.Split, len(files)); err != nil {
			return err
		}
	}

	switch {
	case r.hasNoTables():
		r.sources, err = r.sourcesWithoutTables()
	case files == nil:
		parts := &cohort.Parts{Names: r.task.Names}
		parts.Mappings, err = r.task.WriteTables(r.dir)
		r.sources = parts.Sources()
	case len(files) == 1:
		err = r.splitTable(s, files[0])
	default:
		r.sources = cohort.Sources(files, r.asked())
	}

	var names []string
	for i := range r.sources {
		if i < len(r.Members) {
			r.sources[i].Name = cmp.Or(r.Members[i].Name, r.sources[i].Name)
		}
		names = append(names, r.sources[i].Name)
	}
	if err = cmp.Or(err, cohort.CheckNames(names)); err != nil {
		return r.file.At(err, "data")
	}

	for _, name := range r.Study.Helpers {
		if !slices.Contains(names, name) {
			names = append(names, name)
			r.sources = append(r.sources, cohort.Source{Name: name})
		}
	}
	s.setNames(names)
	return nil
}

func (r *tablesReader) splitTable(s *scenario, file string) error {
	dictionary := filepath.Join(r.dir, table.DictionaryFile)
	if column, namesHospitals := cohort.SplitColumn(r.Split); column != "" && !namesHospitals && s.cohort.Dictionary.Called(column) == nil {
		dictionary = "" // a draft has that column
	}

	parts, err := cohort.SplitFile(r.ctx, r.dir, dictionary, file, r.hospitals(), r.asked())
	if err != nil {
		return err
	}
	r.parts, r.sources = parts, parts.Sources()
	if parts.Note != "" {
		s.cohort.Notes, s.cohort.SplitNote = []string{parts.Note}, parts.Note
	}
	return nil
}

// planQuestions makes the study, the homes and the jobs, and from these the workload.
func (r *tablesReader) planQuestions(s *scenario) error {
	for _, step := range []func() error{func() error { return r.makeStudy(s) }, s.settle, s.dealKey, s.checkScheme} {
		if err := step(); err != nil {
			return r.inStudy(err)
		}
	}
	if err := r.importTables(s); err != nil {
		return err
	}
	if err := r.makeJobs(s); err != nil {
		return r.file.At(err, "data")
	}

	q := newQuestions(s)
	s.workload = q
	switch {
	case s.study.Kind().OnShares():
		s.workload = sharedQuestions{q}
	case len(r.Faults) > 0: // they need to know the steps of all rounds
		return q.countRounds()
	}
	return nil
}

func (r *tablesReader) makeStudy(s *scenario) error {
	settings := r.settings(s.mode)
	settings.Name = cmp.Or(settings.Name, "testnet")
	settings.Dictionary = table.DictionaryFile
	settings.Task = ""
	settings.Seed = 0 // a study with questions has none

	if r.Study.Dictionary == "" { // nobody has seen the names that the draft gives the columns
		settings.Analysis = maps.Clone(settings.Analysis)
		for title, text := range settings.Analysis {
			settings.Analysis[title] = study.Respell(text, s.cohort.Dictionary)
		}
	}

	beside := study.Beside(r.file.Path("."))
	if file := r.demo.StudyFile; file != "" {
		written, err := study.Read(file)
		if err != nil {
			return err
		}
		for _, q := range written.Questions() {
			s.titles = append(s.titles, q.Title)
		}
		beside = study.Beside(written.Folder())
	}

	return s.makeStudy(len(s.hospitals), settings, func(name string) ([]byte, error) {
		if name == table.DictionaryFile {
			return r.dictionary, nil
		}
		return beside(name)
	})
}

// makeJobs returns all reasons for which the hospitals refuse the study. If there are none, the scenario's cohort gets their patients.
func (r *tablesReader) makeJobs(s *scenario) error {
	refusals, err := s.makeJobs(r.ctx)
	if err != nil {
		return err
	}

	var reports []*table.Report
	var files []string
	for i, j := range s.jobs {
		if j.Fit != nil {
			reports = append(reports, j.Fit)
			files = append(files, r.sources[i].File)
		}
	}
	reports, err = r.checkTables(s, files, reports)
	isMisfit := func(reason error) bool { return errors.As(reason, new(*job.MisfitError)) } // checkTables has worded these
	if err = errors.Join(err, errors.Join(slices.DeleteFunc(refusals, isMisfit)...)); err != nil {
		return err
	}

	c := s.cohort
	c.Names, c.Tables = nil, nil
	for i, j := range s.jobs {
		if j.Helps() {
			continue
		}
		c.Names = append(c.Names, r.sources[i].Name)
		if _, rows := rounds.NetworkInput(j.Work); cmp.Or(rows, j.Patients) != nil { // these also mark the test patients
			c.Tables = append(c.Tables, cmp.Or(rows, j.Patients))
		}
	}

	asked := r.asked()
	asked.Variables = outcome.Except(asked.Variables, outcome.Subtracted(asked.Questions))
	notes, routine := cohort.DescribeReading(reports, c.Tables, asked, c.Drafted != "")
	c.Notes, c.Routine = append(notes, c.Notes...), routine
	for i, j := range s.jobs {
		for _, sentence := range slices.Concat(j.OutOfRange, j.ForecastValidation(r.ctx)) {
			c.Notes = append(c.Notes, r.sources[i].Name+": "+sentence)
		}
	}
	return nil
}

// importTables makes the homes, and gives each its table.
func (r *tablesReader) importTables(s *scenario) error {
	if err := s.makeHomes(); err != nil {
		return err
	}
	for i, m := range s.homes.members {
		if err := r.sources[i].Import(r.ctx, m.Home); err != nil {
			return r.file.At(err, "data")
		}
	}
	return nil
}

// checkTables returns what a person has to decide about the hospitals' files, or else the reports on the tables that this person knows.
// A single table is read once more, since only a report on the whole has its lines.
func (r *tablesReader) checkTables(s *scenario, files []string, reports []*table.Report) ([]*table.Report, error) {
	undecided := cohort.Undecided(files, reports)
	given := r.tableFiles()
	switch {
	case len(given) == 0 || reports == nil:
		return nil, undecided
	case len(given) > 1 || isOtherRelease(s.savedBy):
		return reports, undecided
	}

	m, err := r.asked().MappingOf(given[0])
	if err != nil {
		return nil, err
	}
	_, whole, err := job.Read(r.ctx, m, s.study)
	if err != nil {
		return nil, err
	}

	reports = []*table.Report{whole}
	if err := cohort.Undecided(given, reports); err != nil {
		return nil, err
	}
	if undecided != nil {
		return nil, cohort.UndecidedInParts(given[0], undecided)
	}
	if _, isBySite := cohort.SplitColumn(r.Split); isBySite && s.cohort.Drafted != "" {
		err = r.parts.CheckUnits(r.ctx, given[0], s.cohort.Dictionary, s.study.VariablesRead())
	}
	return reports, err
}

package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/localfit"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/model/validation"
	"consilium/node/record"
	"consilium/node/results"
	"consilium/node/results/resultdir"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
)

// This file scores a study's models on the patients of a helper, who had no part in the training. It needs only the study, its results and
// the current table, so it is the same for a helper that was away at the end, or that imports its table later. The study is not bound to
// that table, and sends nothing that depends on it.

// validatedVariables returns the variables of those questions of a study whose models a helper scores.
func validatedVariables(s *study.Study) (names []string) {
	if s.Asks() {
		for _, q := range s.Questions() {
			if validation.MayCover(q.Text) {
				names = append(names, q.Variables()...)
			}
		}
	}
	return names
}

// ReadAsHelper reads a table as a hospital with patients does. Only the variables of the models that a helper scores need decisions.
func ReadAsHelper(ctx context.Context, m *table.Mapping, s *study.Study) (*table.Report, error) {
	own := *m
	own.Options.Validates = true
	_, r, err := Read(ctx, &own, s)
	if err == nil {
		r.About(s.Variables(), validatedVariables(s), s.Population)
	}
	return r, err
}

// ForecastValidation returns sentences on whether a helper's table fits the study's models. It returns nil for a hospital with patients, or
// without a table or such a model. No misfit keeps a helper from helping.
func (j *Job) ForecastValidation(ctx context.Context) []string {
	if !j.Helps() || validatedVariables(j.Study) == nil {
		return nil
	}
	t, found := tables.Latest(j.Home)
	if !found {
		return nil
	}

	m, err := t.Mapping()
	var r *table.Report
	if err == nil {
		r, err = ReadAsHelper(ctx, m, j.Study)
	}
	if err == nil {
		err = r.Err()
	}
	if err != nil {
		return []string{"This hospital can help, but gets no validation of the model until its table is corrected.", err.Error() + "."}
	}
	return []string{"The table fits, so this hospital can validate the model on its own patients."}
}

// writeValidation saves a helper's scores into a folder of results. No failure here fails the study.
func (p Place) writeValidation(folder string, s *study.Study) {
	err := os.RemoveAll(filepath.Join(folder, validation.File)) // an earlier study that was run by hand may have had the same folder
	if err == nil && s.Asks() && s.Helps(p.Roster.Name(p.Self)) {
		err = saveValidation(context.Background(), p.Home, folder, s)
	}
	if err != nil && p.Logger != nil { // the error may describe the table
		p.Logger.Warn("the model's scores on this hospital's patients could not be computed or saved", "study", s.Name)
	}
}

// RenewValidations scores the models of the studies that a member has helped with on its current table, and returns the names of their
// folders under results/.
func RenewValidations(ctx context.Context, home string) (renewed []string, err error) {
	studies := map[string]*study.Study{} // by folder; one that was run by hand has left none
	if listed, err := catalogue.Read(home); err == nil {
		for _, e := range listed.Entries {
			if e.Study != nil {
				studies[filepath.Base(e.Folder().Path)] = e.Study.Spec
			}
		}
	}

	entries, _ := os.ReadDir(results.Folder(home, "")) // there may be no results
	for _, entry := range entries {
		folder := results.Folder(home, entry.Name())
		if saved, _ := validation.Read(folder); saved == nil || strings.HasPrefix(entry.Name(), ".") { // the node is still filling a hidden one
			continue
		}
		if failure := saveValidation(ctx, home, folder, studies[entry.Name()]); failure != nil {
			err = errors.Join(err, failure)
		} else {
			renewed = append(renewed, entry.Name())
		}
	}
	return renewed, err
}

// saveValidation writes [validation.File], unless the folder has no model that can be scored.
func saveValidation(ctx context.Context, home, folder string, s *study.Study) error {
	models, err := readModels(folder)
	if err != nil {
		return err
	}

	var lines []string
	if err := panics.Catch(func() error { lines = Validate(ctx, home, s, models); return ctx.Err() }); err != nil || lines == nil {
		return err
	}
	return errors.Join(recordValidation(home, folder, s),
		durable.WriteFile(filepath.Join(folder, validation.File), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
}

// recordValidation writes to the record that the current table was read for a study, unless its latest such line says so.
func recordValidation(home, folder string, s *study.Study) error {
	word := filepath.Base(folder)
	if s != nil {
		word = s.RecordedHash().String()
	}

	t, hasTable := tables.Latest(home)
	history, err := catalogue.New(home).FindRecorded(word)
	if history == nil || !hasTable || history.Last(record.Validated).Table == t.Hash {
		return err
	}
	r, err := record.Open(home)
	if err != nil {
		return err
	}
	e := record.Event{Kind: record.Validated, Study: history.Name, Hash: history.Hash, Table: t.Hash, Rows: tables.CountRows(t)}
	return errors.Join(r.Append(e), r.Close())
}

func readModels(folder string) (models []*fitted.Model, err error) {
	files, err := resultdir.ListFiles(folder, resultdir.Readers)
	for _, f := range files {
		if isModel, _ := filepath.Match("model-*.json", f.Name); !isModel {
			continue
		}
		text, err := os.ReadFile(filepath.Join(folder, f.Name))
		if err != nil {
			return nil, err
		}
		m, err := fitted.Read(text)
		if err != nil {
			return nil, err
		}
		models = append(models, m)
	}
	return models, err
}

// Validate returns lines with the scores of some models on the current table of a helper's home, or with why there are none. It skips a
// model that is nil or that predict does not score, and returns nil if no other is left. Their study may be nil.
func Validate(ctx context.Context, home string, s *study.Study, models []*fitted.Model) []string {
	models = slices.DeleteFunc(slices.Clone(models), func(m *fitted.Model) bool { return m == nil || !validation.Covers(m) })
	if len(models) == 0 {
		return nil
	}
	t, found := tables.Latest(home)
	if !found {
		return []string{"This member has imported no table. After `hospital-node data add FILE`, the model is validated on its patients."}
	}

	lines := []string{"Validation on " + tables.Describe(t) + ", which had no part in the training."}
	isScored := false
	for _, m := range models {
		if len(models) > 1 {
			lines = append(lines, words.Printable(m.Title)+":")
		}
		found, hasFigures := describeScore(ctx, s, m, t)
		lines = append(lines, found...)
		isScored = isScored || hasFigures
	}

	switch {
	case !isScored:
		return append(lines, "The study is not affected. `hospital-node data add FILE` validates again, on a corrected or larger table.")
	case models[0].Privacy != nil:
		return append(lines, "These figures are exact, and epsilon does not cover them. The node sends them to nobody.")
	}
	return append(lines, "The node sends these figures to nobody.")
}

// checkAsInTraining returns what a hospital with patients would have had to decide about a model's variables. It leaves their codes to the
// model, which also knows the nominated levels.
func checkAsInTraining(ctx context.Context, mapping *table.Mapping, s *study.Study, m *fitted.Model) error {
	r, err := ReadAsHelper(ctx, mapping, s)
	if err != nil {
		return err
	}
	for _, q := range s.Questions() {
		if q.Text == m.Question {
			r.About(s.Variables(), q.Variables(), s.Population)
		}
	}
	r.Findings = slices.DeleteFunc(r.Findings, func(f table.Finding) bool { return f.IsCoding })
	return r.Err()
}

// describeScore returns a model's figures on a table with what casts doubt on them, or why there are none.
func describeScore(ctx context.Context, s *study.Study, m *fitted.Model, t tables.Table) (lines []string, hasFigures bool) {
	mapping, err := t.Mapping()
	if err != nil {
		return []string{fmt.Sprintf("There are no figures, because the table cannot be read: %v", err)}, false
	}
	score, inputs, err := validation.OfTable(ctx, m, mapping)
	if err == nil && score != nil && s != nil {
		err = checkAsInTraining(ctx, mapping, s, m)
	}
	switch {
	case err != nil:
		return []string{fmt.Sprintf("There are no figures, because the table does not fit. %v", err)}, false
	case score == nil:
		return []string{"There are no figures, because the table has no column for the outcome " + words.Printable(validation.NameOutcome(m)) +
			". A table.toml can name or compute one."}, false
	}

	score.Caution = "" // it is about training patients
	lines = []string{strings.TrimSpace(score.Text())}
	if m.Network != nil {
		for _, f := range localfit.Scales(m, inputs) {
			lines = append(lines, f.Text)
		}
	}
	if suspects := outofrange.Suspects(inputs, nil); suspects != nil {
		lines = append(lines, "Many values of "+words.And(suspects)+" were replaced. Check whether the table has another unit, language or column.")
	}
	return lines, score.Reason == ""
}

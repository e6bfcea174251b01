package draft

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// Tables are those of a rehearsal. The first is the proposer's, and whole even if it is then split.
type Tables struct {
	Files      []string
	Task, Data string // without files: the built-in task that has the patients, and the folder of its files
	Hospitals  int    // that the user has asked for, or 0

	Split, Encoding string
	Answers         cohort.Answers
	Seed            uint64

	// These amend a drafted dictionary, as [cohort.Cohort.SetLevels] and [cohort.Cohort.SetCoding] describe.
	Levels, Ordered, Numeric []string
}

// Rehearse returns a folder with the questions or the outcome of a request, which the caller removes.
func Rehearse(ctx context.Context, r Request, t Tables) (f *Folder, err error) {
	if len(t.Files) == 0 {
		f, err = t.ofTask(ctx, &r)
	} else {
		f, err = t.ofFiles(ctx, &r)
	}
	if err != nil {
		return nil, cli.BadInput(err)
	}

	if err := f.Write(r); err != nil {
		f.Remove()
		for _, remark := range f.Remarks { // the mistake may follow from what was decided for the person
			err = fmt.Errorf("%w\n%s", err, remark)
		}
		return nil, err
	}
	return f, nil
}

// ofTask returns a folder with the dictionary and the patients of a task, and tells the request their number of hospitals.
func (t Tables) ofTask(ctx context.Context, r *Request) (*Folder, error) {
	c, err := cohort.FromTask(ctx, t.Task, t.Data, t.Hospitals, t.Seed)
	if err != nil {
		return nil, err
	}
	text, err := cohort.TaskDictionary(t.Task)
	if err != nil {
		return nil, err
	}

	f, err := New(Dictionary{Text: text, IsGiven: true})
	if err == nil {
		f.Data.Tables = c.Tables[:1]
		r.Hospitals = len(c.Names)
	}
	return f, err
}

// ofFiles is ofTask for the user's own tables.
func (t Tables) ofFiles(ctx context.Context, r *Request) (_ *Folder, err error) {
	if err := cohort.CheckSplit(t.Split, len(t.Files)); err != nil {
		return nil, err
	}
	if r.Hospitals, err = cohort.CountHospitals(ctx, t.Files, t.Hospitals, t.Asked(*r)); err != nil {
		return nil, err
	}
	own, err := t.Asked(*r).MappingOf(t.Files[0])
	if err != nil {
		return nil, err
	}

	var d Dictionary
	var remarks []string
	switch site, namesHospitals := cohort.SplitColumn(t.Split); {
	case r.Keys.Dictionary != "":
		d, err = ReadDictionary(r.Keys.Dictionary)
	case r.Outcome == "" || t.Levels != nil || t.Ordered != nil || t.Numeric != nil:
		d, remarks, err = t.draftFromAll(ctx, r.withHeaders(func() []string { return cohort.Headers(ctx, own) }))
	case namesHospitals:
		d, err = r.DraftDictionary(ctx, *own, site)
	default:
		d, err = r.DraftDictionary(ctx, *own, "")
	}
	if err != nil {
		return nil, err
	}

	f, err := New(d)
	if err != nil {
		return nil, err
	}
	f.Remarks = remarks
	if r.Outcome != "" {
		f.ReadTable(ctx, own)
	}
	return f, nil
}

// Asked says how the tables are read for a request.
func (t Tables) Asked(r Request) cohort.Asked {
	return cohort.Asked{
		Variables: cohort.NamesIn(r.Calls()),
		Questions: r.Calls(),
		Levels:    t.Levels,
		Complete:  study.CompleteKey(r.Complete),
		Rho:       r.Keys.Privacy.Rho(),
		Split:     t.Split,
		Encoding:  t.Encoding,
		Answers:   t.Answers,
		Seed:      t.Seed,
	}
}

// draftFromAll drafts a dictionary that covers all tables. A question tolerates no unknown level or value, so its proposer would have to
// agree on them with the others. The remarks say what the draft has guessed.
func (t Tables) draftFromAll(ctx context.Context, r Request) (_ Dictionary, remarks []string, err error) {
	c, left, err := cohort.Draft(ctx, t.Files, t.Asked(r))
	if err == nil {
		err = cmp.Or(c.SetLevels(t.Levels), c.SetCoding(t.Ordered, t.Numeric))
	}
	if err != nil {
		return Dictionary{}, nil, err
	}
	text, err := c.SourceDictionary()
	if err == nil {
		err = checkGuesses(r, c.Dictionary, text)
	}
	if err != nil {
		return Dictionary{}, nil, err
	}

	names := cohort.NamesIn(r.Questions)
	if r.Outcome == "" {
		remarks = []string{fmt.Sprintf("Without --dictionary, the variables were inferred from the tables: %s.\n"+
			"`hospital-node data describe` drafts a file to edit.", cohort.Describe(c.Dictionary))}
	}
	if left != nil && slices.Contains(names, ".") {
		remarks = append(remarks, cohort.DescribeLeftOut("The dot", left))
	}
	for _, v := range c.Dictionary.Variables {
		isNamed := slices.ContainsFunc(names, func(name string) bool { return name == "." || strings.EqualFold(name, v.Name) })
		if isNamed && v.HasTwoNumbers() && !v.AsNumber && !v.Ordered && !slices.Equal(v.Levels, []string{"0", "1"}) {
			remarks = append(remarks, fmt.Sprintf("%s has two values and is a category here, with the reference %s. R takes it as a "+
				"number, as --numeric %[1]s does.", v.Name, v.Levels[0]))
		}
	}
	return Dictionary{Text: text, IsDrafted: true, LeftOut: left, term: r.term}, remarks, nil
}

// checkGuesses refuses a question that depends on an order of levels which only the alphabet has decided, such as its event. The file of
// the drafted dictionary no longer shows that, and nobody reads it.
func checkGuesses(r Request, drafted *table.Dictionary, text []byte) error {
	written, err := table.ParseDictionary(text)
	if err != nil {
		return err
	}

	for _, question := range r.Questions {
		ask := func(d *table.Dictionary) error {
			c := analysis.Context{Dictionary: d, Private: r.Keys.Privacy != nil}
			_, err := analysis.Ask(study.Respell(question, d), c)
			return err
		}
		if err := ask(drafted); err != nil && ask(written) == nil {
			return fmt.Errorf("--ask '%s': %w", question, err)
		}
	}
	return nil
}

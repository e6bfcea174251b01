package datacmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
	"consilium/node/tables/mappings"
)

type dataAddReport struct {
	Table   string    `json:"table"`   // SHA-256 of the rows, and of how they are read
	Cut     time.Time `json:"cut"`     // when the snapshot that studies read was taken
	New     bool      `json:"new"`     // just now
	Changed int       `json:"changed"` // patients who are new, changed or deleted since the last snapshot
	Waiting int       `json:"waiting"` // always 0; --json never loses a field

	Patients int      `json:"patients"`
	Before   int      `json:"patients_before"`   // in the snapshot that this one replaces, or 0
	Reused   bool     `json:"reused_mapping"`    // of that snapshot
	Misfit   string   `json:"misfit,omitempty"`  // why the table does not fit the latest dictionary
	Studies  []string `json:"studies,omitempty"` // the hashes of approved studies that will now read this table
	Held     []string `json:"held,omitempty"`    // those of them that wait for a new approval

	Mapping string `json:"mapping,omitempty"`         // the path of the mapping that applies, or "table.toml" for the home's
	Dropped string `json:"dropped_mapping,omitempty"` // why that of the last import no longer does
	Edited  bool   `json:"changed_mapping,omitempty"` // the file of the reused mapping has changed since

	Guessed string `json:"guessed_patient,omitempty"` // the column that is taken to identify patients, if no name says so

	Folder *table.FolderSummary `json:"folder,omitempty"` // of a folder of images
	Cohort *budget.Declaration  `json:"cohort,omitempty"` // with --new-patients
}

type dataAddFlags struct {
	home        string
	source      tables.Import
	newPatients bool
	as          string
}

func newDataAdd(a *cli.App) *cobra.Command {
	f := &dataAddFlags{}
	cmd := &cobra.Command{
		Use:   "add [FILE]",
		Short: "Import this hospital's table for future studies",
		Long: "Takes a snapshot of the table, which all studies that start from now on will read. FILE is a CSV\n" +
			"file or workbook, a table.toml, or a folder with a subfolder of images for each class; without it,\n" +
			"the configured source is read again. The command warns if fewer than 10 patients differ from the\n" +
			"table that earlier studies used, because comparing results could then reveal them.\n\n" +
			"The columns are read by the mapping that is named, or else by the home's table.toml, or else by the\n" +
			"mapping that was last named, as its file now stands, for as long as the columns that it reads exist.\n" +
			"If that file is gone, the last import's copy of it is used. Later imports keep --encoding.\n\n" +
			"With --new-patients the table's patients start with a whole privacy budget. This table and the\n" +
			"earlier one need the same kind of identifier. From now on, private studies leave out the earlier\n" +
			"patients. If most return, or earlier rows have new identifiers, nothing is imported.",
		Example: "  hospital-node data add --home north export.csv",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return cli.BadInput(fmt.Errorf("a hospital has one table: name one file"))
			}
			if f.source.IsPlain && (len(args) == 0 || strings.EqualFold(filepath.Ext(args[0]), ".toml")) {
				return cli.BadInput(fmt.Errorf("--plain reads a table without a mapping: name the file that has the rows"))
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.source.File = append(args, "")[0]
			return addData(cmd.Context(), a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	cli.EncodingFlag(cmd, &f.source.Encoding)
	cmd.Flags().BoolVar(&f.source.IsPlain, "plain", false, "read FILE without any mapping")
	cmd.Flags().BoolVar(&f.newPatients, "new-patients", false, "declare a new cohort, which has its own privacy budget")
	cmd.Flags().StringVar(&f.as, "as", "", "who declares it, for the record (default: your account's name)")
	return cmd
}

// take imports the table. With --new-patients it also declares their cohort, and returns that.
func (f *dataAddFlags) take(ctx context.Context) (added tables.Added, cohort *budget.Declaration, err error) {
	// An import removes old snapshots. If this fails, all cohorts pay for a recalled study until its table is imported again.
	_ = budget.RememberPatients(f.home)

	source := f.source
	if f.newPatients {
		source.Admit = func(m *table.Mapping) (err error) {
			cohort, err = budget.Admit(ctx, f.home, m)
			return err
		}
		source.Declare = func(snapshot string) error { return cohort.Record(snapshot, cmp.Or(f.as, cli.PersonName())) }
	}
	if added, err = source.Add(ctx, f.home); err != nil {
		return added, nil, cli.BadInput(err)
	}
	return added, cohort, nil
}

func addData(ctx context.Context, a *cli.App, f *dataAddFlags) (*dataAddReport, error) {
	home := f.home
	r := &dataAddReport{}
	last, hadTable := tables.Latest(home)
	if hadTable { // the import may remove it
		r.Before = tables.CountPatients(ctx, last)
	}

	added, cohort, err := f.take(ctx)
	if err != nil {
		return nil, err
	}
	if other := otherSource(home, f.source.File); other != "" {
		a.Progressf("The configured source is still %s: without a file, `data check` and `data add` read that one.", other)
	}

	r.Table = added.Table.Hash
	r.Cut = added.Table.Cut.Date
	r.New = added.New
	r.Changed = added.Changes.All
	r.Guessed = added.Table.Cut.Patient
	r.Folder = added.Folder
	r.Cohort = cohort
	r.Reused = added.Reused
	r.Mapping = added.Mapping.Name
	r.Edited = added.Mapping.Changed
	r.Dropped = added.Mapping.Warning
	r.Patients = tables.CountPatients(ctx, added.Table)
	if f := r.Folder; f != nil {
		a.Printf("%s\n%s\n", f.Reading(), strings.Join(f.Lines(), "\n"))
	}
	a.Printf("%s: %s.\n", tables.Describe(added.Table), r.describePatients())
	printMapping(a, added.Mapping)
	if encoding := added.Table.Cut.Encoding; encoding != "" {
		a.Printf("Text without a byte order mark is read as %s, until --encoding names another encoding.\n", encoding)
	}

	if r.Guessed != "" {
		a.Printf("The column %s is taken to identify patients, in later exports too. In table.toml, patient = \"…\" names another, or "+
			"\"none\".\n", table.OneLine(r.Guessed))
	}

	printCohort(a, cohort)

	studies, err := catalogue.Read(home)
	if err != nil { // as before the first roster
		studies = catalogue.New(home)
	}
	if err := checkLatestDictionary(ctx, home, studies, added.Table); err != nil {
		r.Misfit = err.Error()
		a.Warnf("%v\nStudies that use these variables cannot run here, unless --outcome replaces such values. "+
			"`hospital-node data describe FILE --study NAME --home %s` drafts how to read the table.", err, words.Shell(home))
	}

	RenewValidations(ctx, a, home)
	if !r.New && r.Table == last.Hash {
		a.Progressf("Nothing has changed: studies read the table of %s.", r.Cut.Format("2 January 2006"))
		return r, nil
	}
	a.Printf("Studies that begin from now on read this whole table; a running study keeps the table that it began with.\n")
	if few := added.Table.Cut.Few(); few != "" {
		a.Printf("%s\n", few)
	}
	for _, e := range studies.Entries {
		if !awaitsTable(home, e) {
			continue
		}

		r.Studies = append(r.Studies, e.Hash)
		if !hasUnseenTexts(ctx, home, e) {
			a.Printf("Study %s is already approved here, and will read this table.\n", e)
			continue
		}
		r.Held = append(r.Held, e.Hash)
		a.Warnf("Study %s now waits for a new approval here, because this table has new answers that all members would see. "+
			"`hospital-node study show %.12s` lists them.", e, e.Hash)
	}
	return r, nil
}

// hasUnseenTexts reports whether the current table would give a study nominations that its approval does not cover.
func hasUnseenTexts(ctx context.Context, home string, e *catalogue.Entry) bool {
	spec := e.Study.Spec
	if !spec.Nominates() {
		return false
	}
	j, _ := job.New(ctx, job.Place{Home: home, Roster: e.Roster, Self: e.Self}, spec, "") // `study show` reports the error
	return !j.Nominations(spec).AreWithin(e.History().Approval())
}

// RenewValidations scores the models that a member has helped to train on the table that it has just imported.
func RenewValidations(ctx context.Context, a *cli.App, home string) {
	renewed, err := job.RenewValidations(ctx, home)
	if err != nil {
		a.Warnf("A model that this member has helped to train could not be validated on this table: %v", err)
	}
	for _, folder := range renewed {
		a.Progressf("The validation in results/%s now uses this table: `hospital-node study results` prints it.", folder)
	}
}

// printCohort says who has a new budget. c is nil without --new-patients.
func printCohort(a *cli.App, c *budget.Declaration) {
	if c == nil {
		return
	}
	a.Printf("Cohort %d has %s, and a privacy budget of its own.%s\n", c.Cohort, words.Count(c.Patients, "new patient"), c.Unmatched)
	if c.Returning > 0 {
		a.Printf("Private studies leave out %s who returned, or had no identifier.\n", words.Count(c.Returning, "patient"))
	}
}

// printMapping says by which mapping a table is read.
func printMapping(a *cli.App, c mappings.Choice) {
	if c.Warning != "" {
		a.Warnf("%s.", c.Warning)
	}
	a.Printf("%s\n", c)
}

func (r *dataAddReport) describePatients() string {
	text := words.Count(r.Patients, "patient")
	switch {
	case r.Before == 0:
		return text
	case r.Patients > r.Before:
		return fmt.Sprintf("%s, %s more than before", text, words.Thousands(r.Patients-r.Before))
	case r.Patients < r.Before:
		return fmt.Sprintf("%s, %s fewer than before", text, words.Thousands(r.Before-r.Patients))
	}
	return text + ", as many as before"
}

// checkLatestDictionary returns why a table does not fit the dictionary that the next study would get, if there is a valid one.
func checkLatestDictionary(ctx context.Context, home string, studies *catalogue.Catalogue, t tables.Table) error {
	text, err := os.ReadFile(filepath.Join(home, table.DictionaryFile))
	if err != nil {
		text = studies.LatestDictionary()
	}
	d, err := table.ParseDictionary(text)
	if text == nil || err != nil {
		return nil
	}

	report, err := tables.Check(ctx, t, d)
	if err != nil {
		return err
	}
	return report.Err()
}

// awaitsTable reports whether this hospital has approved a study that has yet to take its snapshot.
func awaitsTable(home string, e *catalogue.Entry) bool {
	spec := e.Study.Spec
	isInvented := spec.ModelTask() != nil && spec.ModelTask().Generator != nil
	if d, _ := spec.Reads(); d == nil || isInvented || spec.Helps(e.Roster.Name(e.Self)) {
		return false
	}
	return !e.State.Closed() && e.Study.Approved().Has(e.Self) && !tables.Begun(node.StudyDir(home, e.Study.Hash))
}

// otherSource returns the file that a home's configuration names, if the imported file is another one. Otherwise it returns "", and also
// for an imported table.toml, which is a mapping and cannot be compared with a file of rows.
func otherSource(home, imported string) string {
	m, err := FindMapping(&CheckFlags{Home: home})
	if err != nil || m.File == "" || filepath.Ext(imported) == ".toml" {
		return ""
	}

	configured, err := os.Stat(m.Path())
	given, errGiven := os.Stat(imported)
	if err != nil || errGiven != nil || os.SameFile(configured, given) {
		return ""
	}
	return m.Path()
}

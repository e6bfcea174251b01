package studycmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/study/catalogue"
)

type recordFlags struct {
	home    string
	study   string
	against string
	out     string
	as      string
}

// NewRecord returns the command `record`.
func NewRecord(a *cli.App) *cobra.Command {
	return a.Group("record", "Show, verify and export the audit record", newRecordShow(a), newRecordVerify(a), newRecordExport(a))
}

func newRecordShow(a *cli.App) *cobra.Command {
	f := &recordFlags{}
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Print the record, one sentence for each event",
		Args:  cli.NoArgs,
		RunE:  a.Reports(func(*cobra.Command, []string) (any, error) { return showRecord(a, f) }),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.study, "study", "", "show only this study's events")
	return cmd
}

// recordedEvent is an event with its line and its sentence.
type recordedEvent struct {
	Line     int    `json:"line"`
	Sentence string `json:"sentence"`
	record.Event
}

type recordReport struct {
	Events []recordedEvent `json:"events"`
}

func showRecord(a *cli.App, f *recordFlags) (*recordReport, error) {
	report, err := readRecord(f)
	if err != nil {
		return nil, err
	}
	for _, e := range report.Events {
		a.Printf("%5d  %s  %s\n", e.Line, e.When(), e.Sentence)
	}
	if v, err := record.Verify(f.home); err == nil && v.FirstBad > 0 {
		a.Progressf("note: %s. Do not rely on this record.", v.Why)
	}
	return report, nil
}

func readRecord(f *recordFlags) (*recordReport, error) {
	c := catalogue.New(f.home)
	audit, err := c.Record()
	if err != nil {
		return nil, cli.BadInput(err)
	}

	name, hash := cli.FindRecorded(c, f.study)
	r := &recordReport{Events: []recordedEvent{}}
	sentences := catalogue.Sentences(audit.Events)
	for i, e := range audit.Events {
		if f.study == "" || e.Study == name && (hash == "" || e.Hash == hash) {
			r.Events = append(r.Events, recordedEvent{i + 1, sentences[i], e})
		}
	}
	if f.study != "" && len(r.Events) == 0 {
		return nil, cli.BadInput(fmt.Errorf("%w: %s", record.ErrUnknownStudy, f.study))
	}
	return r, nil
}

func newRecordVerify(a *cli.App) *cobra.Command {
	f := &recordFlags{}
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Verify the record's hash chain",
		Args:  cli.NoArgs,
		Long: "Reports the first line that was altered. A truncated or rewritten record is detected by the heads\n" +
			"that other hospitals have signed; --against compares it with another hospital's copy of them\n" +
			"(docs/reference/record.md).",
		Example: "  hospital-node record verify --home dresden\n" +
			"  hospital-node record verify --home dresden --against aachen/record-heads.jsonl",
		RunE: a.Reports(func(*cobra.Command, []string) (any, error) { return verifyRecord(a, f) }),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.against, "against", "", "another hospital's home, or its record-heads.jsonl")
	return cmd
}

// recordVerdict is the result of record verify; its fields are a contract.
type recordVerdict struct {
	Lines     int            `json:"lines"`
	FirstBad  int            `json:"first_bad_line"` // 0: none
	Confirmed map[string]int `json:"confirmed"`      // by which hospital, and up to which line
}

func verifyRecord(a *cli.App, f *recordFlags) (*recordVerdict, error) {
	var others []string
	if f.against != "" {
		others = []string{f.against}
	}
	v, err := record.Verify(f.home, others...)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	report := &recordVerdict{v.Lines, v.FirstBad, v.Confirmed}
	if v.FirstBad > 0 {
		return report, &record.ChangedError{Verdict: v}
	}
	a.Printf("%d lines, none changed\n", v.Lines)
	for _, name := range cli.SortedKeys(v.Confirmed) {
		a.Printf("%s has confirmed line %d and all before it\n", name, v.Confirmed[name])
	}
	return report, nil
}

func newRecordExport(a *cli.App) *cobra.Command {
	f := &recordFlags{}
	cmd := &cobra.Command{
		Use:   "export STUDY",
		Short: "Export a study's record for the data-protection officer",
		Long: "Writes a ZIP file with a receipt in plain English, the study's lines of the record, a script that\n" +
			"verifies them, and the results. Lines about other studies appear only as hashes. The export is\n" +
			"itself recorded. STUDY is the start of a hash, or a name, which covers all studies of that name.",
		Example: "  hospital-node record export readmission-2 --home dresden",
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			if len(args) != 1 {
				return nil, cli.BadInput(errors.New("name the study to export; `hospital-node record show` lists the studies in the record"))
			}
			f.study = args[0]
			return exportRecord(a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.out, "out", "", "file to write (default: the study's name with .zip)")
	cmd.Flags().StringVar(&f.as, "as", "", "who exports it, for the record (default: your account's name)")
	return cmd
}

type exportReport struct {
	File    string `json:"file"`
	Receipt string `json:"receipt"`
}

func exportRecord(a *cli.App, f *recordFlags) (*exportReport, error) {
	settings, err := node.ReadSettings(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	file := cmp.Or(f.out, f.study+".zip")
	account.Allow(file)
	if err := cli.CheckUnused(file); err != nil {
		return nil, err
	}

	name, hash := cli.FindRecorded(catalogue.New(f.home), f.study)
	var zip bytes.Buffer
	receipt, err := record.Export(f.home, settings.Name, cmp.Or(hash, name), &zip)
	if cli.As[*record.ChangedError](err) {
		return nil, err
	}
	if err != nil {
		return nil, cli.BadInput(err)
	}

	// The export is recorded before the file exists, so that none goes unrecorded.
	r, err := record.Open(f.home)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := r.Append(record.Event{
		Kind:   record.Exported,
		Study:  name,
		Person: cmp.Or(f.as, cli.PersonName()),
	}); err != nil {
		return nil, err
	}
	if err := cli.WriteOutput(file, zip.Bytes(), 0o600); err != nil {
		return nil, err
	}
	a.Printf("%s\n%s: receipt and proof\n", receipt, file)
	return &exportReport{file, receipt}, nil
}

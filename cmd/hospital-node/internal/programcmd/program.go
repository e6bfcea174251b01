package programcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/packcheck"
	"consilium/node/trainer/scriptpack"
	"consilium/testnet/cohort"
)

// New returns the command `program`.
func New(a *cli.App) *cobra.Command {
	return a.Group("program", "Check, pack and serve training programs", newProgramCheck(a), newProgramServe())
}

// PublicUsage describes the flag --public.
const PublicUsage = "a file in the folder of data that has no patients, so that the untrained model may start from it; repeatable"

// CheckFlags are the flags of `program check`. Rehearsals and proposals use them to try and pack a program.
type CheckFlags struct {
	scriptpack.Request

	table      string
	folder     string
	dictionary string
	Out        string
	Frozen     FrozenFlag
	estimate   estimateFlags
	Seed       uint64 // of the untrained model

	IsSentUnread bool // the pack is proposed at once, unless a check has doubts

	home, study string

	output *outputTail            // of the last trial
	public map[string]os.FileInfo // of the last pack
}

// CheckReport is the result of program check.
type CheckReport struct {
	Values  int      `json:"values"` // of the model
	Tensors int      `json:"tensors"`
	Metrics []string `json:"metrics"`
	Seconds float64  `json:"seconds"`        // of a round of training
	Change  float64  `json:"largest_change"` // of a value in a round: the study's range has to be larger
	Norm    float64  `json:"norm"`           // the length of the whole change
	Bytes   int      `json:"bytes"`          // that a hospital posts in a round, about
	File    string   `json:"file"`
	Packed  []string `json:"packed_files"`

	Local    int `json:"local_values"` // that are frozen or a hospital's own, and are never summed
	Examples int `json:"examples"`     // that the program learnt from

	Warnings []string       `json:"warnings,omitempty"` // why the training will differ from the pooled one, or mislead
	Notes    []string       `json:"notes,omitempty"`    // advice that concerns only the author
	Costs    []trainingCost `json:"estimates"`          // of a whole training: with the stated settings, and with cheaper ones

	Memory          int64   `json:"node_memory_bytes"` // an estimate, without the program's own
	PaillierSeconds float64 `json:"paillier_seconds"`  // an estimate of the processor time that this scheme adds to a round

	Encrypted []encryptedCost `json:"paillier_estimates"` // of a round under that scheme: plain, and hybrid where that applies

	IsRandom bool     `json:"-"` // each launch makes another untrained model
	Doubts   []string `json:"-"` // why a person has to read the pack before it is sent
	Refusal  error    `json:"-"` // why a proposer must not send it

	measured map[string]float64 // the metrics that had a value
}

// doubt warns of something in the pack that may come from the patients.
func (r *CheckReport) doubt(sentence string) {
	r.Warnings = append(r.Warnings, sentence)
	r.Doubts = append(r.Doubts, sentence)
}

func newProgramCheck(a *cli.App) *cobra.Command {
	f := &CheckFlags{}
	cmd := &cobra.Command{
		Use:   "check [flags] -- COMMAND...",
		Short: "Test a training program and pack it for a study",
		Long: "Copies the program's files to an empty folder and runs two rounds there, as a hospital would. It\n" +
			"then packs the program and its model into one file, which accompanies the study for all hospitals to\n" +
			"approve. The command's first word, the interpreter, is not packed: each hospital sets its own as\n" +
			"`program` in config.toml. The packed files are listed, and one that contains rows or images of --table\n" +
			"is refused, because every member would receive it.\n\n" +
			"With --study, it instead tries the program of a proposed study on this hospital's table, through\n" +
			"that setting and its sandbox. This runs the proposer's code, so read it first. Nothing is sent, and\n" +
			"the check is refused while the study runs here.",
		Example: "  hospital-node program check --table patients.csv -- python3 train.py\n" +
			"  hospital-node program check --study readmission --home bern",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.study != "" {
				return checkOnlyStudy(cmd, args)
			}
			if len(args) == 0 {
				return cli.BadInput(errors.New("name the command that starts the program, as in `hospital-node program check -- " +
					"python3 train.py`"))
			}
			// Packing uses no home. Flags that are set keep the environment from supplying one, whose owner root would then become.
			return errors.Join(cmd.Flags().Set("home", ""), cmd.Flags().Set("study", ""))
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			if f.study != "" && f.home == "" {
				return nil, cli.BadInput(errors.New("--study needs --home DIR, the hospital's folder (or HOSPITAL_NODE_HOME)"))
			}
			if f.study != "" {
				return checkStudyProgram(cmd.Context(), a, f)
			}
			f.Command = args
			return checkProgram(cmd.Context(), a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.table, "table", "", "table for the program: a CSV file, a table.toml, or a folder of images")
	cli.EncodingFlag(cmd, &f.Encoding)
	flags.StringVar(&f.dictionary, "dictionary", "", "dictionary of the table's variables (default: drafted from it)")
	flags.StringVar(&f.Reads, "reads", "", "the relative path at which the program opens its table, or its folder of data")
	flags.StringVar(&f.folder, "folder", "", "folder of data for the program (default: the one at --reads, or that of the study's approval)")
	flags.StringArrayVar(&f.Public, "public", nil, PublicUsage)
	for _, name := range []string{"reads", "folder", "public"} { // `program serve` has a --folder with another meaning
		_ = flags.SetAnnotation(name, cli.TypedOnlyAnnotation, []string{})
	}
	flags.StringArrayVar(&f.Files, "file", nil,
		"a file or folder of the program, text or binary; repeatable (default: the files that the command names)")
	flags.StringArrayVar(&f.Settings, "setting", nil, "a setting for the program, such as lr=0.01; repeatable")
	flags.StringVar(&f.Out, "out", "program.toml", "file for the packed program")
	flags.Var(&f.Frozen, "frozen", FrozenUsage)
	f.estimate.define(flags)
	flags.StringVar(&f.study, "study", "", "try the program of this study on the hospital's own table, instead of packing one")
	cli.OptionalHomeFlag(cmd, &f.home)
	return cmd
}

// checkOnlyStudy refuses the arguments that would have no effect beside --study.
func checkOnlyStudy(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return cli.BadInput(errors.New("--study runs the study's own program: leave out the command"))
	}
	for name := range strings.FieldsSeq("table dictionary reads file public setting out frozen rounds batch hospitals line") {
		if cmd.Flags().Changed(name) {
			return cli.BadInput(fmt.Errorf("--%s is for packing a program, and cannot be combined with --study", name))
		}
	}
	return nil
}

// checkProgram bundles a program's files, runs it in a temporary folder as a federation of one hospital, and writes the bundle.
func checkProgram(ctx context.Context, a *cli.App, f *CheckFlags) (*CheckReport, error) {
	if len(f.Files) == 0 {
		f.Files = FilesAmong(f.Command[1:])
	}
	if err := f.estimate.check(); err != nil {
		return nil, cli.BadInput(err)
	}
	if f.folder != "" && (f.Reads == "" || f.table != "") {
		return nil, cli.BadInput(errors.New("--folder takes the place of --table, and needs --reads PATH, where the program opens it"))
	}

	var exports []string
	var parsed []*table.Table
	if f.table != "" {
		exports = []string{f.table}
		whole, err := cohort.Read(ctx, f.dictionary, exports, cohort.Asked{Encoding: f.Encoding})
		if err != nil {
			return nil, err
		}
		for _, note := range whole.Notes {
			a.Progressf("%s", note)
		}
		parsed = whole.Tables
		f.Dictionary = whole.Dictionary
	}

	f.Dir = "."
	if data := cmp.Or(f.table, f.folder, f.Reads); data != "" {
		f.Tables = []string{data}
	}
	b, r, err := f.packAndTry(ctx, a, exports, parsed)
	if err != nil {
		return nil, err
	}

	stated, err := f.estimate.plan(b)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	r.Costs = f.estimate.estimate(stated, r.Seconds, r.Examples)
	encrypted := f.estimate.paillierSum(stated)
	r.PaillierSeconds = encrypted.Seconds()
	r.Encrypted = encryptedCosts(encrypted)

	r.File = f.Out
	if err := SavePack(b, f.Out); err != nil {
		return nil, err
	}

	a.Printf("%s values in %d tensors; metrics: %s\nA round trains for %.1f s, and a hospital posts about %s.\n"+
		"The largest change of a value is %.2g (range), the length of the whole change %.2g (norm).\n",
		words.Thousands(r.Values), r.Tensors, cmp.Or(strings.Join(r.Metrics, ", "), "none"), r.Seconds, words.Bytes(int64(r.Bytes)),
		r.Change, r.Norm)
	r.advise(a, b)
	a.Printf("%s", f.estimate.describe(stated, r.Costs, r.Examples))
	a.Printf("A node needs about %s of memory, in addition to the program's.\n%s\n", words.Bytes(r.Memory), describeEncryption(encrypted))
	if b.Initial != nil {
		a.Printf("%s (%s) has the untrained model. Keep it beside %s: hospitals fetch it when they have approved the study.\n",
			b.Initial.Name, words.Bytes(b.Initial.Size), filepath.Base(f.Out))
	}
	for _, binary := range b.Blobs {
		a.Printf("%s (%s) stays beside %s. Hospitals fetch it when they have approved the study.\n", binary.Name, words.Bytes(binary.Size),
			filepath.Base(f.Out))
	}
	a.Printf("%s has the program and its model. To use it, add this to a study in the same folder:\n\n  [program]\n  file = %q\n",
		f.Out, filepath.Base(f.Out))
	for _, warning := range r.Warnings {
		a.Printf("\nWarning: %s\n", warning)
	}
	for _, note := range r.Notes {
		a.Printf("\n%s\n", note)
	}
	return r, nil
}

// packAndTry bundles the program's files, searches them for the patients of some exports, and tries the program.
func (f *CheckFlags) packAndTry(ctx context.Context, a *cli.App, exports []string, parsed []*table.Table) (*trainer.Bundle, *CheckReport,
	error) {
	b, err := f.BundleFiles(ctx, a)
	if err != nil {
		return nil, nil, err
	}
	a.Printf("%s", packcheck.List(b))

	found, packWarnings, err := f.searchPack(ctx, b, ".", exports, parsed)
	if err := cmp.Or(err, found.Err()); err != nil {
		return nil, nil, cli.BadInput(err)
	}

	r, err := f.Try(ctx, a, b, cmp.Or(parsed...))
	if f.AddLackedModules(a, b, err) {
		return f.packAndTry(ctx, a, exports, parsed)
	}
	if err != nil {
		return nil, nil, err
	}
	r.Warnings = append(r.Warnings, packWarnings...)
	return b, r, nil
}

// fitBatch is the default batch of consilium.fit.
const fitBatch = 256

// timedBatch returns the size of the batch with which a round is timed.
func timedBatch(b *trainer.Bundle) int {
	if b.Loop == nil {
		return fitBatch
	}
	return cmp.Or(b.Loop.BatchSize(), fitBatch)
}

// advise prints what stays at the hospitals, and what would make the training better.
func (r *CheckReport) advise(a *cli.App, b *trainer.Bundle) {
	a.Printf("%s", describeLocal(b))

	if refusal := b.LossRefusal(); refusal != nil {
		a.Printf("For a study with differential privacy only: %v.\n", refusal)
	}
	if len(b.Pooled) > 0 {
		a.Printf("The hospitals will sum the statistics of %s for consilium.pooled. This trial used placeholders.\n", words.And(b.Pooled))
	}

	for _, name := range b.Metrics {
		if _, has := r.measured[name]; !has {
			a.Printf("The metric %s had no value here. Check its name, and that there are test examples.\n", name)
		}
	}

	if b.Fit() {
		rounds := (r.Examples + timedBatch(b) - 1) / timedBatch(b)
		a.Printf("A pass over these %s examples takes %s.\n", words.Thousands(r.Examples), words.Count(rounds, "round", "rounds"))
	}
}

// programWarnings returns what consilium.fit has found in its own checks, and what the packed program shows.
func programWarnings(b *trainer.Bundle) (warnings, notes []string) {
	for _, found := range b.Findings {
		if found.Kind == trainer.Note {
			notes = append(notes, found.String())
		} else {
			warnings = append(warnings, found.String())
		}
	}

	if !b.Fit() && slices.ContainsFunc(b.Tensors, func(t trainer.Tensor) bool { return strings.HasSuffix(t.Name, "running_var") }) {
		warnings = append(warnings, "The model has BatchNorm, which learns worse than GroupNorm where the hospitals' patients differ.")
	}
	if filepath.Base(b.CheckedWith) == "torchrun" && len(b.Run) > 0 && strings.HasPrefix(b.Run[0], "-") {
		warnings = append(warnings, "The options of torchrun are packed with the program, so a hospital that runs python3 cannot start it. "+
			"Check it with python3: each hospital decides how many processes it starts.")
	}
	return warnings, notes
}

// tableWarnings returns what a hospital's own results would say about this table, such as the examples that were not used.
func tableWarnings(keep string) []string {
	var report curve.Report
	_ = errors.Join(report.AddLeftOut(keep, "the trial"), report.AddRemarks(keep, "")) // the program is sound without these remarks

	warnings := report.LeftOutCautions()
	for _, remark := range report.Remarks {
		warnings = append(warnings, remark.Text)
	}
	return warnings
}

func newProgramServe() *cobra.Command {
	folder := ""
	cmd := &cobra.Command{
		Use:   "serve [flags] -- INTERPRETER...",
		Short: "Run a node's training programs in a sandbox",
		Long: "A service manager starts this command for each connection to a socket, which becomes its standard input\n" +
			"and output (docs/reference/programs.md has the systemd units). It unpacks the program below --folder, runs it,\n" +
			"and kills it when the node disconnects.",
		Example: "  hospital-node program serve --folder /tmp/program -- python3",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := trainer.Serve(args, folder); err != nil {
				return fmt.Errorf("run a program: %w", err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&folder, "folder", os.TempDir(), "working directory for programs")
	return cmd
}

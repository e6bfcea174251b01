package studycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/modelcmd"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/localfit"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/model/validation"
	"consilium/node/results"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// baselineWait is how long awaitTraining waits. The baseline of a large table takes longer, and the results then say so.
const baselineWait = 10 * time.Second

// resultsReport has the answers in the form that readers see.
type resultsReport struct {
	service.Results
	Text string `json:"text,omitempty"` // people read it without --json

	Training []curve.Report `json:"training,omitempty"` // also of a study that runs or was stopped

	OutOfRange []string `json:"out_of_range,omitempty"` // sentences on this hospital's own values
	LocalFit   []string `json:"local_fit,omitempty"`    // and on the inputs in which its patients differ from the model
	Validation []string `json:"validation,omitempty"`   // at a helper, on the model's figures for its patients
}

func newStudyResults(a *cli.App) *cobra.Command {
	f := &Flags{}
	exact := false
	cmd := &cobra.Command{
		Use:   "results NAME",
		Short: "Print the answers of a finished study",
		Long: "Prints the answers with counts below 5 suppressed; --json adds each answer's model. The same results\n" +
			"are files in the home's results folder.\n\n" +
			"For a model it says how well it predicts, whether joining has helped this hospital, and who was\n" +
			"absent. --verbose adds its call, all metrics, thresholds and equation. A running or stopped training\n" +
			"is described too, but the command then exits with an error.",
		Example: "  hospital-node study results readmission-30d --home bern",
		Args:    cli.OneArg("the study: its name, or the beginning of its hash"),
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			return studyResults(cmd.Context(), a, f, args[0], exact)
		}),
	}
	cli.HomeFlag(cmd, &f.Home)
	cmd.Flags().BoolVar(&exact, "exact", false,
		"with --json, include counts below 5, as in results.json; only for the hospitals that took part")
	return cmd
}

// awaitStart gives a node that has just been restarted the time to learn how a training has gone on. It may not answer yet, so this
// reads its home.
func awaitStart(ctx context.Context, a *cli.App, home, name string) {
	if known, err := catalogue.Read(home); err == nil {
		if m, err := known.Find(name, catalogue.Answered); err == nil && m.State == proposal.Running && m.Study.Spec.HasCurve() {
			modelcmd.AwaitNode(ctx, a, home, m.Hash)
			return
		}
	}
	if m, err := catalogue.New(home).Find(name, catalogue.Folder); err == nil {
		modelcmd.AwaitCatchUp(ctx, a, home, m.Results)
	}
}

func studyResults(ctx context.Context, a *cli.App, f *Flags, name string, exact bool) (*resultsReport, error) {
	awaitStart(ctx, a, f.Home, name)

	client := service.NewClient(f.Home)
	all, err := client.List(ctx)
	if err != nil {
		return nil, err
	}
	study, err := a.FindAnswered(f.Home, all, name)
	if err == nil {
		study, err = awaitResults(ctx, client, study)
	}
	if err != nil {
		return nil, err
	}
	if a.Remote {
		// An ssh user sees nothing that depends on this hospital's patients.
		*study = study.Outside()
	}
	return printResults(ctx, a, f.Home, study, exact)
}

// printResults prints the summary with which both `study results` and `study watch` end.
func printResults(ctx context.Context, a *cli.App, home string, study *service.Listed, exact bool) (_ *resultsReport, err error) {
	client := service.NewClient(home)
	r := &resultsReport{Study: study.Name, Hash: study.Hash, Answers: json.RawMessage("[]")}
	if study.Trains {
		if r.Training, err = awaitTraining(ctx, a, client, study); err != nil {
			return nil, err
		}
	}
	defer printWaits(a, study)
	if err := unfinishedError(study); err != nil && len(r.Training) == 0 {
		return nil, err
	} else if err != nil {
		a.Printf("%s", curve.Texts(r.Training))
		return r, err
	}

	found, err := client.Results(ctx, study.Hash, service.ResultsView{IsExact: exact, IsLocal: !a.Remote, IsVerbose: a.Verbose})
	if err != nil {
		return nil, err
	}
	r.Results = *found

	if !a.Remote {
		if err := r.readLocal(resultsIn(home, study)); err != nil {
			return nil, err
		}
	}

	var answers []json.RawMessage
	if err := json.Unmarshal(found.Answers, &answers); err != nil {
		return nil, err
	}
	a.Printf("%s", found.Text)
	if exact && len(answers) > 0 { // approvers were promised that printed results suppress them
		a.Printf("Printed tables never show counts below 5. With --json, --exact includes them in the answers.\n")
	}

	if remarks := append(remarksOnTable(a, r.OutOfRange), r.Validation...); len(remarks) > 0 {
		a.Printf("\nOnly for this hospital:\n%s\n", strings.Join(remarks, "\n"))
	}

	place := results.Locate(resultsIn(home, study))
	switch {
	case a.Remote: // who learns no path of this machine
		a.Progressf("The files of the results are in the home.")
		return r, nil
	case r.Training == nil && len(answers) > 0: // hospitals may compare the standard output of their questions
		a.Progressf("%s", place)
	default:
		a.Printf("%s\n", place)
	}
	if len(answers) <= 1 && len(r.Training) == 1 {
		adviseOnModel(a, home, resultsIn(home, study), study.Hash)
	}
	return r, nil
}

// readLocal reads what a folder of results says about this hospital's own patients.
func (r *resultsReport) readLocal(folder string) (err error) {
	if r.OutOfRange, err = outofrange.Read(folder); err != nil {
		return err
	}
	if r.Validation, err = validation.Read(folder); err != nil {
		return err
	}
	r.LocalFit, err = localfit.Read(folder)
	return err
}

// awaitTraining is readTraining for all rounds. It waits a moment for the baseline of a finished network, which a hospital that has
// missed the end trains only now.
func awaitTraining(ctx context.Context, a *cli.App, client *service.Client, l *service.Listed) ([]curve.Report, error) {
	isDue := func(r curve.Report) bool { return r.AwaitsAlone && r.Question > 0 }
	for end := time.Now().Add(baselineWait); ; {
		reports, err := readTraining(ctx, a, client, l.Hash, 0)
		if l.State != proposal.Finished || !slices.ContainsFunc(reports, isDue) || time.Now().After(end) || !cli.AwaitNextPoll(ctx) {
			return reports, err
		}
	}
}

// adviseOnModel says how to use the model in a folder of results, if it has one.
func adviseOnModel(a *cli.App, home, folder, hash string) {
	a.Printf("%s", results.ScriptFiles(home, folder))
	if advice := results.UsedInPython(folder); advice != "" {
		a.Printf("%s\n", advice)
	} else if hasModel(folder) {
		a.Printf("  hospital-node predict new.csv --home %s --study %.12s\n", words.Shell(home), hash)
	}
}

// hasModel reports whether a folder of results has a model of a program or a question.
func hasModel(folder string) bool {
	return results.HasTrained(folder) || cli.IsRegularFile(filepath.Join(folder, "model-1.json"))
}

// unfinishedError returns why a study has no results, with the kind of error that clients tell apart, or nil if it has finished.
func unfinishedError(study *service.Listed) error {
	switch {
	case study.Unwritten:
		return errors.New(study.Now)
	case study.HasFinishedHere():
		return nil
	case !study.State.Closed():
		return cli.WithKind(fmt.Errorf("%s has no results yet. %s", study.Name, study.Now), cli.KindUnfinished)
	case study.Ended != nil && study.Ended.By != "":
		return cli.WithKind(fmt.Errorf("%s\nThat is final. To try again, settle the reason and make a new proposal", study.Now), cli.KindRefused)
	}
	return cli.WithKind(errors.New(study.Now), cli.KindOver)
}

// variablesReport lists the variables that questions can use, and the kinds of questions.
type variablesReport struct {
	Variables   []table.Entry `json:"variables"`
	Populations []string      `json:"populations"`
	Questions   []string      `json:"questions"` // that this version knows, by R's names
}

func newStudyVariables(a *cli.App) *cobra.Command {
	f := &Flags{}
	cmd := &cobra.Command{
		Use:   "variables",
		Short: "List the variables that studies can use",
		Long:  "Lists the variables of the home's dictionary.toml, or of the latest study.",
		Args:  cli.NoArgs,
		RunE:  a.Reports(func(cmd *cobra.Command, _ []string) (any, error) { return studyVariables(cmd.Context(), a, f) }),
	}
	cli.HomeFlag(cmd, &f.Home)
	return cmd
}

func studyVariables(ctx context.Context, a *cli.App, f *Flags) (*variablesReport, error) {
	text, err := service.NewClient(f.Home).Dictionary(ctx)
	if err != nil {
		return nil, err
	}
	r := &variablesReport{Variables: []table.Entry{}, Populations: []string{}, Questions: QuestionNames()}
	if len(text) == 0 {
		a.Progressf("No study has named a dictionary yet, and %s has no %s.", f.Home, table.DictionaryFile)
		return r, nil
	}
	d, err := table.ParseDictionary(text)
	if err != nil {
		return nil, cli.BadInput(fmt.Errorf("%s: %w", table.DictionaryFile, err))
	}

	r.Variables = d.Entries(nil)
	for _, p := range d.Populations {
		r.Populations = append(r.Populations, p.Name)
	}

	lines := [][]string{{"variable", "values", "label"}}
	for _, v := range r.Variables {
		lines = append(lines, []string{v.Name, v.Values(), v.Label})
	}
	a.Printf("%s", cli.Aligned(lines))
	return r, nil
}

// QuestionNames returns the kinds of questions that this version knows.
func QuestionNames() (names []string) {
	for _, kind := range analysis.Kinds() {
		names = append(names, kind.Name)
	}
	return names
}

// watchTimeoutError says how far a study is when the time for watching is over.
type watchTimeoutError struct{ now string }

func (e *watchTimeoutError) Error() string { return e.now }
func (e *watchTimeoutError) Unwrap() error { return context.DeadlineExceeded }

// deadline returns a channel that fires after --timeout, and without it never.
func (f *Flags) deadline() <-chan time.Time {
	if !f.timed {
		return nil
	}
	return time.After(f.timeout)
}

// PrintDetails prints, with --verbose, what the text of trainings leaves out.
func PrintDetails(a *cli.App, reports []curve.Report) {
	if a.Verbose {
		a.Printf("%s", curve.Details(reports))
	}
}

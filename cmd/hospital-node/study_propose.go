package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/account"
	"consilium/node/job"
	"consilium/node/service"
)

// The short help of study propose consists of these three parts.
const (
	proposeIntroduction = "Sends a study, with its dictionary, task or program, to the other hospitals, each of which decides\n" +
		"once. Proposing a study also approves it here. The study is a FILE, or is described by the flags with\n" +
		"which `demo`, `sim` and `testnet up` rehearse it. The smallest study file is:\n\n" +
		"  name       = \"readmission\"\n" +
		"  dictionary = \"dictionary.toml\"   # `hospital-node data describe` drafts it\n" +
		"  [analysis]\n" +
		"  \"Risk\" = \"glm(readmitted ~ age + sex, binomial)\""

	proposeExamples = "  hospital-node study propose --home bern --outcome readmitted --model mlp --scheme paillier\n" +
		"  hospital-node study propose --home bern --program 'python3 train.py' --privacy 3\n" +
		"  hospital-node study propose --home bern --ask 'glm(readmitted ~ age + sex, binomial)'\n" +
		"  hospital-node study propose --home bern readmission.toml"

	proposeCommonFlags = "home outcome without model program ask dictionary rounds scheme privacy exact name purpose as again draft reveals"
)

func newStudyPropose(a *cli.App) *cobra.Command {
	f := &studycmd.Flags{}
	d := &design{}
	cmd := &cobra.Command{
		Use:   "propose [FILE]",
		Short: "Propose a study to the other hospitals, and approve it here",
		Long: proposeIntroduction + "\n\n" +
			"--outcome is private unless --exact is given. Any other training needs --privacy or --exact, or the\n" +
			"like key in its file. Each approver of an exact training repeats --exact.\n\n" +
			"Flags use the home's dictionary.toml, or that of the latest study, and return the earlier study if they\n" +
			"are repeated. If there is no dictionary yet, the command drafts one from the home's table into a new\n" +
			"folder, for you to read, and prints the command that proposes it. --program tries the program on the\n" +
			"home's table, outside the node's sandbox, and packs it. A pack with any file but source code, or whose\n" +
			"untrained model or scaler may show patients, also becomes such a draft.\n\n" +
			"With - as FILE, the files come from standard input as a JSON object keyed by their names. If an open\n" +
			"or finished study has the same files, that study is returned and nobody is asked again. The same\n" +
			"holds for a finished study with [privacy], because a new one would spend the budget again.",
		Example: proposeExamples,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return d.takeStudyFile(args)
		},
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			if err := d.parse(a, nil); err != nil {
				return nil, err
			}
			f.Exact = d.exact
			f.Answers = d.answers
			if d.kind == fileKind {
				return proposeStudy(cmd.Context(), a, f, d.studyFile)
			}
			d.keys.Reveals = slices.Compact(slices.Sorted(slices.Values(f.Reveals))) // their order must not change the study
			r, err := (&flagProposal{app: a, design: d, Flags: f}).propose(cmd.Context())
			return r, err
		}),
	}

	d.bind(cmd, proposeCommand)
	cmd.Flag("dictionary").Usage = "dictionary of the variables (default: the home's, the latest study's, or a draft)"
	cmd.Flag(cli.AnswerFlag).Usage = studycmd.AnswerUsage
	cli.HomeFlag(cmd, &f.Home)
	cmd.Flags().StringVar(&f.As, "as", "", "who proposes it, for the record and the other hospitals (default: your account's name)")
	cmd.Flags().BoolVar(&f.Again, "again", false, "with flags, - or [privacy]: propose a new study even if the same one exists")
	cmd.Flags().BoolVar(&f.Draft, "draft", false, "keep it local until somebody else at this hospital approves it")
	f.DefineConsents(cmd)
	f.DefineFolder(cmd)
	cmd.Flag("reveals").Usage = "consent to revealing the named hospital's own totals; with flags, also declare it; repeatable"
	setShortHelp(cmd, proposeIntroduction, proposeExamples, proposeCommonFlags)
	return cmd
}

// takeStudyFile treats the argument of study propose as --study.
func (d *design) takeStudyFile(args []string) error {
	isTable := args[0] != cli.StdinName && !strings.EqualFold(filepath.Ext(args[0]), ".toml")
	switch {
	case isTable && d.given("outcome", "ask", "program"):
		return cli.BadInput(fmt.Errorf("leave out %s: each hospital's node reads its own table, which `hospital-node data add` replaces",
			strings.Join(args, " ")))
	case len(args) > 1 || d.given("study"):
		return cli.BadInput(errors.New("name one study file"))
	}

	_ = d.flags.SetAnnotation("ask", cli.TypedOnlyAnnotation, []string{}) // beside a file, that variable is meant for another command
	return d.flags.Set("study", args[0])
}

func proposeStudy(ctx context.Context, a *cli.App, f *studycmd.Flags, file string) (*studycmd.Report, error) {
	if file == cli.StdinName {
		return studycmd.ProposeFromStdin(ctx, a, f)
	}
	files, err := account.Access(file, service.ReadStudy)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	// Documents and binary files are too large for the proposal, which names them by hash. The node must have them first.
	client := service.NewClient(f.Home)
	lacks, err := account.Access(file, func(file string) ([]string, error) { return client.SendDocuments(ctx, file) })
	if err != nil {
		return nil, err
	}
	if len(lacks) > 0 && !isDraftFile(file) { // no flag gives most of it
		a.Progressf("%s lacks information that approvers will expect. You can stop the study, add it, and propose again:\n  %s", file,
			strings.Join(lacks, "\n  "))
	}

	if err := f.TakeAnswers(ctx, a, files); err != nil {
		return nil, err
	}
	f.WarnOfWrites(a)
	shown, err := client.Propose(ctx, service.Wanted{
		Person: cmp.Or(f.As, cli.PersonName()),
		Files:  files,
		Accept: f.Accepts(),
		Again:  f.Again,
		Draft:  f.Draft,
		Folder: f.Folder(),
	})
	if err != nil {
		return nil, studycmd.WithQuestions(job.NameInAdvice(err, file))
	}
	f.WarnOfReach(a, shown.Provenance)
	return studycmd.ReportProposal(a, shown), nil
}

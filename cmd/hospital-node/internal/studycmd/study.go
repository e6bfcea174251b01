package studycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/outofrange"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// Flags are the flags of the subcommands of `study`, each of which defines those that it needs.
type Flags struct {
	Home        string
	As          string
	reason      string
	since       string
	files       string
	folder      string
	merged      []string
	Answers     []string
	Reveals     []string
	DiffersFrom []string
	Exact       bool
	Statement   job.Statement
	Again       bool
	Draft       bool
	timeout     time.Duration
	timed       bool // --timeout was given
}

// DefineConsents defines the flags by which both a proposer and an approver accept a comparison with earlier studies, and state
// the most examples of a patient.
func (f *Flags) DefineConsents(c *cobra.Command) {
	cli.DiffersFromFlag(c, &f.DiffersFrom)
	cli.StatementFlags(c, &f.Statement)
	c.Flags().StringArrayVar(&f.Reveals, "reveals", nil, "consent to the study's revealing the named hospital's own totals; repeatable")
}

// Accepts returns the codes of the consents that the flags give.
func (f *Flags) Accepts() (codes []string) {
	codes = service.StatementCodes(f.Statement)
	if f.Exact {
		codes = append(codes, service.Exact)
	}
	for _, hospital := range f.Reveals {
		codes = append(codes, service.Reveals(hospital))
	}
	for _, earlier := range f.DiffersFrom {
		codes = append(codes, service.DiffersFrom(earlier))
	}
	for _, input := range f.merged {
		codes = append(codes, outofrange.MergedConsent+input)
	}
	return codes
}

// Report is the result of a command about one study.
type Report struct {
	service.Listed
	Text     string `json:"text,omitempty"`     // what a person reads
	Proposed *bool  `json:"proposed,omitempty"` // by this command; false: it was there already

	Changes []string `json:"changes,omitempty"` // sentences on what has changed since a study that was there already
	Unheard bool     `json:"unheard,omitempty"` // of a no: no other member has confirmed that it has a copy
}

type studiesReport struct {
	Studies []service.Listed `json:"studies"`
}

// New returns the command `study`. Its subcommand propose shares its flags with the rehearsals, and so is defined beside them.
func New(a *cli.App, propose *cobra.Command) *cobra.Command {
	// one builds a subcommand that takes the name of one study, with the flags that its verb needs.
	one := func(use, short, long string, run func(context.Context, *cli.App, *Flags, string) (*Report, error)) *cobra.Command {
		f := &Flags{}
		c := &cobra.Command{
			Use:   use + " NAME",
			Short: short,
			Long:  long,
			Args:  cli.OneArg("the study: its name, or the beginning of its hash"),
			RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
				return run(cmd.Context(), a, f, append(args, "")[0])
			}),
		}
		cli.HomeFlag(c, &f.Home)
		switch use {
		case "show":
			c.Flags().StringVar(&f.since, "since", "", "show the differences from this earlier study")
			c.Flags().StringVar(&f.files, "files", "",
				"write the study's files, including its program, to this new folder for review")
		case "approve", "reject", "stop":
			c.Flags().StringVar(&f.As, "as", "", "who decides, for the record and the other hospitals (default: your account's name)")
			c.Flags().StringVar(&f.reason, "reason", "", "a one-line reason, which the other hospitals see")
		}
		switch use {
		case "approve":
			c.Use = use + " [NAME]"
			needsName := c.Args
			c.Args = func(cmd *cobra.Command, args []string) error {
				if len(args) == 0 && a.CanAsk() {
					return nil
				}
				return needsName(cmd, args)
			}
			f.DefineConsents(c)
			f.DefineFolder(c)
			cli.ExactFlag(c, &f.Exact)
			c.Flags().StringArrayVar(&f.merged, "merged", nil,
				"consent to a model that merges stages of the named input, although this hospital's table contradicts that; repeatable")
			_ = c.Flags().SetAnnotation("merged", cli.TypedOnlyAnnotation, []string{}) // it exists
			c.Flags().StringArrayVar(&f.Answers, cli.AnswerFlag, nil, AnswerUsage)
			_ = c.Flags().SetAnnotation(cli.AnswerFlag, cli.TypedOnlyAnnotation, []string{})
		}
		return c
	}

	cmd := a.Group("study", "Propose, approve and follow studies",
		propose, newStudyList(a), newStudyResults(a), newStudyVariables(a), newStudyDelete(a),
		one("show", "Show what a study asks, what leaves the hospital, and who sees it",
			"Says what protects the patients, and gives at most three general risks, the gravest first, each with\n"+
				"its remedy. --verbose adds each variable, the exact question and more on each risk.", showStudy),
		one("approve", "Approve a study for this hospital",
			"Shows the study unless you have seen it, and approves it. It starts when enough hospitals have\n"+
				"approved it and are connected. A training without noise needs --exact from each approver.\n"+
				"At a terminal and without NAME, it shows the only study that waits for a decision, and asks.\n\n"+
				"If the study has a question on this hospital's table, a terminal offers the answers. Otherwise the\n"+
				"command is printed with --answer for each.", approveStudy),
		one("reject", "Reject a study; this is final", "", refuseStudy),
		one("stop", "Withdraw from a study, or cancel one that this hospital proposed",
			"This hospital sends nothing further. The others continue if they can, but a study that this hospital\n"+
				"proposed ends everywhere. After a restore, the command also works before the node is started.",
			refuseStudy),
		newStudyWatch(a))
	cli.ListFirst(cmd, propose)
	cmd.Long = "A running node (`hospital-node run --home DIR`) takes part in the studies that its hospital has\n" +
		"approved. A study starts automatically when enough hospitals have approved it and are connected. A\n" +
		"rejection is final."
	return cmd
}

// howToApprove returns the command that approves a study together with the consents it needs, or "" if it needs none or is decided.
func howToApprove(a *cli.App, l *service.Listed) string {
	if l.Mine != "" || l.State.Closed() || len(l.Consents) == 0 {
		return ""
	}
	return fmt.Sprintf("If you agree to all of it: hospital-node study approve %s%s%s\n", l.Name, service.Flags(l.Consents), a.TypedHome())
}

func newStudyList(a *cli.App) *cobra.Command {
	f := &Flags{}
	cmd := &cobra.Command{
		Use:   "list [NAME]",
		Short: "List the studies of the federation, or one of them",
		Long: "With a name or hash prefix, lists that study alone. Among studies of one name it prefers an open or\n" +
			"finished one, and then the latest. Scripts should use this command, because `study show` records\n" +
			"that a person has read the study.",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return cli.NoArgs(cmd, args[1:])
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) { return listStudies(cmd.Context(), a, f, args) }),
	}
	cli.HomeFlag(cmd, &f.Home)
	return cmd
}

func listStudies(ctx context.Context, a *cli.App, f *Flags, name []string) (*studiesReport, error) {
	all, err := service.NewClient(f.Home).List(ctx)
	if err != nil {
		return nil, err
	}
	named := map[string]int{}
	for _, l := range all {
		named[l.Name]++
	}

	if len(name) > 0 {
		one, err := a.FindAnswered(f.Home, all, name[0])
		if err != nil {
			return nil, err
		}
		all = []service.Listed{*one}
	}
	if len(all) == 0 {
		all = []service.Listed{}
		a.Printf("%s `hospital-node study propose FILE` proposes one.\n", noStudies(f.Home))
	}

	for i, l := range all {
		if a.Remote {
			// An ssh user sees nothing that depends on this hospital's patients.
			l = l.Outside()
			all[i] = l
		}
		rows := ""
		if l.AllPatients > 0 {
			rows = fmt.Sprintf("%s of your %s", words.Thousands(l.RowsUsed), words.RowsOf(l.Rows, l.AllPatients))
		} else if l.Rows > 0 {
			rows = fmt.Sprintf("%s of your %s patients", words.Thousands(l.RowsUsed), words.Thousands(l.Rows))
		}
		a.Printf("%-24s %-10s %s, %s  %s  %s\n", l.Name, l.State, l.AskedBy, l.Asked, rows, l.Now)

		summary := l.PlainSummary
		if a.Verbose {
			summary = l.Summary
		}
		if named[l.Name] > 1 {
			a.Printf("  (%s) %s\n", catalogue.Mark(l.Hash, l.Results), summary)
		} else if summary != "" {
			a.Printf("  %s\n", summary)
		}
	}
	return &studiesReport{all}, nil
}

// noStudies returns the sentence for an empty list. It points to the results folder if that has studies which the list omits, such as
// those that were run by hand.
func noStudies(home string) string {
	results := filepath.Join(home, "results")
	if list, err := os.ReadDir(results); err != nil || len(list) == 0 {
		return "No studies yet."
	}
	return "No studies yet among these members. Earlier results are in " + results + "."
}

func showStudy(ctx context.Context, a *cli.App, f *Flags, name string) (*Report, error) {
	hash, err := a.FindCurrent(ctx, f.Home, name)
	if err == nil && f.since != "" {
		f.since, err = a.FindCurrent(ctx, f.Home, f.since)
	}
	if err != nil {
		return nil, err
	}

	shown, err := service.NewClient(f.Home).Show(ctx, hash, f.since)
	if err != nil {
		return nil, err
	}
	a.Printf("%s%s", approvalText(a, shown), howToApproveShown(a, shown))
	if f.files != "" {
		err = writeStudyFiles(ctx, f, shown.Hash)
	}
	return &Report{Listed: shown.Listed, Text: shown.Text}, err
}

// writeStudyFiles writes the proposed files into a new folder.
func writeStudyFiles(ctx context.Context, f *Flags, hash string) error {
	files, err := service.NewClient(f.Home).Files(ctx, hash)
	if err != nil {
		return err
	}
	return writeNewFolder(f.files, files) // whose names node/study/proposal has checked
}

// approveStudy approves the study that the person read last under this name. If there is none, it shows the study first. Without a
// name, it shows the only waiting study, and asks.
func approveStudy(ctx context.Context, a *cli.App, f *Flags, name string) (_ *Report, err error) {
	client := service.NewClient(f.Home)
	asks := name == ""
	if asks {
		if name, err = onlyWaiting(ctx, a, client); err != nil {
			return nil, err
		}
	}

	// A decision goes by the typed word, so that the node can check it against what was read under that name.
	hash, err := a.FindCurrent(ctx, f.Home, name)
	if err != nil {
		return nil, err
	}

	reply := service.Reply{
		Approve: true,
		Accept:  f.Accepts(),
		Person:  cmp.Or(f.As, cli.PersonName()),
		Reason:  f.reason,
		Folder:  f.Folder(),
	}
	f.WarnOfWrites(a)
	if f.Answers != nil {
		files, err := client.Files(ctx, hash)
		if err == nil {
			err = f.TakeAnswers(ctx, a, files)
		}
		if err != nil {
			return nil, err
		}
		reply.IsTextOld = true
	}
	text := ""
	if asks {
		shown, err := askApproval(ctx, a, client, hash, reply)
		if err != nil {
			return nil, err
		}
		reply.Hash, reply.Text, text = shown.Hash, shown.TextHash(), shown.Text
	}
	listed, err := client.Answer(ctx, name, reply)

	// The node refuses the approval of a study that nobody has read. So it is shown, and approved by the hash of what was shown.
	if unread := (*service.UnreadError)(nil); errors.As(err, &unread) && !unread.Other && !asks {
		var shown *service.Shown
		if shown, err = client.Show(ctx, name, ""); err != nil {
			return nil, err
		}
		a.Printf("%s", strings.TrimSuffix(approvalText(a, shown), shown.Now+"\n")) // the state before the approval
		if reply.IsTextOld && shown.Nominates && shown.AwaitsDecision() {          // the text that the person has read could not list them
			return nil, cli.BadInput(fmt.Errorf("the answer is saved, but %s is not approved yet. Read what all members would see, "+
				"under \"New answers\", and if you agree: `hospital-node study approve %[1]s%s`", shown.Name, service.Flags(shown.Consents)))
		}
		reply.Hash, text = shown.Hash, shown.Text
		listed, err = client.Answer(ctx, name, reply)
	}
	if err != nil {
		return nil, WithQuestions(err)
	}

	if settings, _ := node.ReadSettings(f.Home); settings.Program != "" && listed.Trains { // showing a study reads its table
		if shown, err := client.Show(ctx, listed.Hash, ""); err == nil { // the approval stands in any case
			f.WarnOfReach(a, shown.Provenance)
			reportReadiness(a, shown.Provenance)
		}
	}
	if listed.State == proposal.Asked { // Now then names only those who have not decided
		a.Printf("Approved. ")
	}
	a.Printf("%s\n", listed.Now)
	return &Report{Listed: *listed, Text: text}, nil
}

// onlyWaiting returns the hash of the only study that waits for this hospital's decision.
func onlyWaiting(ctx context.Context, a *cli.App, client *service.Client) (string, error) {
	all, err := client.List(ctx)
	if err != nil {
		return "", err
	}

	waiting := slices.DeleteFunc(all, func(l service.Listed) bool { return !l.AwaitsDecision() })
	switch {
	case len(waiting) == 0:
		return "", cli.BadInput(errors.New("no study waits for this hospital's decision"))
	case len(waiting) > 1 || !a.CanAsk():
		return "", cli.BadInput(errors.New("name one of the studies that wait for a decision: `hospital-node study list` has them"))
	}
	return waiting[0].Hash, nil
}

// askApproval shows a study, and returns what it has shown if the person agrees. A yes replaces no consent that needs a flag.
func askApproval(ctx context.Context, a *cli.App, client *service.Client, hash string, reply service.Reply) (*service.Shown, error) {
	shown, err := client.Show(ctx, hash, "")
	if err != nil {
		return nil, err
	}

	a.Printf("%s", approvalText(a, shown))
	if how := howToApproveShown(a, shown); how != "" && len(reply.Accept) == 0 && reply.Folder == "" {
		a.Printf("%s", how)
	} else if a.Confirm(ctx, "Approve it for this hospital?") {
		return shown, nil
	}
	return nil, cli.BadInput(errors.New("nothing was approved"))
}

// writeNewFolder writes files, whose names have no folder, into a folder that must not exist yet.
func writeNewFolder(folder string, files map[string][]byte) error {
	return account.Do(folder, func() error {
		if err := os.Mkdir(folder, 0o755); err != nil {
			return err
		}
		for name, data := range files {
			if err := os.WriteFile(filepath.Join(folder, name), data, 0o644); err != nil {
				return err
			}
		}
		return nil
	})
}

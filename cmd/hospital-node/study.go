package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/node/service"
	"consilium/node/study"
)

type studyFlags struct {
	home    string
	as      string
	reason  string
	since   string
	files   string
	reveals []string
	again   bool
	draft   bool
	timeout time.Duration
	timed   bool // --timeout was given
}

func (f *studyFlags) defineReveals(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.reveals, "reveals", nil, "agree that all hospitals see this hospital's own totals, which the study "+
		"shows; repeatable")
}

// accepts returns the codes of what an approval accepts.
func (f *studyFlags) accepts() (codes []string) {
	for _, hospital := range f.reveals {
		codes = append(codes, service.Reveals(hospital))
	}
	return codes
}

// studyReport is the result of a command about one study.
type studyReport struct {
	service.Listed
	Text     string `json:"text,omitempty"`     // what a person reads
	Proposed *bool  `json:"proposed,omitempty"` // by this command; false: it was there already
}

type studiesReport struct {
	Studies []service.Listed `json:"studies"`
}

func newStudy(a *app) *cobra.Command {
	one := func(use, short, long string, run func(context.Context, *app, *studyFlags, string) (*studyReport, error)) *cobra.Command {
		f := &studyFlags{}
		c := &cobra.Command{
			Use:   use + " NAME",
			Short: short,
			Long:  long,
			Args:  oneArg("the study: its name, or the beginning of its hash"),
			RunE: a.reports(func(cmd *cobra.Command, args []string) (any, error) {
				f.timed = cmd.Flags().Changed("timeout")
				return run(cmd.Context(), a, f, args[0])
			}),
		}
		homeFlag(c, &f.home)
		switch use {
		case "show":
			c.Flags().StringVar(&f.since, "since", "", "say what has changed since this earlier study")
			c.Flags().StringVar(&f.files, "files", "",
				"write the study's files into this new folder, to be read: its settings, and the program that it runs")
		case "approve", "reject", "stop":
			c.Flags().StringVar(&f.as, "as", "", "who answers, for the record and the other hospitals (default: the account)")
			c.Flags().StringVar(&f.reason, "reason", "", "why, in one line, for the other hospitals")
		}
		switch use {
		case "approve":
			f.defineReveals(c)
		case "watch":
			c.Flags().DurationVar(&f.timeout, "timeout", 0,
				"stop watching after this time, such as 20s, with exit code 3; the study goes on")
		}
		return c
	}
	cmd := a.group("study", "Propose studies to the other hospitals, and answer theirs",
		newStudyPropose(a), newStudyList(a), newStudyResults(a), newStudyVariables(a),
		one("show", "Show what a study asks, what leaves the hospital, and who sees it", "", showStudy),
		one("approve", "Let this hospital take part in a study", "Shows the study unless it was shown before. It begins when enough "+
			"hospitals have approved it and are there.", approveStudy),
		one("reject", "Refuse a study, for good", "", refuseStudy),
		one("stop", "Leave a study that runs, or withdraw one that this hospital proposed",
			"Nothing leaves this hospital any more. The others go on if they can; a study that this hospital proposed ends everywhere.",
			refuseStudy),
		one("watch", "Follow a study until it has ended",
			"Prints a line for each round: who was in it and, for a training, the joint metrics and this hospital's own.", watchStudy))
	cmd.Long = "A running node (`hospital-node run --home DIR`) takes part in the studies that its people have\n" +
		"approved. A study begins by itself when enough hospitals have approved it and are there. A no is\n" +
		"final."
	return cmd
}

// oneArg refuses anything but one argument.
func oneArg(what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return &usageError{errors.New("name " + what)}
		}
		return nil
	}
}

func newStudyPropose(a *app) *cobra.Command {
	f := &studyFlags{}
	cmd := &cobra.Command{
		Use:   "propose FILE",
		Short: "Propose a study to the other hospitals, and approve it here",
		Long: "Sends the study, with the dictionary or task file that lies beside it. Each hospital answers it\n" +
			"once; whoever proposes it has approved it.\n\n" +
			"With - in place of FILE a program writes the files to standard input, as JSON by their names. An open\n" +
			"or finished study with the same files is then the answer, and nobody is asked again. So is a\n" +
			"finished study with [privacy] and the same files, because a new one would spend the budget again.",
		Example: "  hospital-node study propose --home bern readmission.toml",
		Args:    oneArg("the study file"),
		RunE: a.reports(func(cmd *cobra.Command, args []string) (any, error) {
			return proposeStudy(cmd.Context(), a, f, args[0])
		}),
	}
	homeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.as, "as", "", "who proposes it, for the record and the other hospitals (default: the account)")
	cmd.Flags().BoolVar(&f.again, "again", false, "with -, or with [privacy]: ask anew what has an answer already")
	cmd.Flags().BoolVar(&f.draft, "draft", false, "keep it here until somebody else of this hospital approves it")
	f.defineReveals(cmd)
	return cmd
}

func proposeStudy(ctx context.Context, a *app, f *studyFlags, file string) (*studyReport, error) {
	if file == fromInput {
		return proposeFromInput(ctx, a, f)
	}
	files, err := service.ReadStudy(file)
	if err != nil {
		return nil, &usageError{err}
	}
	client := service.NewClient(f.home)
	lacks, err := client.SendDocuments(ctx, file)
	if err != nil {
		return nil, err
	}
	if len(lacks) > 0 {
		a.progressf("The people who decide will miss something in %s. You can stop this study, add it, and propose again:\n  %s", file,
			strings.Join(lacks, "\n  "))
	}
	shown, err := client.Propose(ctx, service.Wanted{
		Person: cmp.Or(f.as, account()),
		Files:  files,
		Accept: f.accepts(),
		Again:  f.again,
		Draft:  f.draft,
	})
	if err != nil {
		return nil, err
	}
	a.printf("%s%s", shown.Text, howToApprove(&shown.Listed))
	if shown.Known && shown.State.Closed() {
		a.progressf("These files have been answered already. With --again a new study draws new noise and spends the budget again.")
	}
	return &studyReport{Listed: shown.Listed, Text: shown.Text, Proposed: new(!shown.Known)}, nil
}

// howToApprove returns the command that accepts what a plain approval does not, while the study waits for it.
func howToApprove(l *service.Listed) string {
	if l.Mine != "" || l.State.Closed() || len(l.Consents) == 0 {
		return ""
	}
	return fmt.Sprintf("If you agree to all of it: hospital-node study approve %s%s\n", l.Name, service.Flags(l.Consents))
}

func newStudyList(a *app) *cobra.Command {
	f := &studyFlags{}
	cmd := &cobra.Command{
		Use:   "list [NAME]",
		Short: "List the studies of the federation, or one of them",
		Long: "With NAME, or the beginning of a hash, it is one study: an open or finished one before one that is\n" +
			"over, and the latest first. Programs look with this command. `study show` notes that a person has read\n" +
			"the study.",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return noArgs(cmd, args[1:])
			}
			return nil
		},
		RunE: a.reports(func(cmd *cobra.Command, args []string) (any, error) { return listStudies(cmd.Context(), a, f, args) }),
	}
	homeFlag(cmd, &f.home)
	return cmd
}

func listStudies(ctx context.Context, a *app, f *studyFlags, name []string) (*studiesReport, error) {
	all := []service.Listed{}
	if len(name) > 0 {
		one, err := findListed(ctx, f, name[0])
		if err != nil {
			return nil, err
		}
		all = append(all, *one)
	} else if some, err := service.NewClient(f.home).List(ctx); err != nil {
		return nil, err
	} else {
		all = append(all, some...)
	}
	if len(all) == 0 {
		a.printf("%s `hospital-node study propose FILE` proposes one.\n", noStudies(f.home))
	}
	open := map[string]int{} // by name
	for _, l := range all {
		if !l.State.Closed() {
			open[l.Name]++
		}
	}
	for i, l := range all {
		if a.remote {
			l = l.Outside()
			all[i] = l
		}
		if open[l.Name] > 1 { // then commands take the hash
			l.Name += " " + l.Hash[:12]
		}
		rows := ""
		if l.Rows > 0 {
			rows = fmt.Sprintf("%s of your %s patients", study.Thousands(l.RowsUsed), study.Thousands(l.Rows))
		}
		a.printf("%-24s %-10s %s, %s  %s  %s\n", l.Name, l.State, l.AskedBy, l.Asked, rows, l.Now)
	}
	return &studiesReport{all}, nil
}

// noStudies says that there are no studies. The list leaves out those from before the members changed, and those that people ran
// by hand.
func noStudies(home string) string {
	results := filepath.Join(home, "results")
	if list, err := os.ReadDir(results); err != nil || len(list) == 0 {
		return "No studies yet."
	}
	return "No studies yet among these members. Results of others are in " + results + "."
}

func showStudy(ctx context.Context, a *app, f *studyFlags, name string) (*studyReport, error) {
	shown, err := service.NewClient(f.home).Show(ctx, name, f.since)
	if err != nil {
		return nil, err
	}
	a.printf("%s%s", shown.Text, howToApprove(&shown.Listed))
	if f.files != "" {
		err = writeStudyFiles(ctx, f, shown.Hash)
	}
	return &studyReport{Listed: shown.Listed, Text: shown.Text}, err
}

// writeStudyFiles writes the proposed files into a new folder.
func writeStudyFiles(ctx context.Context, f *studyFlags, hash string) error {
	files, err := service.NewClient(f.home).Files(ctx, hash)
	if err != nil {
		return err
	}
	if err := os.Mkdir(f.files, 0o755); err != nil {
		return err
	}
	for name, data := range files { // whose names node/proposal has checked
		if err := os.WriteFile(filepath.Join(f.files, name), data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// approveStudy approves the study that the person read last under this name. If there is none, it shows the study first.
func approveStudy(ctx context.Context, a *app, f *studyFlags, name string) (*studyReport, error) {
	client := service.NewClient(f.home)
	reply := service.Reply{
		Approve: true,
		Accept:  f.accepts(),
		Person:  cmp.Or(f.as, account()),
		Reason:  f.reason,
	}
	listed, err := client.Answer(ctx, name, reply)
	if unread := (*service.UnreadError)(nil); errors.As(err, &unread) && !unread.Other {
		var shown *service.Shown
		if shown, err = client.Show(ctx, name, ""); err != nil {
			return nil, err
		}
		a.printf("%s", shown.Text)
		reply.Hash = shown.Hash
		listed, err = client.Answer(ctx, name, reply)
	}
	if err != nil {
		return nil, err
	}
	a.printf("%s\n", listed.Now)
	return &studyReport{Listed: *listed}, nil
}

func refuseStudy(ctx context.Context, a *app, f *studyFlags, name string) (*studyReport, error) {
	client := service.NewClient(f.home)
	listed, err := client.Answer(ctx, name, service.Reply{Person: cmp.Or(f.as, account()), Reason: f.reason})
	if err == nil {
		listed, err = awaitResults(ctx, client, listed)
	}
	if err != nil {
		return nil, err
	}

	a.printf("%s: %s\n", listed.Name, listed.Now)
	if listed.StoppedAfter > 0 {
		a.printf("The model and the learning curve up to round %d are in %s.\n", listed.StoppedAfter, listed.Results)
	}
	return &studyReport{Listed: *listed}, nil
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/policy"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/testnet/live"
	"consilium/testnet/standing"
)

const (
	defaultTestnet  = "testnet"
	maxQueuedEvents = 256
	slowToStart     = 20 // hospitals
)

func dirFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "dir", defaultTestnet, "the testnet's directory")
}

// upFlags are the arguments of testnet up.
type upFlags struct {
	standing.Playground
	design design

	isUpgraded bool // an earlier release has proposed the study of these flags
}

// startsAtOnce reports whether all hospitals approve the study, which otherwise waits for the user.
func (f *upFlags) startsAtOnce() bool { return f.Model != "" || f.describesStudy() }

func (f *upFlags) describesStudy() bool { return f.design.kind&(askKind|outcomeKind|programKind) != 0 }

// watchedStudy returns the name of the study to slow down, or "". At full speed, the training of --outcome would be over before a
// person could kill a hospital. Scripts get full speed, and a training on secret shares has no rounds to hold back.
func (f *upFlags) watchedStudy(isInteractive bool) string {
	if !isInteractive || f.design.kind != outcomeKind || f.design.keys.Reveal != "" {
		return ""
	}
	return cmp.Or(f.design.keys.Name, f.Settings.GeneratedName)
}

// The short help of testnet up consists of these three parts.
const (
	upIntroduction = "Starts a node for each hospital, with your tables or synthetic patients, and proposes a study. It prints\n" +
		"the address of a page that shows the network and each round as it happens, and injects faults. It runs\n" +
		"until Ctrl-C or `testnet down`, while the other testnet commands work from another terminal. The homes\n" +
		"remain in the directory, and the same command resumes from them.\n\n" +
		"Each TABLE is one hospital's; a single one is split among the hospitals, as `demo` splits it."

	upExamples = "  hospital-node testnet up --model mlp --scheme paillier\n" +
		"  hospital-node testnet up patients.csv --split site --outcome readmitted --model mlp\n" +
		"  hospital-node testnet up patients.csv --program 'python3 train.py'\n" +
		"  hospital-node testnet up aachen.csv bern.csv chur.csv --study study.toml"

	upCommonFlags = "dir outcome without model program ask study interpreter hospitals split rounds scheme hybrid privacy exact tolerate-dropouts"
)

func newTestnetUp(a *cli.App) *cobra.Command {
	f := &upFlags{}
	cmd := &cobra.Command{
		Use:   "up [TABLE...]",
		Short: "Start an interactive federation on this machine",
		Long: upIntroduction + "\n\n" +
			"The study of --outcome, --ask or --program is approved at once. So is that of --model mlp alone, which\n" +
			"trains a neural network on synthetic patients for about ten minutes. Any other waits for the approval\n" +
			"of the last two hospitals. Scheme paillier runs under a published test key.",
		Example: "  hospital-node testnet up\n" + upExamples,
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, tables []string) error {
			if err := f.parse(a, tables); err != nil {
				return err
			}
			return f.design.adviseOnFolders(runTestnetUp(cmd.Context(), a, f))
		},
	}

	f.design.bind(cmd, upCommand)
	dirFlag(cmd, &f.Dir)
	cmd.Flags().StringVar(&f.Interpreter, "interpreter", "",
		"interpreter for the study's program, such as python3 (default: the one that packed it)")
	setShortHelp(cmd, upIntroduction, upExamples, upCommonFlags)
	return cmd
}

type upReport struct {
	Folder     string            `json:"folder"`
	FolderPath string            `json:"folder_path"` // Folder as an absolute path
	Hospitals  []standing.Status `json:"hospitals"`
	Study      string            `json:"study,omitempty"` // that was proposed

	Page    string `json:"page,omitempty"`     // of `up` and `status`: the address of the testnet's page, with its secret
	TestKey bool   `json:"test_key,omitempty"` // of `up`: the Paillier key protects nothing

	earlier  []service.Listed  // the studies that a resumed testnet already had
	consents []service.Consent // that an approval of Study needs

	pending []*standing.PendingError // the approvals that the testnet would give, but for a consent
}

func newUpReport(dir string, hospitals []standing.Status) *upReport {
	absolute, _ := filepath.Abs(dir) // it fails only without a working directory, and is then empty
	return &upReport{Folder: dir, FolderPath: absolute, Hospitals: hospitals}
}

func runTestnetUp(ctx context.Context, a *cli.App, f *upFlags) error {
	if f.describesStudy() {
		folder, err := f.writeStudy(ctx, a)
		if err != nil {
			return err
		}
		defer folder.Remove()
	}
	f.LiftRules = f.design.liftsRules
	f.Settings.Watched = f.watchedStudy(a.Screen().IsTerminal() && !a.JSON)

	if f.Hybrid && f.Model == "" && f.Study == "" {
		a.Warnf("--hybrid has no effect without a large model: add --model mlp, or --study with one of your own.")
	}
	if count := len(f.Tables); count > 1 && f.Hospitals != 0 && f.Hospitals != count {
		a.Warnf("--hospitals %d has no effect: each of the %d tables is one hospital. Only a single table is split.", f.Hospitals, count)
	}

	program, err := os.Executable()
	if err != nil {
		return err
	}
	federation, study, err := f.Found(ctx, program)
	if err != nil {
		return err
	}
	defer federation.Close()
	f.remarkOnChoice(a, study)

	// Events queue until the introduction is printed. A terminal that does not read must not hold up the nodes.
	events := make(chan string, maxQueuedEvents)
	page, stopPage, err := live.Serve(federation, func(sentence string) {
		if !strings.HasPrefix(sentence, "\n") { // a result is set off by a blank line instead
			sentence = time.Now().Format(time.TimeOnly) + "  " + sentence
		}
		select {
		case events <- sentence:
		default:
		}
	})
	if err != nil {
		return err
	}
	defer stopPage()
	if err := durable.WriteFile(filepath.Join(f.Dir, pageFile), []byte(page), 0o600); err != nil {
		return err
	}
	defer os.Remove(filepath.Join(f.Dir, pageFile))

	if count := len(federation.Members()); count >= slowToStart {
		a.Progressf("Starting %d nodes, one after the other. That takes a second or two for each.", count)
	}

	r := newUpReport(f.Dir, nil)
	r.Page = page
	links, err := startTestnet(ctx, federation, f, study, r)
	if err != nil {
		return err
	}
	printUp(a, f, r, links)
	if err := a.Finish("testnet-up", r, nil); err != nil {
		return err
	}

	served := make(chan error, 1)
	go func() { served <- federation.Serve(ctx) }()
	for {
		select {
		case event := <-events:
			a.Progressf("%s", event)
		case err := <-served:
			return err
		}
	}
}

// startTestnet starts the nodes, proposes a study unless its file is "", and completes the report. It returns a link for each
// hospital, with which the person who started the testnet signs in there.
func startTestnet(ctx context.Context, federation *standing.Federation, f *upFlags, study string, r *upReport) (links []string, err error) {
	if err := federation.Start(ctx); err != nil {
		return nil, err
	}
	if err := federation.Listen(); err != nil {
		return nil, err
	}
	members, err := federation.Roster()
	if err != nil {
		return nil, err
	}
	r.Hospitals = federation.Standing()
	r.TestKey = members.HasTestKey()

	if r.earlier, err = federation.Members()[0].Client().List(ctx); err != nil {
		return nil, err
	}

	if err := federation.SupplyStatements(ctx); err != nil {
		return nil, err
	}

	// A testnet resumes with its stored study, although this release may draft another dictionary than the one that made it.
	name := f.Settings.GeneratedName
	stored := slices.IndexFunc(r.earlier, func(l service.Listed) bool { return l.Name == name && l.State != proposal.Over })
	switch {
	case stored >= 0:
		if !r.earlier[stored].State.Closed() {
			r.Study = name
		}
	case f.isUpgraded: // its study has ended
	case study != "":
		if r.Study, err = federation.Propose(ctx, study); err != nil {
			return nil, err
		}
	case f.startsAtOnce() && len(r.earlier) == 1 && !r.earlier[0].State.Closed(): // Ctrl-C may have come before the approvals below
		r.Study = r.earlier[0].Name
	}

	if r.Study != "" {
		listed, err := federation.Members()[0].Client().Look(ctx, r.Study)
		if err != nil {
			return nil, err
		}
		r.consents = listed.Consents

		approvers := len(r.Hospitals)
		if !f.startsAtOnce() { // the last two are left to the user
			approvers = max(1, approvers-2)
		}
		if r.pending, err = federation.Approve(ctx, listed.Hash, approvers); err != nil {
			return nil, err
		}
	}

	for _, m := range federation.Members() {
		link, err := m.Invite(ctx, "you")
		if err != nil {
			return nil, err
		}
		links = append(links, link)
	}
	return links, nil
}

// printUp says how to look at a testnet, and what to try. Each command stands on a line of its own, ready to be pasted.
func printUp(a *cli.App, f *upFlags, r *upReport, links []string) {
	a.Printf("%d nodes run in %s until Ctrl-C.\n", len(r.Hospitals), filepath.Clean(f.Dir)+"/")
	if r.TestKey {
		a.Printf("The test key is public, so it protects nothing.\n")
	}
	if lifted := findLifted(r.Hospitals); lifted != nil {
		a.Progressf("Disclosure rules are lifted at %s, by the %s in each home.", words.And(lifted), policy.File)
	}

	study := func(verb string, at standing.Status) string {
		var flags string
		if verb == "approve" {
			flags = service.Flags(r.consents)
		}
		return fmt.Sprintf("  hospital-node study %s %s --home %s%s\n", verb, r.Study, words.Shell(at.Home), flags)
	}
	first := r.Hospitals[0]
	last := r.Hospitals[len(r.Hospitals)-2:]
	a.Printf("Watch the rounds, and kill hospitals: %s\n  hospital-node testnet strike kill:%s%s\n", r.Page, last[1].Name, dirArgument(f.Dir))
	if r.Study != "" && r.Study == f.Settings.Watched {
		a.Printf("The rounds are slowed down for that. Choose another pace on the page.\n")
	}

	if len(r.earlier) > 0 {
		a.Printf("\nThe testnet has resumed, with %s:\n  hospital-node study list --home %s\n",
			words.Count(len(r.earlier), "study", "studies"), words.Shell(first.Home))
	}
	for _, l := range r.earlier {
		if l.State == proposal.Over { // as by an upgrade, so the page has no rounds to watch
			a.Printf("%s: %s\n", l.Name, l.Now)
		}
	}
	awaitsApproval := r.Study != "" && (r.pending != nil || !f.startsAtOnce())
	switch {
	case r.Study == "" && len(r.earlier) == 0:
		a.Printf("\nNo study is proposed yet. Repeat this command with --ask QUESTION or --outcome COLUMN, or propose one in another terminal:\n"+
			"  hospital-node study propose study.toml --home %s\n", words.Shell(first.Home))
	case r.pending != nil:
		printPending(a, r.pending)
		if !f.startsAtOnce() {
			a.Printf("%s", study("approve", last[0])+study("approve", last[1]))
		}
	case awaitsApproval:
		a.Printf("\nIn another terminal, read the study, and approve it at the two hospitals that have not:\n%s",
			study("show", last[0])+study("approve", last[0])+study("approve", last[1]))
	}

	if awaitsApproval || r.Study == "" || a.Verbose {
		var pages [][]string
		for i, link := range links {
			pages = append(pages, []string{r.Hospitals[i].Name, link})
		}
		a.Printf("\nEach hospital's own page. A link works once, and you choose a passphrase there:\n%s\n", cli.Aligned(pages))
	}
}

// findLifted returns the hospitals that apply no disclosure rules. It goes by the homes, which keep the policy of an earlier --lift-rules.
func findLifted(all []standing.Status) (names []string) {
	for _, h := range all {
		if p, err := policy.Of(h.Home); err == nil && len(p.Lift) > 0 { // a node reports a faulty file
			names = append(names, h.Name)
		}
	}
	return names
}

// printPending says which consents a study waits for, and lists the commands that give them.
func printPending(a *cli.App, all []*standing.PendingError) {
	a.Printf("\nThe study waits for your consent.\n")
	for _, p := range all {
		for _, c := range p.Missing {
			a.Printf("  %s: %s\n", p.Hospital, strings.ReplaceAll(c.Text, "\n", " "))
		}
	}
	a.Printf("If you agree, approve it in another terminal:\n")
	for _, p := range all {
		a.Printf("  %s\n", p.Command())
	}
}

// faultStates turn the kinds of fault that are verbs into states.
var faultStates = map[string]string{
	"kill": "killed", "pause": "paused", "disconnect": "disconnected", "partition": "partitioned", "duplicate": "duplicating",
}

// printHospitalStates lists the hospitals of the testnet in dir. Their paths begin with dir, since `up` may have run in another folder.
func printHospitalStates(a *cli.App, dir string, all []standing.Status) {
	inDir := func(path string) string { return filepath.Join(dir, filepath.Base(path)) }
	lines := [][]string{{"hospital", "is", "home", "log"}}
	for _, h := range all {
		lines = append(lines, []string{h.Name, cmp.Or(faultStates[h.State], h.State), inDir(h.Home), inDir(h.Log)})
	}
	a.Printf("%s", cli.Aligned(lines))
}

// actions are the subcommands with which another terminal controls a running testnet, such as `testnet strike`.
var actions = []struct{ use, short string }{
	{"stop NAME", "Shut a hospital's node down cleanly"},
	{"start NAME", "Restart a stopped node"},
	{"strike KIND:NAME",
		"Inject a fault until it is healed: kill, pause, disconnect, slow, lossy, corrupt, duplicate, or partition:NAME,NAME"},
	{"heal [NAME]", "End the fault injected at a hospital, or without a name all faults"},
	{"down", "Stop the testnet and keep its directory"},
}

func newTestnetActions(a *cli.App) (all []*cobra.Command) {
	for _, action := range actions {
		dir := ""
		verb, argument, _ := strings.Cut(action.use, " ")
		cmd := &cobra.Command{
			Use:   action.use,
			Short: action.short,
			Args: func(_ *cobra.Command, args []string) error {
				isOptional := strings.HasPrefix(argument, "[")
				if (argument != "") != (len(args) == 1) && !isOptional || len(args) > 1 {
					return cli.BadInput(fmt.Errorf("usage: hospital-node testnet %s", action.use))
				}
				return nil
			},
			RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
				if verb == "heal" && len(args) == 0 {
					if err := healAll(cmd.Context(), dir); err != nil {
						return nil, err
					}
					return controlTestnet(cmd.Context(), a, dir, "", "", "")
				}

				kind := ""
				name := strings.Join(args, "")
				if verb == "strike" {
					var found bool
					if kind, name, found = strings.Cut(name, ":"); !found {
						return nil, cli.BadInput(fmt.Errorf("missing fault: write KIND:HOSPITAL, such as %s", exampleStrike(args[0])))
					}
				}
				return controlTestnet(cmd.Context(), a, dir, verb, name, kind)
			}),
		}
		dirFlag(cmd, &dir)
		all = append(all, cmd)
	}

	for _, kind := range slices.Sorted(maps.Keys(faultStates)) {
		all = append(all, newStrikeShorthand(a, kind))
	}
	return all
}

// exampleStrike completes the argument of `testnet strike`, which is only a fault or only a hospital.
func exampleStrike(half string) string {
	if _, isFault := faultStates[half]; isFault {
		return half + ":NAME"
	}
	return "pause:" + half
}

// newStrikeShorthand accepts a fault as a verb: `testnet kill east` is `testnet strike kill:east`.
func newStrikeShorthand(a *cli.App, kind string) *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use:    kind + " NAME",
		Short:  "The same as strike " + kind + ":NAME",
		Hidden: true,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return cli.BadInput(fmt.Errorf("usage: hospital-node testnet strike %s:NAME", kind))
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			return controlTestnet(cmd.Context(), a, dir, "strike", args[0], kind)
		}),
	}
	dirFlag(cmd, &dir)
	return cmd
}

// askTestnet is [standing.Send] with the exit code of a mistake if no testnet runs. An empty action only asks for the hospitals' states.
func askTestnet(ctx context.Context, dir, action, name, kind string) ([]standing.Status, error) {
	all, err := standing.Send(ctx, dir, action, name, kind)
	if errors.Is(err, standing.ErrNotUp) {
		err = cli.BadInput(err)
	}
	return all, err
}

// healAll ends every fault, and restarts the nodes that are stopped. It reads the states anew after each, since a partition ends at once
// on all its side.
func healAll(ctx context.Context, dir string) error {
	all, err := askTestnet(ctx, dir, "", "", "")
	for i := 0; err == nil && i < len(all); i++ {
		if hasFault(all[i]) {
			all, err = askTestnet(ctx, dir, "heal", all[i].Name, "")
		}
	}
	return err
}

func hasFault(h standing.Status) bool { return h.State != "running" }

// dirArgument returns the words that another testnet command needs to find dir.
func dirArgument(dir string) string {
	if dir == defaultTestnet {
		return ""
	}
	return " --dir " + words.Shell(dir)
}

// controlTestnet tells a testnet to do something, and shows its hospitals afterwards.
func controlTestnet(ctx context.Context, a *cli.App, dir, action, name, kind string) (*upReport, error) {
	all, err := askTestnet(ctx, dir, action, name, kind)
	if err != nil {
		return nil, err
	}
	printHospitalStates(a, dir, all)
	return newUpReport(dir, all), nil
}

func newTestnetExec(a *cli.App) *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use:     "exec NAME -- COMMAND...",
		Short:   "Run a command with a hospital's home as the default --home",
		Example: "  hospital-node testnet exec east -- hospital-node study list",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cli.BadInput(errors.New("a hospital and a command are needed, as in `testnet exec east -- hospital-node study list`"))
			}
			r, err := residentOf(dir, args[0])
			if err != nil {
				return err
			}
			program, err := os.Executable()
			if err != nil {
				return err
			}
			run := exec.CommandContext(cmd.Context(), args[1], args[2:]...)

			// The name stands for this executable, which need not be on the PATH. Err holds the failure of that lookup.
			if args[1] == "hospital-node" {
				run.Path = program
				run.Err = nil
			}
			run.Env = append(os.Environ(), "HOSPITAL_NODE_HOME="+r.Home)
			run.Stdin = os.Stdin
			run.Stdout = a.Stdout
			run.Stderr = a.Stderr
			return run.Run()
		},
	}
	dirFlag(cmd, &dir)
	return cmd
}

// residentOf returns a hospital of a testnet, whether the testnet runs or not.
func residentOf(dir, name string) (*standing.Resident, error) {
	// No node is started here, so no program is named.
	f, err := standing.Reopen(dir, "")
	if err == nil && f == nil {
		err = cli.BadInput(fmt.Errorf("%s has no testnet: `hospital-node testnet up` makes one, and --dir names another folder", dir))
	}
	if err != nil {
		return nil, err
	}
	return f.Find(name)
}

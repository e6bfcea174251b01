package membercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/node"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/store"
)

// This file has `keys make` beside a running node. The command and the node talk through two files in the home (invitation.KeyRequest): the
// command writes this hospital's consent, and polls the progress that the node writes. Without a running node the ceremony runs in
// cluster_keygen.go.

const (
	nodeAnswersIn    = 30 * time.Second // a node that has not read a request by then makes no keys
	proposalComesIn  = 5 * time.Second  // a proposal may still be on its way when its code is typed
	pipedStatusEvery = 5 * time.Minute
)

func newKeysMake(a *cli.App) *cobra.Command {
	f := &keygenFlags{}
	cancel := false
	cmd := &cobra.Command{
		Use:   "make [ROSTER]",
		Short: "Make a threshold Paillier key with the other hospitals",
		Long: "Proposes a key for scheme paillier and prints a code. Every other member agrees with `confirm CODE`,\n" +
			"or by typing this command. The running nodes then generate the key together, without a dealer, adopt\n" +
			"the roster that contains it, and continue. The command shows the progress and ends when the key is in\n" +
			"force; the nodes continue if it is interrupted, and resume after a restart.\n\n" +
			"A key takes minutes. The search for it is random, and one in twenty takes three times the average.\n" +
			"The schemes shamir and masked need no key.\n\n" +
			"Among more than 16 members, the first 16 of the roster make and hold the key for all.\n" +
			"A running study ends first. Studies that have not started have to be proposed again afterwards.\n" +
			"Where no node runs, the command takes part in the ceremony itself, like `cluster keygen`.",
		Example: "  hospital-node keys make --home bern\n  hospital-node keys make --home bern --cancel",
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			if err := f.takeRoster(cmd, args); err != nil {
				return nil, err
			}
			if cancel {
				return nil, cancelKey(cmd.Context(), a, f.home)
			}
			return runKeygen(cmd.Context(), a, f)
		}),
	}
	f.define(cmd)
	cmd.Flags().BoolVar(&cancel, "cancel", false, "withdraw or reject the proposal of a key, which ends it at all hospitals")
	return cmd
}

// makeKeyByNode consents to a key, and follows the home's running node until that key is in force.
func makeKeyByNode(ctx context.Context, a *cli.App, f *keygenFlags, r *roster.Roster) (*keygenReport, error) {
	if current, err := home.Roster(f.home); err != nil || current.Hash() != r.Hash() {
		return nil, cli.BadInput(fmt.Errorf("%s: %w, or leave out the roster: a running node makes a key for the one in its home",
			f.home, store.ErrInUse))
	}
	if len(f.listen) > 0 {
		a.Progressf("--listen has no effect: the running node makes the key at its own addresses.")
	}

	terms := invitation.Terms{Bits: f.bits, Insecure: f.insecure}
	request, first, err := home.RequestKey(f.home, r, terms)
	if err != nil {
		return nil, err
	}
	if first {
		code, err := keyCode(r, terms)
		if err != nil {
			return nil, err
		}
		size := invitation.Terms{Bits: terms.Bits} // reportKey warns of a test key
		instructf(a, "Proposed %s%s. Every other hospital agrees with:\nhospital-node confirm %s\n", size, replacementNote(r),
			strings.ReplaceAll(code, " ", "-"))
	}
	if holders := describeHolders(r); holders != "" {
		instructf(a, "%s", holders)
	}

	watch := &keyWatch{app: a, home: f.home, roster: r, request: request, timeout: f.timeout, begun: time.Now(), shownAt: time.Now()}
	next, err := watch.follow(ctx)
	if err != nil {
		return nil, err
	}
	if err := writeRoster(f.out, next); err != nil {
		return nil, err
	}

	progress, err := invitation.ReadKeyProgress(f.home, request.Roster)
	if err != nil {
		return nil, err
	}
	return reportKey(f, next, progress.Cost)
}

// instructf prints what the person has to pass on before the command can end, and so also with --json or --quiet.
func instructf(a *cli.App, format string, args ...any) {
	out := a.Stdout
	if a.JSON {
		out = a.Stderr
	}
	fmt.Fprintf(out, format, args...)
}

// keyCode returns the code with which members confirm a proposed key. It covers the roster and the key's terms.
func keyCode(r *roster.Roster, terms invitation.Terms) (string, error) {
	return invitation.Code(terms.Digest(r.Hash().String()))
}

func replacementNote(r *roster.Roster) string {
	if r.Paillier == "" {
		return ""
	}
	return " that replaces the present one"
}

// keyWatch follows a node that makes a key.
type keyWatch struct {
	app     *cli.App
	home    string
	roster  *roster.Roster // under which the key is made
	request *invitation.KeyRequest
	timeout time.Duration // 0: none
	begun   time.Time

	shown      string // the latest line of progress
	shownAt    time.Time
	hindrance  string // the latest line that has stayed on the screen, while it holds
	hinderedAt time.Time
}

// follow returns the roster with the new key once the node serves studies under it.
func (w *keyWatch) follow(ctx context.Context) (*roster.Roster, error) {
	for {
		current, err := home.Roster(w.home)
		if err != nil {
			return nil, err
		}
		if current.Hash() != w.roster.Hash() {
			if !current.JointKey || current.Paillier == w.roster.Paillier {
				return nil, errors.New("the roster changed before the key was made: propose the key again")
			}
			awaitService(ctx, w.home)
			return current, nil
		}

		if err := w.check(); err != nil {
			return nil, err
		}
		if !cli.AwaitNextPoll(ctx) {
			return nil, errors.New("interrupted; the nodes continue to generate the key: `hospital-node status` shows the progress, and " +
				"`hospital-node keys make --cancel` ends it")
		}
	}
}

// check shows the node's progress, and returns an error if the request has ended or has to be given up.
func (w *keyWatch) check() error {
	p, err := invitation.ReadKeyProgress(w.home, w.request.Roster)
	if err != nil {
		return err
	}
	running, err := node.IsRunning(w.home)
	if err != nil {
		return err
	}

	if latest, err := invitation.ReadKeyRequest(w.home, w.request.Roster); err != nil || latest == nil || latest.ID != w.request.ID {
		return cmp.Or(err, errors.New("another command at this hospital has replaced the request for a key"))
	}

	switch {
	case p.Request == w.request.ID && p.Failure != nil:
		return fmt.Errorf("no key was made: %s. %s", p.Failure.Why, describeFailedRequest(w.home, w.roster))
	case !running:
		w.noteHindrance("This hospital's node is not running. The ceremony resumes when it is started.")
		p.Waiting = map[string]time.Time{"this hospital's node": w.hinderedAt}
	// The progress file names the request that the node has read last, so the node has not read this one.
	case p.Request != w.request.ID && time.Since(w.begun) > nodeAnswersIn:
		return errors.Join(fmt.Errorf("%s: %w: only a node of this version that runs without --study and --roster makes keys", w.home,
			store.ErrInUse), w.withdraw("its node makes no keys"))
	case p.Request != w.request.ID:
		return nil
	default:
		pause := ""
		if p.Paused != nil {
			pause = p.Paused.String()
		}
		w.noteHindrance(pause)
		w.show(strings.Replace(p.Line, w.request.Terms.String(), "the key", 1))
	}

	var late []string
	for _, name := range cli.SortedKeys(p.Waiting) {
		// The node may have been waiting before this command began, and that time does not count towards its --timeout.
		if w.timeout > 0 && min(time.Since(p.Waiting[name]), time.Since(w.begun)) >= w.timeout {
			late = append(late, name)
		}
	}
	if len(late) > 0 {
		away := &cli.AbsentError{Hospitals: late, Timeout: w.timeout}
		return errors.Join(away, w.withdraw(fmt.Sprintf("waited for %s longer than %v", strings.Join(late, ", "), w.timeout)))
	}
	return nil
}

// show updates the status line. A pipe gets that line rarely, unless with --verbose.
func (w *keyWatch) show(line string) {
	if line != "" && line != w.shown && (w.app.Live() || w.app.Verbose || time.Since(w.shownAt) >= pipedStatusEvery) {
		w.shown, w.shownAt = line, time.Now()
		w.app.Statusf("%s", line)
	}
}

// noteHindrance prints why the ceremony cannot go on, once for each reason. An empty line ends the hindrance.
func (w *keyWatch) noteHindrance(line string) {
	if line == w.hindrance {
		return
	}
	w.hindrance, w.hinderedAt = line, time.Now()
	if line != "" {
		w.app.Progressf("%s", line)
	}
}

func (w *keyWatch) withdraw(why string) error {
	w.request.Withdrawn = why
	return w.request.Write(w.home)
}

// describeFailedRequest says what a request that has ended leaves behind.
func describeFailedRequest(dir string, r *roster.Roster) string {
	if consented, _ := roster.Consented(dir, r); consented != "" {
		return "This hospital has already signed a successor of the roster: `hospital-node status` says what that waits for"
	}
	return "The federation is unchanged"
}

// cancelKey ends the proposal of a key, and waits until the node has noticed.
func cancelKey(ctx context.Context, a *cli.App, dir string) error {
	r, err := home.Roster(dir)
	if err != nil {
		return cli.BadInput(err)
	}
	request, err := home.CancelKey(dir, r)
	if err != nil {
		return err
	}

	AwaitNode(ctx, dir, nodeAnswersIn, func() bool {
		p, err := invitation.ReadKeyProgress(dir, request.Roster)
		return err != nil || p.Request == request.ID && p.Failure != nil
	})
	a.Printf("Cancelled. %s.\n", describeFailedRequest(dir, r))
	return nil
}

// proposedKey returns the terms of the key that other members propose under a code, with a sentence that names these members, or nil.
// wait says that the code can mean nothing but a key: then proposedKey gives a proposal a moment to arrive, and a code that matches
// none of the proposals is an error.
func proposedKey(ctx context.Context, dir string, r *roster.Roster, code string, wait bool) (proposal string, terms *invitation.Terms,
	err error) {
	var p invitation.KeyProgress
	AwaitNode(ctx, dir, proposalComesIn, func() bool {
		p, err = invitation.ReadKeyProgress(dir, r.Hash().String())
		return err != nil || len(p.Proposals) > 0 || !wait
	})
	if err != nil {
		return "", nil, cli.BadInput(err)
	}

	var tried []invitation.Terms // a code is expensive on purpose
	for _, by := range cli.SortedKeys(p.Proposals) {
		terms := p.Proposals[by]
		if slices.Contains(tried, terms) {
			continue
		}
		tried = append(tried, terms)
		if own, err := keyCode(r, terms); err != nil || own == code {
			return home.DescribeProposers(p, terms), &terms, err
		}
	}

	if len(tried) > 0 && wait {
		return "", nil, cli.BadInput(fmt.Errorf("this is not the code of what was proposed to this home: %s. Nothing was confirmed. "+
			"Have the code read out again", tried[0]))
	}
	return "", nil, nil
}

// confirmKey asks the person, and consents to a key that another member proposes.
func confirmKey(a *cli.App, dir string, r *roster.Roster, proposal string, terms invitation.Terms) (*confirmReport, error) {
	if holders := describeHolders(r); holders != "" {
		instructf(a, "A Paillier key is proposed. %s", holders)
	}
	if !a.AskYes(proposal + replacementNote(r) + ". Make it together?") {
		return nil, errors.New("nothing was confirmed")
	}
	if _, _, err := home.RequestKey(dir, r, terms); err != nil {
		return nil, err
	}

	_, progress, err := home.OpenKeyRequest(dir, r)
	if err != nil {
		return nil, err
	}
	report := &confirmReport{Federation: r.Federation, Members: invitation.Names(r), Confirmed: 1, Of: len(r.Members)}
	for _, theirs := range progress.Proposals {
		if theirs == terms {
			report.Confirmed++
		}
	}
	a.Printf("Agreed. The nodes make the key when all %d have agreed; `hospital-node status` shows the progress.\n", report.Of)
	return report, nil
}

// showKeyCode prints the code of the key that this hospital asks for. It returns nil if there is none.
func showKeyCode(a *cli.App, dir string, r *roster.Roster) (*codeReport, error) {
	request, _, err := home.OpenKeyRequest(dir, r)
	if request == nil || err != nil {
		return nil, err
	}
	code, err := keyCode(r, request.Terms)
	if err != nil {
		return nil, err
	}

	a.Printf("%s\n\n%s: %s%s. Every other hospital agrees with:\nhospital-node confirm %s\n", code, r.Federation, request.Terms,
		replacementNote(r), strings.ReplaceAll(code, " ", "-"))
	return &codeReport{Code: code, Federation: r.Federation, Members: invitation.Names(r)}, nil
}

// reportKey describes the key of a roster that a ceremony has produced.
func reportKey(f *keygenFlags, next *roster.Roster, cost invitation.KeyCost) (*keygenReport, error) {
	key, err := next.PaillierKey()
	if err != nil {
		return nil, err
	}

	id, err := identity.Load(f.home)
	if err != nil {
		return nil, err
	}

	report := &keygenReport{
		File:    f.out,
		Epoch:   next.Epoch,
		Hash:    next.Hash().String(),
		Key:     keyReport{key.Bits(), key.Holders(), key.Threshold(), next.InsecureTestKey, true},
		KeyCost: cost,
	}
	if self, _ := next.Find(id.Public()); int(self) <= key.Holders() {
		report.Share = filepath.Join(f.home, identity.ShareFile)
		report.Record = filepath.Join(f.home, ceremony.RecordFile)
	}
	return report, nil
}

// awaitService waits until the node answers commands again after it has adopted a roster.
func awaitService(ctx context.Context, dir string) {
	current, err := home.Roster(dir)
	if err != nil {
		return
	}

	client := service.NewClient(dir)
	for end := time.Now().Add(nodeAnswersIn); time.Now().Before(end); {
		if s, err := node.ReadStatus(dir); err == nil && s.Epoch == current.Epoch {
			if _, err := client.List(ctx); err == nil {
				return
			}
		}
		if !cli.AwaitNextPoll(ctx) {
			return
		}
	}
}

// AwaitNode polls done until it is true, the limit has passed, or no node runs on the home.
func AwaitNode(ctx context.Context, dir string, limit time.Duration, done func() bool) {
	for end := time.Now().Add(limit); !done() && time.Now().Before(end); {
		if running, _ := node.IsRunning(dir); !running || !cli.AwaitNextPoll(ctx) {
			return
		}
	}
}

package membercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/clock"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/ceremony"
	"consilium/node/invitation"
	"consilium/node/mpc"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/paillier"
	"consilium/protocol/keygen"
)

type keygenFlags struct {
	home     string
	roster   string
	out      string
	listen   []string
	bits     int
	insecure bool
	timeout  time.Duration
}

type keygenReport struct {
	File   string    `json:"file"` // the next epoch's roster
	Epoch  uint64    `json:"epoch"`
	Hash   string    `json:"hash"`
	Key    keyReport `json:"key"`
	Share  string    `json:"share"`  // file, secret; empty at a member that holds none
	Record string    `json:"record"` // file: what was signed; likewise
	invitation.KeyCost
}

func newClusterKeygen(a *cli.App) *cobra.Command {
	f := &keygenFlags{}
	cmd := &cobra.Command{
		Use:   "keygen [ROSTER]",
		Short: "Generate a threshold Paillier key without a dealer",
		Long: "Runs distributed key generation among all members of a signed roster, each of which starts this\n" +
			"command. Fewer than half of the hospitals learn nothing about the key's factors; half of them\n" +
			"together (two of four, three of five) could compute them. The result is the signed roster of the\n" +
			"next epoch, and a key share in every home that replaces the previous one. Hospitals may join late,\n" +
			"and a restarted ceremony resumes. A node adopts the new roster when it next starts.\n\n" +
			"Beside a running node, the command only gives this hospital's consent, like `keys make`.",
		Example: "  hospital-node cluster keygen --home north\n  hospital-node run --home north",
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			if err := f.takeRoster(cmd, args); err != nil {
				return nil, err
			}
			return runKeygen(cmd.Context(), a, f)
		}),
	}
	f.define(cmd)
	return cmd
}

// takeRoster sets f.roster to the command's optional argument, or to "".
func (f *keygenFlags) takeRoster(cmd *cobra.Command, args []string) error {
	if len(args) > 1 {
		return cli.OneFile(cmd, args)
	}
	f.roster = append(args, "")[0]
	return nil
}

// rosterFile returns the roster that a person means: the home's by default. A bare name is also looked for in the home.
func rosterFile(home, named string) string {
	inHome := filepath.Join(home, cmp.Or(named, node.RosterFile))
	if named == "" || named == filepath.Base(named) && !cli.Exists(named) && cli.Exists(inHome) {
		return inHome
	}
	return named
}

// define defines the flags of `keys make` and `cluster keygen`.
func (f *keygenFlags) define(cmd *cobra.Command) {
	flags := cmd.Flags()
	cli.HomeFlag(cmd, &f.home)
	flags.IntVar(&f.bits, "bits", paillier.DefaultBits, fmt.Sprintf("length of the modulus, at least %d", paillier.MinBits))
	flags.StringVar(&f.out, "out", "", "file for the next roster (default: roster-EPOCH.toml in the home)")
	flags.StringArrayVar(&f.listen, "listen", nil, "multiaddress to listen on; repeatable (default: listen in config.toml)")
	flags.BoolVar(&f.insecure, "insecure-test-key", false,
		fmt.Sprintf("allow lengths from %d bits, which protect nothing", paillier.InsecureTestBits))
	flags.DurationVar(&f.timeout, "timeout", 0, "give up after waiting this long for a hospital, such as 10m (default: no limit)")
}

func runKeygen(ctx context.Context, a *cli.App, f *keygenFlags) (*keygenReport, error) {
	report, err := makeKey(ctx, a, f)
	if err != nil {
		return report, err
	}

	key := report.Key
	a.Printf("The key is ready. Nobody holds it whole; any %d of its %d holders decrypt.\n", key.Threshold, key.Holders)
	if key.InsecureTest {
		a.Printf("THE KEY IS A TEST KEY AND PROTECTS NOTHING.\n")
	}
	if a.Verbose {
		a.Printf("It has %d bits, and is in %s, the roster of epoch %d. Any share of an earlier key is erased.\n", key.Bits, report.File, report.Epoch)
		a.Printf("%d candidates, %.1f s, %.1f MB sent.\n", report.Candidates, report.Seconds, float64(report.BytesSent)/1e6)
	}
	if report.Share == "" {
		a.Printf("This hospital holds no share.\n")
	} else {
		a.Printf("Back up this hospital's share:\nhospital-node keys backup --home %s --roster %s\n", words.Shell(f.home), words.Shell(report.File))
	}
	return report, nil
}

// makeKey runs a key ceremony in this process, or through the home's node if one is running.
func makeKey(ctx context.Context, a *cli.App, f *keygenFlags) (*keygenReport, error) {
	if f.timeout < 0 {
		return nil, cli.BadInput(fmt.Errorf("--timeout must not be negative, got %v", f.timeout))
	}
	settings, id, err := ReadHome(f.home)
	if err != nil {
		return nil, err
	}
	if err := awaitFounding(ctx, a, f); err != nil {
		return nil, err
	}

	r, err := account.Access(rosterFile(f.home, f.roster), roster.Read)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	if why, flags := describeHolderLimit(r.Thresholds()); why != "" {
		return nil, cli.BadInput(fmt.Errorf("no key can be made. %s Draft a roster that tolerates fewer with `hospital-node cluster new "+
			"--previous %s --out next.toml %s`, and let the members sign it with `hospital-node cluster sign`", why,
			words.Shell(rosterFile(f.home, f.roster)), flags))
	}
	c, err := ceremony.Open(f.home, id, r, f.bits, f.insecure)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	listen, err := ParseListen(f.listen)
	if err != nil {
		return nil, err
	}
	if len(listen) == 0 {
		listen = settings.Listen
	}
	if err := node.CheckListen(listen); err != nil {
		return nil, cli.BadInput(err)
	}

	f.out = cmp.Or(f.out, filepath.Join(f.home, fmt.Sprintf("roster-%d.toml", r.Epoch+1)))
	if err := account.Do(f.out, func() error { return checkOutputFile(f.out, r) }); err != nil {
		return nil, cli.BadInput(err)
	}

	// The home's lock shows whether a node runs. If so, that node takes part, and this command only consents and follows it.
	home, err := node.Open(f.home, node.Options{
		Roster: r,
		Listen: listen,
		Relay:  settings.Relay,
		Logger: a.Logger(),
	})
	if errors.Is(err, store.ErrInUse) {
		return makeKeyByNode(ctx, a, f, r)
	}
	if err != nil {
		return nil, err
	}
	defer home.Close()
	if home.Parties() > paillier.MaxHolders {
		return nil, cli.BadInput(fmt.Errorf("among more than %d members only the running nodes make a key, because every member has to "+
			"agree to its holders: start the node, and repeat this command", paillier.MaxHolders))
	}

	mesh := mpc.New(home)
	if err := home.Listen(); err != nil {
		return nil, err
	}
	report, err := runCeremony(ctx, a, f, mesh, c)
	return report, errors.Join(err, mesh.Close())
}

// awaitFounding waits while the home's running node still collects the confirmations of the first roster.
func awaitFounding(ctx context.Context, a *cli.App, f *keygenFlags) error {
	shown := ""
	for begun := time.Now(); f.roster == "" && invitation.Begun(f.home) && !cli.Exists(rosterFile(f.home, "")); {
		stand, err := DescribeMembership(f.home)
		if err != nil {
			return err
		}
		if stand != shown && stand != "" {
			shown = stand
			a.Progressf("%s", stand)
		}

		running, err := node.IsRunning(f.home)
		if err != nil {
			return err
		}
		late := f.timeout > 0 && time.Since(begun) >= f.timeout
		// The roster is looked for once more, since the node may have installed it in the meantime.
		if (!running || late || !cli.AwaitNextPoll(ctx)) && !cli.Exists(rosterFile(f.home, "")) {
			return &node.NotAdmittedError{Why: "no roster is in force yet: let the node run until all hospitals have confirmed the members"}
		}
	}

	// If this command had to wait, the node has only just got its roster, and is still starting under it.
	if shown != "" {
		awaitService(ctx, f.home)
	}
	return nil
}

// checkOutputFile refuses a file that cannot be written, or that holds anything but the next roster. It runs before the ceremony, which
// would otherwise fail at its end.
func checkOutputFile(file string, r *roster.Roster) error {
	target, err := durable.Target(file)
	if errors.Is(err, fs.ErrPermission) {
		return err
	}
	if err != nil {
		return fmt.Errorf("--out %s: there is no folder %s", file, filepath.Dir(file))
	}
	if info, err := os.Stat(target); err != nil {
		return nil
	} else if !info.Mode().IsRegular() {
		return fmt.Errorf("--out %s is not a regular file, so the roster could not be saved there", file)
	}
	if next, err := roster.Read(file); err != nil || !next.JointKey || next.Previous != r.Hash().String() {
		return fmt.Errorf("%s exists and is not a successor of roster %s with a Paillier key: name another "+
			"file with --out", file, r.Hash().Short())
	}
	return nil
}

// runCeremony takes part in the ceremony, shows it, and writes the next roster.
func runCeremony(ctx context.Context, a *cli.App, f *keygenFlags, mesh *mpc.Mesh, c *ceremony.Ceremony) (*keygenReport, error) {
	if done := c.Resumed(); done.Products > 0 {
		a.Progressf("resuming after %d candidates", done.Products)
	}

	// The watcher enforces --timeout by cancelling the ceremony, with the missing hospitals as the cause.
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	show := &keygenProgress{
		app:     a,
		mesh:    mesh,
		timeout: f.timeout,
	}
	watched := make(chan struct{})
	go func() { defer close(watched); show.watch(ctx, giveUp) }()
	next, made, err := mesh.MakeKey(ctx, c, show.step, show.restart)
	if away := (*cli.AbsentError)(nil); errors.As(context.Cause(ctx), &away) {
		err = away
	}
	giveUp(nil)
	<-watched

	if mismatch := (*keygen.MismatchError)(nil); errors.As(err, &mismatch) {
		err = cli.BadInput(err)
	}
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted; the same command resumes the ceremony")
	}
	if err != nil {
		return nil, err
	}

	if err := writeRoster(f.out, next); err != nil {
		return nil, err
	}
	return reportKey(f, next, invitation.KeyCost{
		Candidates:    made.Result.Products,
		Tested:        made.Result.Tested,
		Attempts:      made.Attempts,
		Rounds:        made.Cost.Rounds,
		BytesSent:     made.Cost.BytesSent,
		BytesReceived: made.Cost.BytesReceived,
		Seconds:       made.Cost.Elapsed.Seconds(),
		Computing:     made.Cost.Computing.Seconds(),
	})
}

// keygenProgress shows a ceremony while it runs.
type keygenProgress struct {
	app     *cli.App
	mesh    *mpc.Mesh
	timeout time.Duration

	mu    sync.Mutex
	first keygen.Progress // of the search, in this process
	since time.Time       // of the search
	last  keygen.Progress
	told  int // candidates for the modulus at the last printed line
}

var stageTexts = map[keygen.Stage]string{
	keygen.StageShare:   "a modulus is found: sharing the key",
	keygen.StageTrial:   "decrypting something with every share",
	keygen.StageEndorse: "the key decrypts: signing it",
}

// step notes which step the ceremony has reached.
func (p *keygenProgress) step(s keygen.Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.Stage == keygen.StageSearch && p.last.Stage != keygen.StageSearch {
		p.first = s
		p.since = time.Now()
		p.app.Progressf("all %d hospitals are connected; finding a key takes %.0f candidates on average",
			p.mesh.Parties(), s.ExpectedProducts)
	}
	if text := stageTexts[s.Stage]; text != "" {
		p.app.Progressf("%s (%d candidates, %d tested)", text, s.Products, s.Tested)
	}
	p.last = s
}

func (p *keygenProgress) restart(err error) {
	p.app.Progressf("%v: resuming from the last checkpoint", err)
}

// printSearch prints how far the search is, if it has advanced.
func (p *keygenProgress) printSearch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	done := p.last.Products - p.first.Products
	if p.last.Stage != keygen.StageSearch || done == 0 || p.last.Products == p.told {
		return
	}
	p.told = p.last.Products
	p.app.Statusf("%d candidates sieved and multiplied, %d tested; %s", p.last.Products, p.last.Tested,
		invitation.NewKeySearch(p.last.Products, done, time.Since(p.since), p.last.ExpectedProducts))
}

// watch prints how far the ceremony is, and for which hospitals it waits.
func (p *keygenProgress) watch(ctx context.Context, giveUp context.CancelCauseFunc) {
	toldWaiting := ""
	for seconds := range clock.Ticks(ctx, time.Second) {
		if seconds%5 == 0 {
			p.printSearch()
		}
		waiting, late := p.describeWaiting()
		if len(late) > 0 {
			giveUp(&cli.AbsentError{Hospitals: late, Timeout: p.timeout})
			return
		}
		if waiting != toldWaiting && waiting != "" {
			p.app.Progressf("waiting%s", waiting)
		}
		toldWaiting = waiting
	}
}

// describeWaiting names the hospitals for which the ceremony waits, and those that are late.
func (p *keygenProgress) describeWaiting() (text string, late []string) {
	for _, w := range p.mesh.Waiting() {
		long := time.Since(w.Since)
		if p.timeout > 0 && long >= p.timeout {
			late = append(late, w.Hospital)
		}
		switch {
		case w.Refused != "":
			text += fmt.Sprintf("; %s is refused: %s", w.Hospital, w.Refused)
		case !w.Connected:
			text += fmt.Sprintf("; %s is not connected", w.Hospital)
		case long >= 3*time.Second:
			text += fmt.Sprintf("; %s computes, or hangs", w.Hospital)
		}
	}
	return text, late
}

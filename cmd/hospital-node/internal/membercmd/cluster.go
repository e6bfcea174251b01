package membercmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// This file has `cluster new`, `verify` and `show`, and the description of what a roster tolerates. "Liars" are Byzantine hospitals.

type clusterReport struct {
	Federation string         `json:"federation"`
	Epoch      uint64         `json:"epoch"`
	Hash       string         `json:"hash"`
	Liars      int            `json:"liars"`
	Dropouts   int            `json:"dropouts"`
	Threshold  int            `json:"threshold"`
	Members    []memberReport `json:"members"`
	Unsigned   []string       `json:"unsigned"`
	Paillier   *keyReport     `json:"paillier"` // null without a key
	File       string         `json:"file"`
	Smallest   int            `json:"smallest_set"`  // hospitals in a sum
	Learn      int            `json:"learn_nothing"` // this many that collude see only sums over two others or more
	Schemes    []schemeReport `json:"schemes"`
}

// schemeReport says whether a scheme tolerates the dishonest and offline hospitals of a roster.
type schemeReport struct {
	Name   string `json:"name"`
	Stands bool   `json:"stands"`
	Least  int    `json:"least"` // hospitals needed for these liars and dropouts; 0 if no number is enough
}

type memberReport struct {
	Number      int      `json:"number"`
	Name        string   `json:"name"`
	Fingerprint string   `json:"fingerprint"`
	Addresses   []string `json:"addresses"`
}

func newCluster(a *cli.App) *cobra.Command {
	return a.Group("cluster", "Create, sign and inspect rosters by exchanging files",
		newClusterNew(a), newClusterKeygen(a), newClusterSign(a), newClusterVerify(a), newClusterShow(a))
}

type clusterNewFlags struct {
	federation string
	out        string
	previous   string
	liars      int
	dropouts   int
	cards      []string
}

func newClusterNew(a *cli.App) *cobra.Command {
	f := &clusterNewFlags{}
	cmd := &cobra.Command{
		Use:   "new CARD...",
		Short: "Make a roster from the hospitals' cards",
		Long: "Makes a roster from signed cards, in the order of the arguments, and prints its thresholds and how\n" +
			"many hospitals may be offline or Byzantine. Every member then signs it with `cluster sign`.\n\n" +
			"With --previous it drafts the next epoch, which a quorum of the old members and a quorum of the new\n" +
			"must sign. An epoch has only one successor. Finish running studies first, unless only addresses\n" +
			"change. Without cards the members stay, and only the thresholds change.",
		Example: "  hospital-node cluster new --federation heart --out roster.toml north.card south.card east.card west.card\n" +
			"  hospital-node cluster new --previous roster.toml --out next.toml north.card south.card east.card centre.card",
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.cards = args
			if !cmd.Flags().Changed("tolerate-dropouts") {
				if len(args) == 0 && f.previous != "" {
					return nil, cli.BadInput(errors.New("name the members' cards, or --tolerate-dropouts to change only the thresholds"))
				}
				f.dropouts = invitation.DefaultDropouts(len(args), f.liars)
			}
			return makeRoster(a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.federation, "federation", "federation", "name of the federation")
	flags.StringVar(&f.previous, "previous", "", "the current signed roster, to draft its successor")
	flags.StringVar(&f.out, "out", "roster.toml", "file to write")
	flags.IntVar(&f.liars, "tolerate-liars", 0, "how many hospitals may deviate from the protocol in any way (Byzantine)")
	flags.IntVar(&f.dropouts, "tolerate-dropouts", 0, "how many further hospitals may be offline (default: as many as the safe quorum allows)")
	return cmd
}

func makeRoster(a *cli.App, f *clusterNewFlags) (*clusterReport, error) {
	var cards []roster.Card
	for _, file := range f.cards {
		card, err := roster.ReadCard(file)
		if err != nil {
			return nil, cli.BadInput(err)
		}
		cards = append(cards, card)
	}
	r, err := newRoster(f, cards)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	if err := cli.CheckUnused(f.out); err != nil {
		return nil, err
	}
	if err := writeRoster(f.out, r); err != nil {
		return nil, err
	}
	a.Printf("%s: federation %s of %d hospitals\n", f.out, r.Federation, len(r.Members))
	printTolerance(a, r)
	a.Printf("Every member signs it now: hospital-node cluster sign --home DIR %s\n", words.Shell(f.out))
	return newClusterReport(r, f.out), nil
}

func newRoster(f *clusterNewFlags, cards []roster.Card) (*roster.Roster, error) {
	if f.previous == "" {
		return roster.New(f.federation, cards, f.liars, f.dropouts)
	}
	before, err := roster.Read(f.previous)
	if err != nil {
		return nil, err
	}
	if len(cards) == 0 {
		return before.SuccessorOf(before.Members, f.liars, f.dropouts)
	}
	return before.Successor(cards, f.liars, f.dropouts)
}

func writeRoster(file string, r *roster.Roster) error {
	text, err := r.Encode()
	if err != nil {
		return err
	}
	return cli.WriteOutput(file, text, 0o644)
}

// signers names who has signed a roster that needs no more signatures.
func signers(r *roster.Roster) string {
	if r.Before == nil {
		return fmt.Sprintf("all %d members", len(r.Members))
	}
	return fmt.Sprintf("%d of %d members, and %d of the %d of epoch %d", len(r.Signatures), len(r.Members), len(r.Consents),
		len(r.Before.Members), r.Before.Epoch)
}

// OpeningThreshold returns the number k of hospitals that reconstruct a sum, by the roster's Paillier key if withKey is set and there
// is one, and otherwise by secret sharing. curious is the size of the largest coalition that can still decrypt nothing by itself.
func OpeningThreshold(r *roster.Roster, withKey bool) (k, curious int) {
	k = r.Thresholds().Openings()
	key, err := r.PaillierKey()
	if err != nil || key == nil || !withKey {
		return k, k - 1
	}
	k = key.Threshold()

	// Distributed key generation needs an honest majority: half of the holders could factor the modulus, if they kept their
	// randomness.
	if r.JointKey {
		return k, min(k-1, (key.Holders()-1)/2)
	}
	return k, k - 1
}

// maxColluders returns the size of the largest coalition that learns nothing finer than a sum over two other hospitals, under every
// scheme without packing.
func maxColluders(r *roster.Roster) int {
	t := r.Thresholds()
	k, curious := OpeningThreshold(r, true)
	if t.Liars > 0 { // the shares in lost boxes are published
		var undecided study.Study
		curious = min(curious, undecided.Exposure(t, 0).Threshold-1)
	}

	// The 1 is the packing factor: one secret in each sharing.
	return min(curious, scheme.Colluders(k, 1, t.SmallestSet()))
}

// schemesOf reports for each scheme whether it tolerates the faults of t, and the smallest federation in which it would.
func schemesOf(t protocol.Thresholds) []schemeReport {
	list := make([]schemeReport, len(sumSchemes))
	for i, name := range sumSchemes {
		list[i] = schemeReport{name, scheme.MostDropouts(name, t.Parties, t.Liars) >= t.Dropouts, 0}
		// Three is the smallest federation that reveals sums: of two, each could subtract its own part.
		for n := 3; n <= protocol.MaxParties && list[i].Least == 0; n++ {
			if scheme.MostDropouts(name, n, t.Liars) >= t.Dropouts {
				list[i].Least = n
			}
		}
	}
	return list
}

// sumSchemes are the schemes of rounds that sum updates.
var sumSchemes = []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier}

// printTolerance prints what a federation tolerates, and what colluding hospitals can learn.
func printTolerance(a *cli.App, r *roster.Roster) {
	t := r.Thresholds()
	if t.Parties == 2 {
		a.Printf("%s", study.BetweenTwo)
		printOutboundOnly(a, r)
		return
	}

	a.Printf("%s\n%s", describeCoalition(r), study.Dropouts(t))
	if t.Liars == 0 {
		a.Printf(" This federation tolerates crashes and lost connections, but no dishonest hospital.\n")
	} else {
		a.Printf(" This federation tolerates %s.\n", words.Count(t.Liars, "dishonest hospital"))
	}
	if risk := DescribeMajority(t); risk != "" {
		a.Printf("%s\n", risk)
	}

	// Traffic grows with the tolerated dropouts, so it is compared with that of the same federation tolerating one.
	few := (protocol.Thresholds{
		Parties:  t.Parties,
		Liars:    t.Liars,
		Dropouts: 1,
	})
	values := uint64(1_000_000)
	if t.Dropouts > 1 {
		a.Printf("That costs traffic: in a round of a million values a hospital sends %.0f MB. With --tolerate-dropouts 1 it sends "+
			"%.0f MB.\n",
			scheme.Sent(t, values)/1e6, scheme.Sent(few, values)/1e6)
		if t.Liars == 0 {
			a.Printf("Programs and questions do not have that cost: they send 8 MB, and up to 4 MB more after a dropout.\n")
		}
	}

	if why, flags := describeHolderLimit(t); why != "" {
		a.Printf("%s To use it, make the roster with %s.\n", why, flags)
	}
	printKeyOrigin(a, r)
	printOutboundOnly(a, r)
	if t.Liars > 0 {
		printByzantineTolerance(a, t)
	}
	if t.Parties == 3 {
		a.Printf("Of three hospitals, one may drop out only after it has dealt: a sum of two would show each the other's update.\n")
	}
}

// describeCoalition says how many members can read an update in a training that is proposed with the defaults.
func describeCoalition(r *roster.Roster) string {
	t := r.Thresholds()
	var training study.Study
	if t.WithSafeQuorum().Dropouts == t.Dropouts {
		training.Quorum = study.QuorumSafe
	}

	openings := training.RoundThresholds(t).Openings()
	tolerated := openings - 1
	if r.Paillier != "" {
		_, tolerated = OpeningThreshold(r, true)
	}
	return training.Secrecy(t, openings, tolerated)
}

// minToTrain returns how many members must be online for a training of a new proposal.
func minToTrain(t protocol.Thresholds) int {
	if safe := t.WithSafeQuorum(); safe.Dropouts == t.Dropouts {
		t = safe
	}
	return max(t.SmallestSet(), t.LeastHolders())
}

// DescribeQuorum says how many members a training of a new proposal needs. It returns "" for two, which reveal no sums.
func DescribeQuorum(t protocol.Thresholds) string {
	if t.Parties < 3 {
		return ""
	}

	name := "The quorum is"
	if safe := t.WithSafeQuorum(); safe.SafeQuorum && safe.Dropouts == t.Dropouts {
		name = "The safe quorum is"
		t = safe
	}
	needed := minToTrain(t)
	training := fmt.Sprintf(". A training goes on while %d are online", needed)
	if needed > t.Quorum() {
		training = fmt.Sprintf(" for a vote, but a sum needs %d, so a training pauses while fewer are online", needed)
	}
	return fmt.Sprintf("%s %d of %d members%s; questions wait for all. A member without patients "+
		"counts only in studies that list it in helpers, and every sum needs at least 3 hospitals with patients.",
		name, t.Quorum(), t.Parties, training)
}

// DescribeMajority warns of a federation that tolerates too many dropouts for the safe quorum. It returns "" for any other.
func DescribeMajority(t protocol.Thresholds) string {
	safe := t.WithSafeQuorum()
	if safe.Dropouts == t.Dropouts {
		return ""
	}
	return fmt.Sprintf("To tolerate %d dropouts among %d, a training needs only a majority, so its smallest coalition is 1: one dishonest "+
		"member that controls the connections can read the others' updates. A study with quorum = %q prevents that and tolerates %d; "+
		"proposals with [privacy] get that key by default.", t.Dropouts, t.Parties, study.QuorumSafe, safe.Dropouts)
}

// describeStrictGain says what the strict quorum would give a federation that tolerates fewer dropouts than it could. It returns "" if
// that quorum would take no more cheaters than the default.
func describeStrictGain(t protocol.Thresholds) string {
	overlap := func(t protocol.Thresholds) int { return 2*t.Quorum() - t.Parties }
	safe := t.WithSafeQuorum()
	strict := t.WithStrictQuorum(1)
	if overlap(strict) <= overlap(safe) {
		return ""
	}

	text := fmt.Sprintf(`This federation tolerates fewer dropouts than it could. With quorum = "strict" in a study, it therefore takes %s `+
		"cheating members instead of %s to read another's update, and a training goes on while %d are online.",
		words.Number(overlap(strict)), words.Number(overlap(safe)), strict.Quorum())

	encrypted := study.Study{Scheme: protocol.SchemePaillier}
	if factoring := encrypted.Exposure(strict, 0).Threshold; factoring < overlap(strict) {
		text += fmt.Sprintf(" Under scheme paillier, %s holders of the key are enough with any quorum.", words.Number(factoring))
	}
	return text
}

// printOutboundOnly points out that members without an address need a relay, if there are at least two of them.
func printOutboundOnly(a *cli.App, r *roster.Roster) {
	var names []string
	for _, m := range r.Members {
		if len(m.Addresses) == 0 {
			names = append(names, m.Name)
		}
	}
	if len(names) > 1 {
		a.Printf("%s accept no inbound connections. To reach each other they need a reachable hospital with `relay = true` in its\n"+
			"config.toml: two are safer, since a single relay could delay their messages.\n", strings.Join(names, ", "))
	}
}

// printKeyOrigin prints where a roster's Paillier key comes from, and so who knows it.
func printKeyOrigin(a *cli.App, r *roster.Roster) {
	if key, err := r.PaillierKey(); err == nil && key != nil {
		origin := "whoever dealt it could decrypt alone"
		if r.JointKey {
			origin = "they made it together, and nobody ever held it"
		}
		a.Printf("Paillier key of %d bits: %d holders, any %d of whom decrypt; %s.\n", key.Bits(), key.Holders(), key.Threshold(), origin)
	}
	if r.InsecureTestKey {
		a.Printf("THE PAILLIER KEY IS A TEST KEY AND PROTECTS NOTHING.\n")
	}
}

func printByzantineTolerance(a *cli.App, t protocol.Thresholds) {
	if err := scheme.CheckCorrection(t); err != nil {
		a.Printf("With liars the scheme is masked, or paillier with a key (`hospital-node keys make`).\n(%v.)\n", err)
	} else {
		a.Printf("Schemes shamir and masked tolerate them, and paillier with a key (`hospital-node keys make`).\n")
	}
	a.Printf("With shamir and masked, a hospital publishes the shares that are lost on their way, so fewer members can read its update.\n" +
		"`hospital-node study show` gives the number for each study.\n")
	a.Printf("A liar is refused, and named where there is proof. It cannot stop a round or show two hospitals different sums; it can\n" +
		"still contribute a false update. Where that shows, the study ends, and says whose updates were in the sum.\n")
}

func newClusterReport(r *roster.Roster, file string) *clusterReport {
	unsigned, _ := r.Unsigned()
	report := &clusterReport{
		Smallest:   r.Thresholds().SmallestSet(),
		Learn:      maxColluders(r),
		Schemes:    schemesOf(r.Thresholds()),
		Federation: r.Federation,
		Epoch:      r.Epoch,
		Hash:       r.Hash().String(),
		Liars:      r.Liars,
		Dropouts:   r.Dropouts,
		Threshold:  r.Threshold,
		Unsigned:   append([]string{}, unsigned...),
		File:       file,
	}
	if key, err := r.PaillierKey(); err == nil && key != nil {
		report.Paillier = &keyReport{key.Bits(), key.Holders(), key.Threshold(), r.InsecureTestKey, r.JointKey}
	}
	for i, m := range r.Members {
		report.Members = append(report.Members, memberReport{i + 1, m.Name, m.Fingerprint(), m.Addresses})
	}
	return report
}

func newClusterVerify(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "verify ROSTER",
		Short: "Check a roster and its signatures",
		Args:  cli.OneFile,
		RunE:  a.Reports(func(_ *cobra.Command, args []string) (any, error) { return verifyRoster(a, args[0]) }),
	}
}

func verifyRoster(a *cli.App, file string) (*clusterReport, error) {
	r, err := roster.Read(file)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	report := newClusterReport(r, file)
	missing, err := r.Unsigned()
	switch {
	case err != nil:
		err = cli.BadInput(fmt.Errorf("%s: %w", file, err))
	case len(missing) > 0:
		err = &node.NotAdmittedError{Why: fmt.Sprintf("%s is not signed by %s", file, strings.Join(missing, ", "))}
	default:
		a.Printf("%s: signed by %s, hash %s\n", file, signers(r), r.Hash())
		printKeyOrigin(a, r)
	}
	return report, err
}

func newClusterShow(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show ROSTER",
		Short: "Show a roster's members and the faults that it tolerates",
		Args:  cli.OneFile,
		RunE:  a.Reports(func(_ *cobra.Command, args []string) (any, error) { return showRoster(a, args[0]) }),
	}
}

func showRoster(a *cli.App, file string) (*clusterReport, error) {
	r, err := roster.Read(file)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	report := newClusterReport(r, file)
	a.Printf("federation %s, epoch %d, hash %s\n", r.Federation, r.Epoch, r.Hash())
	for _, m := range report.Members {
		a.Printf("%3d  %-16s %s  %s\n", m.Number, m.Name, m.Fingerprint, strings.Join(m.Addresses, " "))
	}
	printTolerance(a, r)
	if len(report.Unsigned) > 0 {
		a.Printf("Not signed by %s.\n", strings.Join(report.Unsigned, ", "))
	}
	return report, nil
}

package membercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/node/study/noticelog"
)

// This file has `code`, `confirm`, `invite` and `remove`. The code is a short authentication string of the proposed roster: members who
// compare it by voice detect an invitation that was replaced on its way.

type codeReport struct {
	Code       string   `json:"code"`
	Federation string   `json:"federation"`
	Members    []string `json:"members"`
}

func newCode(a *cli.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "code",
		Short: "Show the code with which all members confirm the roster",
		Args:  cli.NoArgs,
		Long: "Shows a short code derived from the proposed members' keys, at the hospital that invited them. Read\n" +
			"it out in ONE call with all members, in which people recognise each other by voice. That detects an\n" +
			"intercepted invitation.",
		RunE: a.Reports(func(*cobra.Command, []string) (any, error) { return showCode(a, dir) }),
	}
	cli.HomeFlag(cmd, &dir)
	return cmd
}

func showCode(a *cli.App, dir string) (*codeReport, error) {
	s, isHeld, err := home.AwaitOffer(dir)
	if err != nil {
		return nil, err
	}
	if line, _ := s.Stand(); isHeld && line != "" {
		return nil, cli.BadInput(fmt.Errorf("there is no code yet. %s", line))
	}
	if missing := s.Missing(); len(missing) > 0 {
		return nil, &cli.NotJoinedError{Names: missing}
	}
	own, err := s.Own()
	if err != nil {
		return nil, err
	}

	// Without a roster of its own to confirm, this hospital may be proposing a Paillier key.
	if own == nil && s.Current != nil {
		if r, err := showKeyCode(a, dir, s.Current); r != nil || err != nil {
			return r, err
		}
	}
	if own == nil && s.Current != nil && s.Current.Before != nil { // in force, and a member that missed the call has still to confirm it
		own = s.Current
	}
	if own == nil {
		return nil, cli.BadInput(errors.New("this hospital has proposed no change of members: the hospital that sent the invitations " +
			"shows the code, and reads it out"))
	}

	r := &codeReport{Federation: own.Federation, Members: invitation.Names(own)}
	if r.Code, err = invitation.Code(own.Hash()); err != nil {
		return nil, err
	}
	a.Printf("%s\n\n%s.%s Call all of them, in ONE call. Each says its name; then read the code out. Everybody types it, here too:\n"+
		"hospital-node confirm %s --home %s\n",
		r.Code, describeMembers(own), chosenTolerance(own), strings.ReplaceAll(r.Code, " ", "-"), words.Shell(dir))
	if len(own.Members) == 2 {
		a.Printf("\n%s", study.BetweenTwo)
	}
	return r, nil
}

// describeMembers lists the members that a federation will have, and what is new.
func describeMembers(r *roster.Roster) string {
	text := r.Federation + ": " + strings.Join(invitation.Names(r), ", ")
	if r.Before == nil {
		return text
	}
	changes := []string{}
	for _, m := range r.Members {
		if _, was := r.Before.Find(m.PublicKey()); !was {
			changes = append(changes, m.Name+" is new")
		}
	}
	for _, m := range r.Before.Members {
		if _, is := r.Find(m.PublicKey()); !is {
			changes = append(changes, m.Name+" leaves")
		}
	}
	if len(changes) == 0 {
		return text
	}
	return text + " (" + strings.Join(changes, ", ") + ")"
}

type confirmReport struct {
	Federation string   `json:"federation"`
	Members    []string `json:"members"`
	Confirmed  int      `json:"confirmed"` // hospitals that this one knows of
	Of         int      `json:"of"`
}

func newConfirm(a *cli.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "confirm CODE",
		Short: "Confirm the members, or a new key, with the code that is read out",
		Long: "Checks the code against the roster that was proposed to this home, asks for confirmation, and signs\n" +
			"it. A new federation needs all members' confirmations; a later change needs a quorum of the old\n" +
			"members and a quorum of the new. With the code of `keys make`, it consents to generating a Paillier\n" +
			"key.",
		Example: "  hospital-node confirm k7mq-2f4d-x3za-9w5t --home dresden",
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			return confirm(cmd.Context(), a, dir, strings.Join(args, ""))
		}),
	}
	cli.HomeFlag(cmd, &dir)
	return cmd
}

func confirm(ctx context.Context, a *cli.App, dir, typed string) (*confirmReport, error) {
	s, err := home.Membership(dir)
	if err != nil {
		return nil, err
	}
	code, err := invitation.ReadCode(typed)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	r, others, err := s.Find(code)
	if err != nil {
		return nil, err
	}

	// The code of no proposed roster may be that of a proposed Paillier key.
	if r == nil && s.Current != nil {
		proposal, terms, err := proposedKey(ctx, dir, s.Current, code, len(others) == 0)
		if err != nil {
			return nil, err
		}
		if terms != nil {
			return confirmKey(a, dir, s.Current, proposal, *terms)
		}
	}

	switch {
	case r == nil && len(others) == 0:
		return nil, cli.BadInput(errors.New("nothing has been proposed to this home yet: let its node run until everybody has joined"))
	case r == nil:
		return nil, &cli.WrongCodeError{Others: others}
	}
	if !a.AskYes(fmt.Sprintf("%s.%s If you did not hear all %d in ONE call, answer n.", describeMembers(r), chosenTolerance(r), len(r.Members))) {
		return nil, errors.New("nothing was confirmed")
	}

	c, err := home.Confirm(ctx, dir, r)
	if err != nil {
		return nil, err
	}

	report := &confirmReport{Federation: r.Federation, Members: invitation.Names(r), Confirmed: c.Signed, Of: c.Of}
	switch {
	case report.Confirmed == 0 && c.AwaitsNotices:
		a.Printf("Confirmed. This hospital's notices were damaged, so it signs when the other members have sent their copies. " +
			"`hospital-node status` names those that have not.\n")
	case report.Confirmed == 0 && c.Awaited != "":
		a.Printf("Confirmed. This hospital signs when the study that runs has ended. That study is %s. If it cannot finish, end it "+
			"with `hospital-node study stop %[1]s`.\n", c.Awaited)
	case report.Confirmed == 0:
		a.Printf("Confirmed. This hospital signs when the study that runs has ended.\n")
	case report.Confirmed == report.Of:
		a.Printf("Signed. All %d have confirmed.\n", report.Of)
	default:
		a.Printf("Signed. %d of %d have confirmed.\n", report.Confirmed, report.Of)
	}

	switch {
	case c.IsComplete && r.Before == nil:
		a.Printf("The founding is done. %s.\n", describeMembers(r))
	case c.IsComplete:
		a.Printf("The change of members is done. %s.\n", describeMembers(r))
	}
	return report, nil
}

// chosenTolerance returns a sentence about the faults that a roster tolerates, unless those are the default.
func chosenTolerance(r *roster.Roster) string {
	if r.Liars == 0 && r.Dropouts == invitation.DefaultDropouts(len(r.Members), 0) {
		return ""
	}
	return fmt.Sprintf(" It tolerates %s and %s.", words.Count(r.Liars, "dishonest hospital"), words.Count(r.Dropouts, "dropout"))
}

// describeAwaitedStudy names the study that delays a change of members, or returns "" if none is known.
func describeAwaitedStudy(dir string) string {
	name, err := home.AwaitedStudy(dir) // confirm and the node report other errors
	if errors.Is(err, noticelog.ErrIncomplete) {
		return "The change waits until the other members have sent their copies of this hospital's damaged notices."
	}
	if name == "" {
		return ""
	}
	return fmt.Sprintf("The change waits for the study %s. If that cannot finish, end it with `hospital-node study stop %[1]s`.", name)
}

func newInvite(a *cli.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "invite NAME...",
		Short: "Invite further hospitals, or replace a lost invitation",
		Long: "Prints an invitation for each hospital. When they have joined, everybody confirms the new roster\n" +
			"with the code that this hospital reads out (`code`). Running studies finish under the old roster.",
		Example: "  hospital-node invite erfurt --home bern",
		RunE:    a.Reports(func(_ *cobra.Command, args []string) (any, error) { return invite(a, dir, args) }),
	}
	cli.HomeFlag(cmd, &dir)
	return cmd
}

func invite(a *cli.App, dir string, names []string) (*foundReport, error) {
	s, err := home.Membership(dir)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, cli.BadInput(errors.New("name the hospital to invite"))
	}
	r := &foundReport{Federation: s.Federation}
	if s.Current != nil {
		r.Federation = s.Current.Federation
	}
	list, err := home.Invite(dir, names)
	if err != nil {
		return nil, err
	}

	r.Invitations = reportInvitations(list)
	printInvitations(a, r.Invitations)
	if s.Current != nil { // a federation that is still being founded has had no study
		earlier, _ := home.Revealed(dir, append(invitation.Names(s.Current), names...)) // a proposal reports unreadable sums
		a.Printf("%s", describeConsequences(s.Current, words.Add(slices.Clone(names), earlier...)))
	}
	return r, nil
}

// describeConsequences warns of what studies will need after a change of the current roster. Comparing their totals with earlier ones would
// show those of the hospitals in revealed.
func describeConsequences(current *roster.Roster, revealed []string) (text string) {
	if len(revealed) > 0 {
		text = fmt.Sprintf("\n"+`Warning: after this change, a study without noise on tables that such studies have used needs reveals = ["%s"], `+
			"which every hospital must accept. Comparing its totals with the earlier ones would show those of %s (docs/reference/studies.md). "+
			"With flags, add --reveals %s.\n",
			strings.Join(revealed, `", "`), words.And(revealed), strings.Join(revealed, " --reveals "))
	}
	if current.Paillier != "" {
		text += "\nThe Paillier key ends with this change. Scheme paillier will need a new key, which takes minutes: hospital-node keys make\n"
	}
	return text
}

type removeReport struct {
	Name   string `json:"name"`
	Member bool   `json:"member"` // false: only an invitation was withdrawn

	Cancelled bool `json:"cancelled,omitempty"` // the member stays
}

func newRemove(a *cli.App) *cobra.Command {
	var dir string
	var cancel bool
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member, or withdraw an invitation",
		Long: "Proposes a roster without that member. The others confirm it with the code that this hospital reads\n" +
			"out (`code`). Running studies finish under the old roster.",
		Example: "  hospital-node remove chur --home bern",
		Args:    cli.OneArg("the hospital that leaves"),
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			if cancel {
				return cancelRemoval(a, dir, args[0])
			}
			return remove(a, dir, args[0])
		}),
	}
	cli.HomeFlag(cmd, &dir)
	cmd.Flags().BoolVar(&cancel, "cancel", false, "take back a removal that nobody has confirmed")
	return cmd
}

func cancelRemoval(a *cli.App, dir, name string) (*removeReport, error) {
	if err := home.CancelRemoval(dir, name); err != nil {
		return nil, err
	}

	a.Printf("The removal is taken back, and %s stays a member. If you have read out its code, tell the others not to type it.\n"+
		"Should one of them have signed it already, the removal returns in `hospital-node status`, and has to be completed.\n", name)
	if s, err := home.Membership(dir); err == nil && !invitation.WishesOf(s).IsEmpty() {
		a.Printf("The rest of the change gets a new code, once enough members have answered this node that they have not signed.\n")
	}
	return &removeReport{Name: name, Member: true, Cancelled: true}, nil
}

func remove(a *cli.App, dir, name string) (*removeReport, error) {
	s, err := home.Membership(dir)
	if err != nil {
		return nil, err
	}
	isMember, err := home.Remove(dir, name)
	if err != nil {
		return nil, err
	}

	r := &removeReport{Name: name, Member: isMember}
	if !isMember {
		a.Printf("The invitation of %s is withdrawn.\n", name)
		return r, nil
	}

	a.Printf("%s leaves when the others have confirmed it. Call them, and read them the code: hospital-node code --home %s\n", name,
		words.Shell(dir))
	a.Printf("Until somebody confirms, you can take it back: hospital-node remove --cancel %s --home %s\n", name, words.Shell(dir))
	if wait := describeAwaitedStudy(dir); wait != "" {
		a.Printf("%s\n", wait)
	}

	leaves := func(member string) bool { return member == name || slices.Contains(s.Removed, member) }
	revealed, err := home.Revealed(dir, slices.DeleteFunc(invitation.Names(s.Current), leaves))
	if err != nil { // the warning may be needed
		revealed = []string{name}
	}
	a.Printf("%s", describeConsequences(s.Current, revealed))
	return r, nil
}

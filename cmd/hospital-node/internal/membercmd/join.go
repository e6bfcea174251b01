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
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/joining"
	"consilium/node/study"
	"consilium/node/tables"
	"consilium/protocol"
)

type foundFlags struct {
	initFlags
	federation string
	invite     []string
	liars      int
	dropouts   int
}

type invitedReport struct {
	Name       string    `json:"name"`
	Invitation string    `json:"invitation"`
	Until      time.Time `json:"until"`
}

type foundReport struct {
	Federation  string          `json:"federation"`
	Invitations []invitedReport `json:"invitations"`
}

// oneReachable is the advice for a federation that would have no address.
const oneReachable = "One member must be reachable from all others; a rented machine without patients will do."

func newFound(a *cli.App) *cobra.Command {
	f := &foundFlags{}
	cmd := &cobra.Command{
		Use:   "found FEDERATION",
		Short: "Found a federation and invite the other hospitals",
		Long: "Creates the home, imports the table, and prints a one-line invitation for each other hospital. Start\n" +
			"the node with `run` so that they can join. When all have joined, `code` shows a code that everybody\n" +
			"confirms in one call. docs/guide.md walks through these steps.\n\n" + oneReachable,
		Example: "  hospital-node found heart --home bern --data bern.csv --address node.bern.example:443 --invite " +
			"aachen,chur,dresden",
		Args: f.checkArgs,
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.federation = args[0]
			if f.dropouts < 0 {
				return nil, cli.BadInput(fmt.Errorf("--tolerate-dropouts must not be negative, got %d", f.dropouts))
			}
			if !cmd.Flags().Changed("tolerate-dropouts") {
				f.dropouts = -1 // the default for the final number of members
			}
			return found(cmd.Context(), a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	memberFlags(cmd, &f.initFlags)
	cmd.Flags().StringVar(&f.name, "name", "", "this hospital's name (default: the folder's name)")
	cmd.Flags().StringSliceVar(
		&f.invite,
		"invite",
		nil,
		"names of the other hospitals; docs/reference/two-hospitals.md says what only two can do",
	)
	cmd.Flags().IntVar(&f.liars, "tolerate-liars", 0, "how many hospitals may deviate from the protocol in any way (Byzantine)")
	cmd.Flags().IntVar(&f.dropouts, "tolerate-dropouts", 0,
		"how many further hospitals may be offline (default: as many as the safe quorum allows)")
	return cmd
}

// checkArgs recognises a list for --invite that the shell has split at a space, and trims the names of a quoted one.
func (f *foundFlags) checkArgs(cmd *cobra.Command, args []string) error {
	for i, name := range f.invite {
		f.invite[i] = strings.TrimSpace(name)
	}
	if len(f.invite) > 0 && len(args) > 1 || slices.Contains(f.invite, "") {
		return cli.BadInput(errors.New("name one federation, and the hospitals with commas and no spaces, as in --invite aachen,chur"))
	}
	return cli.OneArg("the federation, such as heart")(cmd, args)
}

// memberFlags defines the flags of found and join. They are fewer than those of init.
func memberFlags(cmd *cobra.Command, f *initFlags) {
	flags := cmd.Flags()
	flags.StringVar(&f.data, "data", "", "this hospital's table: a CSV file, a workbook or a table.toml")
	cli.EncodingFlag(cmd, &f.encoding)
	flags.StringArrayVar(&f.addresses, "address", nil,
		"HOST:PORT or multiaddress at which others reach this hospital; repeatable (default: outbound connections only)")
	flags.StringArrayVar(&f.listen, "listen", nil, "multiaddress to listen on; repeatable (default: the port of --address)")
	proxyFlag(cmd, &f.proxy)
}

func found(ctx context.Context, a *cli.App, f *foundFlags) (_ *foundReport, err error) {
	prepared, err := existingSettings(f.home)
	if err != nil {
		return nil, err
	}
	if f.name = cmp.Or(f.name, prepared.Name, nameOf(f.home)); f.name == packageHome {
		return nil, cli.BadInput(fmt.Errorf("--name is needed: otherwise the other hospitals would know this one as %q, the name of "+
			"the package's default folder", packageHome))
	}

	// The arguments are checked before the home is created.
	if err := invitation.Founders(f.federation, f.name, f.invite); err != nil {
		return nil, cli.BadInput(err)
	}
	// The default, which −1 stands for, is valid whenever 0 is.
	tolerated := protocol.Thresholds{Parties: 1 + len(f.invite), Liars: f.liars, Dropouts: max(0, f.dropouts)}
	if err := tolerated.ValidateFederation(); err != nil {
		return nil, cli.BadInput(err)
	}
	if len(f.addresses) == 0 && len(prepared.Addresses) == 0 {
		return nil, cli.BadInput(errors.New("please add --address. The other hospitals need it to reach you. " +
			"Example: node.example.org:443. " + strings.TrimSuffix(oneReachable, ".")))
	}

	end, err := prepareHome(ctx, a, &f.initFlags)
	if err != nil {
		return nil, err
	}
	defer func() { err = end(err) }()

	list, replaced, err := home.Found(f.home, f.federation, f.invite, f.liars, f.dropouts)
	if err != nil {
		return nil, err
	}

	r := &foundReport{Federation: f.federation, Invitations: reportInvitations(list)}
	if f.dropouts < 0 {
		tolerated.Dropouts = invitation.DefaultDropouts(tolerated.Parties, f.liars)
	}
	if tolerated.Parties == 2 {
		a.Printf("Founded %s. %s", f.federation, study.BetweenTwo)
	} else {
		a.Printf("Founded %s; a training needs %d of its %d members.\n", f.federation, minToTrain(tolerated), tolerated.Parties)
	}
	if replaced {
		a.Printf("This home's earlier invitations are no longer valid.\n")
	}
	printInvitations(a, r.Invitations)

	if quorum := DescribeQuorum(tolerated); quorum != "" && a.Verbose {
		a.Printf("%s\n", quorum)
	}
	if risk := DescribeMajority(tolerated); risk != "" {
		a.Printf("%s\n", risk)
	}
	if gain := describeStrictGain(tolerated); gain != "" {
		a.Printf("%s\n", gain)
	}
	if why, flags := describeHolderLimit(tolerated); why != "" {
		a.Printf("%s To use it, repeat this command with %s before you send the invitations.\n", why, flags)
	}
	if len(r.Invitations) > 1 {
		a.Printf("Unless another joins with --address, all depend on %s as their only relay.\n", f.name)
	}
	a.Printf("Start this node, so that they can join:\n%s\n", installed.startCommand(f.home))
	return r, nil
}

// prepareHome completes the flags of found and join, and passes them to home.Prepare.
func prepareHome(ctx context.Context, a *cli.App, f *initFlags) (end func(error) error, err error) {
	if err := f.parseAddresses(); err != nil {
		return nil, err
	}

	source := tables.Import{File: f.data, Encoding: f.encoding}
	if strings.EqualFold(filepath.Ext(f.data), ".toml") {
		f.data = "" // data in config.toml names a file of rows, never a table.toml
	}
	f.member = true
	f.outbound = len(f.addresses) == 0
	f.relay = len(f.addresses) > 0
	if f.defaultListen = len(f.listen) == 0; f.defaultListen {
		f.listen = portsOf(f.addresses)
	}

	return home.Prepare(ctx, f.home, home.Setup{
		Table:  source,
		Create: func() error { _, err := initHome(a, f); return err },
		Reuse:  func() error { return f.changeHome(a) },
	})
}

// changeHome writes the settings of the flags to a home that belongs to no federation yet.
func (f *initFlags) changeHome(a *cli.App) error {
	if cli.Exists(filepath.Join(f.home, node.RosterFile)) {
		return cli.BadInput(fmt.Errorf("%s belongs to a federation already: name another home. If this hospital was removed and has been "+
			"invited again, rename %s to roster.old and repeat the command", f.home, filepath.Join(f.home, node.RosterFile)))
	}
	if _, err := node.ReadSettings(f.home); err != nil {
		return cli.BadInput(err)
	}
	before, after, err := f.merged()
	if err != nil {
		return err
	}
	return f.writeSettings(a, before, after)
}

func reportInvitations(list []*invitation.Invitation) []invitedReport {
	all := []invitedReport{}
	for _, i := range list {
		all = append(all, invitedReport{i.Name, i.String(), i.Until})
	}
	return all
}

func printInvitations(a *cli.App, list []invitedReport) {
	a.Printf("Send each hospital its line, which works once, until %s.\n", list[0].Until.Local().Format("2 January"))
	for _, i := range list {
		a.Printf("%s:\nhospital-node join %s\n", i.Name, i.Invitation)
	}
}

type joinReport struct {
	Name    string   `json:"name"`
	By      string   `json:"by"`      // who has invited
	Joined  bool     `json:"joined"`  // false: the inviting hospital could not be reached yet
	Waiting []string `json:"waiting"` // the hospitals that it waits for
}

func newJoin(a *cli.App) *cobra.Command {
	f := &initFlags{}
	cmd := &cobra.Command{
		Use:   "join INVITATION",
		Short: "Join a federation with an invitation",
		Long: "Creates the home, imports the table, and contacts the hospital that sent the invitation. Then start\n" +
			"the node with `run`. It takes part in studies once all members have confirmed the roster\n" +
			"(`confirm`).",
		Example: "  hospital-node join hn1-… --home dresden --data dresden.csv",

		// Without --home, the home follows from the name in the invitation. The root command's ActAsOwner ran before that was known,
		// so it is called again.
		PreRunE: func(cmd *cobra.Command, args []string) error {
			if f.home != "" {
				return nil
			}
			i, err := invitation.Decode(strings.Join(args, ""))
			if err != nil {
				return cli.BadInput(err)
			}
			f.home = installed.homeFor(i.Name)
			a.Progressf("The home is %s; --home names another.", f.home)
			return a.ActAsOwner(cmd, args)
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			return join(cmd.Context(), a, f, strings.Join(args, ""))
		}),
	}
	cmd.Flags().StringVar(&f.home, "home", "",
		"the node's home directory (default: HOSPITAL_NODE_HOME, that of the installed service, or else a folder here with the hospital's name)")
	memberFlags(cmd, f)
	return cmd
}

func join(ctx context.Context, a *cli.App, f *initFlags, text string) (_ *joinReport, err error) {
	i, err := invitation.Decode(text)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	f.name = i.Name
	end, err := prepareHome(ctx, a, f)
	if err != nil {
		return nil, err
	}
	defer func() { err = end(err) }()
	if err := home.Join(f.home, i); err != nil {
		return nil, err
	}

	r := &joinReport{Name: i.Name, By: i.By, Waiting: []string{}}
	err = joining.Join(ctx, f.home, joining.Options{})
	if unreached := (*joining.UnreachedError)(nil); errors.As(err, &unreached) {
		a.Progressf("%v.\nThe invitation is kept, until %s: the node keeps trying.", err, i.Until.Local().Format("2 January"))
	} else if err != nil {
		return nil, err
	} else {
		r.Joined = true
		a.Printf("%s has joined; %s has invited it.\n", i.Name, i.By)
	}

	if tables.None(f.home) {
		a.Printf("Import the table, unless this member only helps to compute: hospital-node data add FILE --home %s\n", words.Shell(f.home))
	}
	a.Printf("Let the node run: %s\n", installed.startCommand(f.home))
	s, err := home.Membership(f.home)
	if err == nil {
		r.Waiting = append(r.Waiting, s.Waiting...)
	}
	return r, err
}

package membercmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
)

type addressFlags struct {
	home      string
	addresses []string
	listen    []string
	accept    bool
}

type addressReport struct {
	Addresses []string `json:"addresses"` // addresses at which the others reach this hospital
	Listen    []string `json:"listen"`
	Running   bool     `json:"running"` // the node, which tells the others now

	Announcement string   `json:"announcement,omitempty"` // the signed line for `address --accept`
	MustAccept   []string `json:"must_accept,omitempty"`  // the members that can learn the address only from that line
}

func newAddress(a *cli.App) *cobra.Command {
	f := &addressFlags{}
	cmd := &cobra.Command{
		Use:   "address NEW...",
		Short: "Change this hospital's address and announce it to the others",
		Long: "Writes the address to config.toml, signs it, and has the node announce it. The other hospitals adopt\n" +
			"it automatically, even during a study. With `none` they stop dialling this hospital, and it connects\n" +
			"to them.\n\n" +
			"If no other member has an address, those that are not connected cannot hear the announcement. It is\n" +
			"therefore also printed as a line, which they paste into `address --accept`.",
		Example: "  hospital-node address node.example.org:443 --home dresden\n  hospital-node address --accept hna1-… --home chur",
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			if f.accept {
				return acceptAddress(a, f.home, strings.Join(args, ""))
			}
			f.addresses = args
			return changeAddress(a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringArrayVar(&f.listen, "listen", nil,
		"multiaddress to listen on; repeatable (default: the current ones, at the new address's port)")
	cmd.Flags().BoolVar(&f.accept, "accept", false, "take another member's new address from the line that `address` has printed there")
	cmd.MarkFlagsMutuallyExclusive("accept", "listen")
	return cmd
}

func changeAddress(a *cli.App, f *addressFlags) (*addressReport, error) {
	before, err := node.ReadSettings(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	if len(f.addresses) == 0 {
		return nil, cli.BadInput(fmt.Errorf("name the new address, such as /dns4/node.example.org/tcp/443. It is %s now",
			cmp.Or(strings.Join(before.Addresses, ", "), "none")))
	}
	after, err := f.change(before)
	if err != nil {
		return nil, err
	}

	r := &addressReport{Addresses: after.Addresses, Listen: after.Listen}
	file := filepath.Join(f.home, node.RosterFile)
	if !cli.Exists(file) && invitation.Begun(f.home) {
		return nil, cli.BadInput(errors.New("this federation has not begun yet, and its invitations name the old address: " +
			"`found` it again with the new one, or `join` again with a new invitation"))
	}

	members, err := checkMove(f.home, after.Addresses)
	if err != nil {
		return nil, err
	}
	if err := after.Write(f.home); err != nil {
		return nil, err
	}

	if members == nil {
		a.Printf("%s: %s. This home belongs to no federation yet.\n", after.Name, cmp.Or(strings.Join(after.Addresses, ", "),
			"no address"))
		return r, nil
	}
	if err := node.KeepMove(f.home, members, after.Addresses); err != nil {
		return nil, err
	}
	if r.Running, err = node.IsRunning(f.home); err != nil {
		return nil, err
	}
	a.Printf("%s is reached at %s from now on.\n", after.Name,
		cmp.Or(strings.Join(after.Addresses, ", "), "no address: it connects to the others itself"))
	if r.Running {
		a.Printf("Its node announces it now.\n")
	} else {
		a.Printf("Its node announces it when it runs: %s\n", installed.startCommand(f.home))
	}
	return r, printAnnouncement(a, f.home, members, r)
}

// checkMove refuses addresses that the other members would refuse. It returns the home's roster, or nil if it has none.
func checkMove(home string, addresses []string) (*roster.Roster, error) {
	for _, address := range addresses {
		if err := roster.CheckAddress(address); err != nil {
			return nil, cli.BadInput(err)
		}
	}
	file := filepath.Join(home, node.RosterFile)
	if !cli.Exists(file) {
		return nil, nil
	}

	members, err := roster.Read(file)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	id, err := identity.Load(home)
	if err != nil {
		return nil, err
	}
	if _, member := members.Find(id.Public()); !member {
		return nil, &node.NotAdmittedError{Why: fmt.Sprintf("the key of %s is not in the roster of %s", home, members.Federation)}
	}
	if _, err := members.NewMove(id, 1, addresses); err != nil { // only to validate; node.KeepMove makes the real one
		return nil, cli.BadInput(err)
	}
	return members, nil
}

// change returns the settings with the new addresses.
func (f *addressFlags) change(s node.Settings) (node.Settings, error) {
	if f.addresses[0] == "none" && len(f.addresses) == 1 {
		s.Addresses = []string{}
		return s, nil
	}
	given := initFlags{home: f.home, name: s.Name, listen: f.listen, addresses: f.addresses}
	if err := given.parseAddresses(); err != nil {
		return s, err
	}
	if len(given.listen) == 0 {
		given.listen = listenFor(s, given.addresses)
	}
	after, err := given.settings()
	s.Listen = after.Listen
	s.Addresses = after.Addresses
	return s, err
}

// listenFor returns the listen addresses of a node whose public addresses change. It pairs the old and new addresses by position.
// Where the node listened on an old address's port or IP address, it listens on the new one. Other listen addresses stay, such as a
// port to which a router forwards.
func listenFor(before node.Settings, addresses []string) []string {
	replaced := map[string]string{} // ports, and IP addresses
	for i, address := range addresses {
		if i >= len(before.Addresses) {
			break
		}

		// In /ip4/HOST/tcp/PORT, part 1 is the kind of host, part 2 the host, and part 4 the port.
		old := strings.Split(before.Addresses[i], "/")
		now := strings.Split(address, "/")
		if len(old) < 5 || len(now) < 5 {
			continue
		}
		replaced[old[4]] = now[4]
		if strings.HasPrefix(old[1], "ip") && old[1] == now[1] {
			replaced[old[2]] = now[2]
		}
	}

	listen := slices.Clone(before.Listen)
	for i, text := range listen {
		parts := strings.Split(text, "/")
		for _, at := range []int{2, 4} {
			if at < len(parts) && replaced[parts[at]] != "" {
				parts[at] = replaced[parts[at]]
			}
		}
		listen[i] = strings.Join(parts, "/")
	}
	if len(listen) == 0 {
		return portsOf(addresses)
	}
	return listen
}

package membercmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

// A member's new address normally spreads over the network (address.go). This file has the way by hand, for members that can no
// longer reach it: a signed line that `address` prints and `address --accept` reads.

// printAnnouncement prints this hospital's new address as a command for the other members, says which of them must run it, and adds
// both to the report.
func printAnnouncement(a *cli.App, home string, members *roster.Roster, r *addressReport) error {
	id, err := identity.Load(home)
	if err != nil {
		return err
	}
	self, _ := members.Find(id.Public()) // checkMove has found it
	if r.Announcement, err = node.Announcement(home, members, self); err != nil {
		return err
	}
	reachable, err := ReachableMembers(home, members)
	if err != nil {
		return err
	}

	switch others := members.Names(reachable.Minus(protocol.NewSet(self)).Parties()); {
	case len(others) > 0:
		a.Printf("\nThe announcement spreads through the members that have an address. If a member reaches none of them,\n" +
			"send it this line to run:\n")
	case len(r.Addresses) == 0:
		a.Printf("\nNo member has an address now, so no new connection can be made. %s\n", oneReachable)
		return nil
	default:
		r.MustAccept = notConnected(home, members, self)
		a.Printf("\nNo other member has an address, so the announcement travels only over connections that are open now.\n")
		if len(r.MustAccept) > 0 {
			a.Printf("%s cannot learn it. Send them this line, which each must run:\n", words.And(r.MustAccept))
		} else {
			a.Printf("All members are connected. If `status` shows one as offline afterwards, send it this line to run:\n")
		}
	}
	a.PrintVerbatim("\nhospital-node address --accept " + r.Announcement + "\n")
	return nil
}

// ReachableMembers returns the members that have an address, as far as a home knows.
func ReachableMembers(home string, members *roster.Roster) (set protocol.Set, err error) {
	for _, p := range protocol.AllOf(len(members.Members)).Parties() {
		addresses, err := node.AddressesIn(home, members, p)
		if err != nil {
			return set, err
		}
		if len(addresses) > 0 {
			set.Add(p)
		}
	}
	return set, nil
}

// notConnected names the other members to which a home's node has no connection: all of them if it does not run.
func notConnected(home string, members *roster.Roster, self protocol.Party) []string {
	others := members.Names(protocol.AllOf(len(members.Members)).Minus(protocol.NewSet(self)).Parties())
	s, err := node.ReadStatus(home)
	if err != nil {
		return others
	}
	return slices.DeleteFunc(others, func(name string) bool { return slices.Contains(s.Connected, name) })
}

// acceptReport says whose address `address --accept` has saved.
type acceptReport struct {
	Member    string   `json:"member"`
	Addresses []string `json:"addresses"`
	Running   bool     `json:"running"` // this hospital's node, which dials the member now
}

func acceptAddress(a *cli.App, home, line string) (*acceptReport, error) {
	if _, err := node.ReadSettings(home); err != nil {
		return nil, cli.BadInput(err)
	}
	file := filepath.Join(home, node.RosterFile)
	if !cli.Exists(file) {
		return nil, cli.BadInput(fmt.Errorf("%s belongs to no federation yet, so it knows no member that could have moved", home))
	}
	members, err := roster.Read(file)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	moved, err := node.AcceptAnnouncement(home, members, line)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	r := &acceptReport{Member: members.Name(moved)}
	if r.Addresses, err = node.AddressesIn(home, members, moved); err != nil {
		return nil, err
	}
	if r.Running, err = node.IsRunning(home); err != nil {
		return nil, err
	}

	a.Printf("%s is reached at %s from now on.\n", r.Member, cmp.Or(strings.Join(r.Addresses, ", "), "no address"))
	if r.Running {
		a.Printf("This hospital's node will use the new address within seconds.\n")
	} else {
		a.Printf("This hospital's node will use the new address when it starts: %s\n", installed.startCommand(home))
	}
	return r, nil
}

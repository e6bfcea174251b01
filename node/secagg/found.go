package secagg

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Found makes a federation of three or more members, with a new home for each in dir/NAME. It acts as a trusted dealer: move each home
// to its member's machine, and keep no copy.
//
// addresses maps each name, of lower-case letters, digits and '-', to the TCP address at which the others reach that member, such as
// "node.example.org:4001". For a trial on one machine, "127.0.0.1:0" picks a free port. The roster lists the members by name, and
// tolerates as many dropouts as possible and no Byzantine member.
//
// paillierBits is the length of the threshold key that the scheme paillier needs: 3072 is advised, 2048 is the minimum, and 0 deals none.
func Found(dir string, addresses map[string]string, paillierBits int) error {
	if err := found(dir, addresses, paillierBits); err != nil {
		return fmt.Errorf("found a federation in %s: %w", dir, err)
	}
	return nil
}

func found(dir string, addresses map[string]string, paillierBits int) (err error) {
	t := protocol.Thresholds{Parties: len(addresses)}
	if err := t.Validate(); err != nil {
		return err
	}
	settings, err := settingsOf(addresses)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	var homes []string
	defer func() {
		if err != nil {
			for _, home := range homes {
				err = errors.Join(err, os.RemoveAll(home))
			}
		}
	}()
	for _, s := range settings {
		home := filepath.Join(dir, s.Name)
		err := os.Mkdir(home, 0o700)
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s exists already: join with it, or choose another directory", home)
		}
		if err != nil {
			return err
		}
		homes = append(homes, home)
	}
	return fillHomes(homes, settings, paillierBits)
}

// fillHomes writes the settings, the identities, the shares of a new key and the signed roster into empty homes.
func fillHomes(homes []string, settings []node.Settings, paillierBits int) (err error) {
	ids := make([]*identity.Identity, len(homes))
	cards := make([]roster.Card, len(homes))
	for i, home := range homes {
		if err := settings[i].Write(home); err != nil {
			return err
		}
		if ids[i], err = identity.Generate(home); err != nil {
			return err
		}
		if cards[i], err = roster.NewCard(ids[i], settings[i].Name, settings[i].Addresses); err != nil {
			return err
		}
	}

	r, err := roster.New("secagg", cards, 0, mostDropouts(len(homes), paillierBits != 0))
	if err != nil {
		return err
	}
	if paillierBits != 0 {
		if err := dealKey(r, homes, paillierBits); err != nil {
			return err
		}
	}
	for _, id := range ids {
		if err := r.Sign(id); err != nil {
			return err
		}
	}

	text, err := r.Encode()
	if err != nil {
		return err
	}
	for _, home := range homes {
		if err := durable.WriteFile(filepath.Join(home, node.RosterFile), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// mostDropouts returns how many of n members may be offline with the safe quorum and, if there is a key, with its holders.
func mostDropouts(n int, hasKey bool) int {
	t := protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)}
	if hasKey {
		t.Dropouts = scheme.MostDropouts(protocol.SchemePaillier, n, 0)
	}
	return t.WithSafeQuorum().Dropouts
}

// dealKey generates a Paillier key, and puts its public part into the roster and its shares into the homes of the holders.
func dealKey(r *roster.Roster, homes []string, bits int) error {
	private, err := paillier.GenerateKey(rand.Reader, bits, paillier.MinBits)
	if err != nil {
		return err
	}
	public, shares, err := paillier.Deal(rand.Reader, private, scheme.Holders(r.Thresholds()), scheme.HolderThreshold(r.Thresholds()))
	if err != nil {
		return err
	}

	for i, share := range shares {
		if err := identity.KeepShare(homes[i], share); err != nil {
			return err
		}
	}
	return r.SetPaillierKey(public)
}

// settingsOf returns the settings of the members, ordered by name.
func settingsOf(addresses map[string]string) (all []node.Settings, err error) {
	owners := map[string]string{} // by multiaddress
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		if err := roster.CheckName(name); err != nil {
			return nil, err
		}
		host, portText, splitErr := net.SplitHostPort(addresses[name])
		port, portErr := strconv.ParseUint(portText, 10, 16)
		if splitErr != nil || portErr != nil || host == "" {
			return nil, fmt.Errorf("the address of %s is %q: write a host and a port, such as node.example.org:4001", name, addresses[name])
		}

		if port == 0 {
			if !isLoopback(host) {
				return nil, fmt.Errorf("the address of %s has port 0, which only a loopback address such as 127.0.0.1 may have", name)
			}
			listener, err := net.Listen("tcp", addresses[name])
			if err != nil {
				return nil, fmt.Errorf("find a free port for %s: %w", name, err)
			}
			defer listener.Close() // only on return, so that no two members get the same port
			port = uint64(listener.Addr().(*net.TCPAddr).Port)
		}

		s := settingsAt(name, host, port)
		if other, taken := owners[s.Addresses[0]]; taken {
			return nil, fmt.Errorf("%s and %s have the same address: give each its own port", other, name)
		}
		owners[s.Addresses[0]] = name
		all = append(all, s)
	}
	return all, nil
}

// settingsAt returns the settings of a member that the others reach at a host and a port. Except on loopback it listens on all
// interfaces, because a name or a translated address belongs to none of them.
func settingsAt(name, host string, port uint64) node.Settings {
	multiaddress := func(family, host string) []string { return []string{fmt.Sprintf("/%s/%s/tcp/%d", family, host, port)} }

	s := node.Settings{Name: name, Listen: multiaddress("ip4", "0.0.0.0")}
	switch ip, err := netip.ParseAddr(host); {
	case err != nil:
		s.Addresses = multiaddress("dns4", host)
	case ip.Is4():
		s.Addresses = multiaddress("ip4", host)
	default:
		s.Addresses = multiaddress("ip6", host)
		s.Listen = multiaddress("ip6", "::")
	}

	if isLoopback(host) {
		s.Listen = s.Addresses
	}
	return s
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}

package membercmd

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/roster"
)

// This file turns the values of --address and --listen into libp2p multiaddresses.

// dialable matches the multiaddresses for which a node has a transport. Its groups are the kind of host, the host, and the port for
// TCP or for QUIC.
var dialable = regexp.MustCompile(`^/(ip4|ip6|dns|dns4|dns6)/([^/]+)/(?:tcp/(\d+)|udp/(\d+)/quic-v1)$`)

var hostName = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]*)$`)

// asMultiaddr turns HOST:PORT into a multiaddress for TCP, and leaves any other text as it is.
func asMultiaddr(text string) string {
	host, port, err := net.SplitHostPort(text)
	if err != nil || strings.Contains(text, "/") {
		return strings.TrimSuffix(text, "/")
	}

	kind := "dns4"
	if ip, err := netip.ParseAddr(cmp.Or(host, "0.0.0.0")); err == nil && ip.Is4() {
		kind = "ip4"
		host = ip.String()
	} else if err == nil {
		kind = "ip6"
	}
	return fmt.Sprintf("/%s/%s/tcp/%s", kind, host, port)
}

// parseAddresses returns the multiaddresses for what a person has typed, and refuses any at which no node can be reached. A nil list
// stays nil.
func parseAddresses(typed []string) (addresses []string, err error) {
	for _, text := range typed {
		address := asMultiaddr(text)
		parts := dialable.FindStringSubmatch(address)
		if parts == nil || roster.CheckAddress(address) != nil || strings.HasPrefix(parts[1], "dns") && !hostName.MatchString(parts[2]) {
			return nil, cli.BadInput(fmt.Errorf("address %q: a node speaks only TCP and QUIC, at a host and a port; expected an "+
				"address such as node.example.org:443, /dns4/node.example.org/tcp/443 or /ip4/192.0.2.1/udp/443/quic-v1", text))
		}

		if ip, err := netip.ParseAddr(parts[2]); err == nil && (ip.IsUnspecified() || ip.IsMulticast()) {
			return nil, cli.BadInput(fmt.Errorf("address %s: nobody can reach this hospital there: name the machine as the others see it, "+
				"such as node.example.org:443", text))
		}
		// Only one of the two groups has matched, so their concatenation is the port.
		if port, _ := strconv.Atoi(parts[3] + parts[4]); port == 0 {
			return nil, cli.BadInput(fmt.Errorf("address %s: nobody can reach this hospital at port 0: name the port, such as 443", text))
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// ParseListen does the same for the addresses on which a node listens, where 0.0.0.0 and port 0 are valid and names are not.
func ParseListen(typed []string) (listen []string, err error) {
	for _, text := range typed {
		listen = append(listen, asMultiaddr(text))
	}
	if err := node.CheckListen(listen); err != nil {
		return nil, cli.BadInput(err)
	}
	return listen, nil
}

// portsOf returns where a node listens that others reach at some addresses: at the same ports of every interface, or of the
// loopback interface alone if the address is one of its own.
func portsOf(addresses []string) []string {
	var all []string
	for _, address := range addresses {
		// /dns4/HOST/tcp/443 splits into "", "dns4", HOST and "tcp/443".
		parts := strings.SplitN(address, "/", 4)
		if len(parts) < 4 {
			continue
		}

		listen := "/ip4/0.0.0.0/" + parts[3]
		if ip, err := netip.ParseAddr(parts[2]); err == nil && ip.IsLoopback() {
			listen = address
		} else if strings.HasSuffix(parts[1], "6") {
			listen = "/ip6/::/" + parts[3]
		}
		all = words.Add(all, listen)
	}
	return all
}

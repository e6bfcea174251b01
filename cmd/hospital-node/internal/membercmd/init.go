package membercmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/tables"
)

// initListen is where a home listens unless `init` is told otherwise.
var initListen = []string{"/ip4/0.0.0.0/tcp/4001", "/ip4/0.0.0.0/udp/4001/quic-v1"}

type initFlags struct {
	home      string
	name      string
	data      string
	encoding  string
	proxy     string
	listen    []string
	addresses []string
	outbound  bool
	relay     bool

	defaultListen bool // listen was not typed, so it yields to a prepared config.toml
	member        bool // the command is found or join, which derive relay and data and can do without both
}

type initReport struct {
	Home        string   `json:"home"`
	Name        string   `json:"name"`
	Fingerprint string   `json:"fingerprint"`
	Listen      []string `json:"listen"`
	Addresses   []string `json:"addresses"`
}

func newInit(a *cli.App) *cobra.Command {
	f := &initFlags{}
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a home with a key and settings",
		Args:  cli.NoArgs,
		Long: "Creates one hospital's home directory with a private key and config.toml, for a federation that is\n" +
			"set up by files (`cluster new`). `found` and `join` do this by themselves.",
		Example: "  hospital-node init --home north --listen /ip4/0.0.0.0/tcp/443 --address /dns4/node.north.example/tcp/443\n" +
			"  hospital-node init --home south --outbound",
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			for _, other := range []string{"listen", "address", "relay"} {
				if f.outbound && cmd.Flags().Changed(other) {
					return nil, cli.BadInput(fmt.Errorf("--outbound and --%s: a hospital that accepts no inbound connections has no "+
						"use for --%[1]s; leave one of them out", other))
				}
			}
			f.defaultListen = !cmd.Flags().Changed("listen")
			return runInit(a, f)
		}),
	}
	flags := cmd.Flags()
	cli.HomeFlag(cmd, &f.home)
	flags.StringVar(&f.name, "name", "", "the hospital's name in rosters (default: the folder's name)")
	flags.StringArrayVar(&f.listen, "listen", initListen,
		"multiaddress to listen on; repeatable; a TCP address implies QUIC on the same port")
	flags.StringArrayVar(&f.addresses, "address", nil,
		"HOST:PORT or multiaddress at which others reach this hospital; repeatable (default: the specific ones of --listen)")
	flags.BoolVar(&f.outbound, "outbound", false, "accept no inbound connections: this hospital dials the others and needs no address")
	flags.BoolVar(&f.relay, "relay", false, "relay connections between members that accept no inbound connections")
	flags.StringVar(&f.data, "data", "", "this hospital's table, which the node reads when it runs")
	cli.EncodingFlag(cmd, &f.encoding)
	proxyFlag(cmd, &f.proxy)
	return cmd
}

func proxyFlag(cmd *cobra.Command, proxy *string) {
	cmd.Flags().StringVar(proxy, "proxy", "",
		"web proxy through which to dial the others, such as http://proxy.example:3128; it is kept in config.toml (default: HTTPS_PROXY)")
}

// ReadHome reads the settings and the key of a home.
func ReadHome(home string) (node.Settings, *identity.Identity, error) {
	settings, err := node.ReadSettings(home)
	if err != nil {
		return settings, nil, cli.BadInput(err)
	}
	id, err := identity.Load(home)
	if err != nil {
		err = cli.BadInput(err)
	}
	return settings, id, err
}

func runInit(a *cli.App, f *initFlags) (*initReport, error) {
	r, err := initHome(a, f)
	if err == nil {
		a.Printf("%s: key %s\n", r.Home, r.Fingerprint)
		if f.outbound {
			a.Progressf("This hospital accepts no inbound connections, and dials the members that have an address. It reaches the rest\n" +
				"through hospitals with `relay = true` in their config.toml: ask for two.")
		} else if len(r.Addresses) == 0 {
			a.Progressf("note: no address at which others can reach this hospital; it can only dial out. Set `addresses` in %s, or "+
				"use --address.",
				filepath.Join(r.Home, node.SettingsFile))
		}
	}
	return r, err
}

func initHome(a *cli.App, f *initFlags) (*initReport, error) {
	before, c, err := f.merged()
	if err != nil {
		return nil, err
	}

	id, err := home.Create(f.home, c, func() error {
		if err := tables.RememberEncoding(f.home, f.encoding); err != nil {
			return cli.BadInput(err)
		}
		return f.writeSettings(a, before, c)
	})
	if err != nil {
		return nil, err
	}
	return &initReport{f.home, c.Name, identity.Fingerprint(id.Public()), c.Listen, c.Addresses}, nil
}

// parseAddresses replaces the addresses as they were typed by multiaddresses.
func (f *initFlags) parseAddresses() (err error) {
	if f.addresses, err = parseAddresses(f.addresses); err != nil {
		return err
	}
	f.listen, err = ParseListen(f.listen)
	return err
}

// settings returns the settings that the flags describe.
func (f *initFlags) settings() (node.Settings, error) {
	if err := f.parseAddresses(); err != nil {
		return node.Settings{}, err
	}

	c := node.Settings{
		Name:      f.name,
		Listen:    f.listen,
		Addresses: f.addresses,
		Relay:     f.relay,
		Proxy:     f.proxy,
		Data:      f.data,
	}
	if err := c.CheckProxy(); err != nil {
		return c, cli.BadInput(err)
	}
	if f.outbound {
		c.Listen = []string{}
		c.Addresses = []string{}
	}
	c.Name = cmp.Or(c.Name, nameOf(f.home))
	if c.Data != "" { // relative to the folder in which it was typed
		var err error
		if c.Data, err = filepath.Abs(c.Data); err != nil {
			return c, cli.BadInput(err)
		}
	}

	c.Listen = node.BothKinds(c.Listen)
	if c.Addresses == nil {
		c.Addresses = dialableAddresses(c.Listen)
	}
	c.Addresses = node.BothKinds(c.Addresses)
	return c, nil
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// packageHome is the folder that the package makes for its service. Those of further services are called hospital-node@NAME.
const packageHome = "hospital-node"

// nameOf makes a hospital's name from that of its folder.
func nameOf(home string) string {
	absolute, err := filepath.Abs(home)
	if err != nil {
		absolute = home
	}
	folder := strings.TrimPrefix(strings.ToLower(filepath.Base(absolute)), packageHome+"@")
	return strings.Trim(notInName.ReplaceAllString(folder, "-"), "-")
}

// dialableAddresses returns the addresses that other hospitals could dial: not 0.0.0.0 or ::, and no port 0.
func dialableAddresses(listen []string) []string {
	list := []string{}
	for _, address := range listen {
		// /ip4/HOST/tcp/PORT splits into "", "ip4", HOST, "tcp" and PORT.
		parts := strings.Split(address, "/")
		if len(parts) >= 5 && parts[2] != "0.0.0.0" && parts[2] != "::" && parts[4] != "0" {
			list = append(list, address)
		}
	}
	return list
}

type idReport struct {
	Name        string      `json:"name"`
	Fingerprint string      `json:"fingerprint"`
	Card        roster.Card `json:"card"`
}

func newID(a *cli.App) *cobra.Command {
	var home string
	cmd := &cobra.Command{
		Use:   "id",
		Short: "Print a hospital's signed card",
		Args:  cli.NoArgs,
		Long: "Prints the home's signed card, for whoever assembles the roster. Its comment has the key's\n" +
			"fingerprint, which you should compare by telephone.",
		Example: "  hospital-node id --home north > north.card",
		RunE:    a.Reports(func(*cobra.Command, []string) (any, error) { return makeID(a, home) }),
	}
	cli.HomeFlag(cmd, &home)
	return cmd
}

func makeID(a *cli.App, home string) (*idReport, error) {
	c, id, err := ReadHome(home)
	if err != nil {
		return nil, err
	}
	card, err := roster.NewCard(id, c.Name, c.Addresses)
	if err != nil {
		return nil, cli.BadInput(fmt.Errorf("%s: %w", filepath.Join(home, node.SettingsFile), err))
	}
	text, err := card.Encode()
	if err == nil {
		a.PrintVerbatim(string(text))
	}
	return &idReport{c.Name, card.Fingerprint(), card}, err
}

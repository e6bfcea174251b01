package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
	"consilium/node/health"
	"consilium/node/identity"
	"consilium/node/roster"
)

// SettingsFile is the name of the configuration file in a home.
const SettingsFile = "config.toml"

// RosterFile is the default name of the roster in a home.
const RosterFile = "roster.toml"

// Settings is the content of SettingsFile. Explain documents each field.
type Settings struct {
	Name         string   `toml:"name"`
	Listen       []string `toml:"listen"`
	Addresses    []string `toml:"addresses"`
	Relay        bool     `toml:"relay,omitempty"`
	HolePunching *bool    `toml:"hole_punching,omitempty"`
	Transport    string   `toml:"transport,omitempty"`
	Proxy        string   `toml:"proxy,omitempty"`
	Data         string   `toml:"data,omitempty"`
	Metrics      string   `toml:"metrics,omitempty"`

	Program  string   `toml:"program,omitempty"`
	Archives []string `toml:"archives,omitempty"`

	Page      string   `toml:"page,omitempty"`
	PageURL   string   `toml:"page_url,omitempty"`
	PageLogin string   `toml:"page_login,omitempty"`
	Notify    string   `toml:"notify,omitempty"`
	NotifyOn  []string `toml:"notify_on,omitempty"`

	Title                 string `toml:"title,omitempty"`
	Country               string `toml:"country,omitempty"`
	DataProtectionOfficer string `toml:"data_protection_officer,omitempty"`
	TechnicalContact      string `toml:"technical_contact,omitempty"`
}

// Explanation documents one setting for operators: in a home's config.toml, in docs/reference/cli.md and in `doctor`.
type Explanation struct {
	Key     string
	Meaning string
	Default string // in words or as TOML
	Example string // as TOML
	Value   string // as TOML; empty: not set
}

var explanations = []Explanation{
	{Key: "name", Meaning: "this hospital's name in the federation", Default: "the folder's name, when the home is made",
		Example: `"dresden"`},
	{Key: "listen", Meaning: "multiaddresses to listen on; with none, the node only dials out", Default: "none",
		Example: `["/ip4/0.0.0.0/tcp/443"]`},
	{Key: "addresses", Meaning: "multiaddresses at which the others reach this hospital, as on its card", Default: "none",
		Example: `["/dns4/node.dresden.example/tcp/443"]`},
	{Key: "relay", Meaning: "relay connections between members that accept no inbound connections", Default: "no", Example: "true"},
	{Key: "hole_punching", Meaning: "without an address, try to replace relayed connections by direct ones",
		Default: "yes, unless proxy is set", Example: "false"},
	{Key: "transport", Meaning: "\"tcp\" turns QUIC off, and with it hole punching, where a firewall throttles UDP",
		Default: "QUIC and TCP", Example: `"tcp"`},
	{Key: "proxy", Meaning: "web proxy through which this hospital dials the others, with USER:PASSWORD@ if it needs that; \"off\": none",
		Default: "HTTPS_PROXY, beside direct connections", Example: `"http://proxy.dresden.example:3128"`},
	{Key: "data", Meaning: "this hospital's table, for `data add` and for studies that are started by hand; a relative path begins " +
		"at the home", Default: "file in table.toml", Example: `"/srv/export.csv"`},
	{Key: "metrics", Meaning: "HOST:PORT of the unauthenticated endpoints for metrics and health", Default: "nowhere",
		Example: `"127.0.0.1:7412"`},
	{Key: "program", Meaning: "how to run the training programs of studies: the socket of the sandbox. A command in its place " +
		"lets them read the node's keys", Default: "this hospital runs none", Example: `"unix:/run/consilium/program.sock"`},
	{Key: "archives", Meaning: "folders that are bound read-only into the sandbox, where every program can read them; a study's folder " +
		"below one is not copied", Default: "none", Example: `["/srv/archive"]`},
	{Key: "page", Meaning: "HOST:PORT of the web page for approving studies, or \"off\"",
		Default: "127.0.0.1:7411, or a free port when that is taken", Example: `"off"`},
	{Key: "page_url", Meaning: "public URL of the page, behind the hospital's reverse proxy", Default: "this machine only",
		Example: `"https://consilium.dresden.example"`},
	{Key: "page_login", Meaning: "HTTP header in which that proxy names the signed-in person; nothing else may reach the page",
		Default: "people choose passphrases", Example: `"X-Remote-User"`},
	{Key: "notify", Meaning: "command to run for the events of notify_on; the message is its standard input, and CONSILIUM_EVENT names " +
		"the events", Default: "none", Example: `"curl -s -d @- https://chat.dresden.example/consilium"`},
	{Key: "notify_on", Meaning: "when to run notify: a study awaits a decision, has stalled for five minutes, has resumed or has ended, " +
		"or a code waits for confirmation", Default: `["decision"]`, Example: `["decision", "stalled", "resumed", "ended", "code"]`},
	{Key: "title", Meaning: "full name of this hospital, shown to all members", Default: "its name",
		Example: `"University Hospital Dresden"`},
	{Key: "country", Meaning: "country of this hospital, shown to all members", Default: "none", Example: `"Germany"`},
	{Key: "data_protection_officer", Meaning: "person named in entries for the register of processing", Default: "nobody",
		Example: `"Data Protection Office"`},
	{Key: "technical_contact", Meaning: "whom the other hospitals call when this one is not connected", Default: "nobody",
		Example: `"IT on duty, +49 351 555 0100"`},
}

// Explain returns the meaning and the value of each setting, in the order of config.toml. It hides the password of the proxy.
func (s Settings) Explain() ([]Explanation, error) {
	if u, err := parseProxy(s.Proxy); err == nil && u.User != nil {
		s.Proxy = u.Redacted()
	}
	return s.explain()
}

func (s Settings) explain() ([]Explanation, error) {
	var text bytes.Buffer
	if err := toml.NewEncoder(&text).Encode(s); err != nil {
		return nil, err
	}

	all := slices.Clone(explanations)
	for line := range strings.Lines(text.String()) { // one for each setting that is not empty
		key, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
		i := slices.IndexFunc(all, func(e Explanation) bool { return e.Key == key })
		if i < 0 {
			return nil, fmt.Errorf("setting %q has no explanation", key)
		}
		all[i].Value = value
	}
	return all, nil
}

// ErrNoHome reports that a folder has no SettingsFile, and so is not a hospital's home.
var ErrNoHome = errors.New("is missing")

// diagnoseMissingHome diagnoses a folder without settings, and suggests the next step.
func diagnoseMissingHome(home string) string {
	const help = "A new hospital's home is made by `hospital-node join`, `found` or `init`"
	entries, err := os.ReadDir(home)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "lost+found" })
	hasKey := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == identity.KeyFile })
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Sprintf("there is no folder %s. Check --home, and that its disk is mounted. %s", home, help)
	case err != nil:
		return err.Error()
	case hasKey:
		return "restore it from your backup"
	case len(entries) == 0:
		return fmt.Sprintf("%s is empty. If a disk belongs there, mount it (`findmnt %[1]s` shows what is mounted). %s", home, help)
	}
	return fmt.Sprintf("%s is not a hospital's folder. Check --home. %s", home, help)
}

// ReadSettings reads and validates the settings of a home. It resolves a relative Data path against the home.
func ReadSettings(home string) (s Settings, err error) {
	file := filepath.Join(home, SettingsFile)
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return s, fmt.Errorf("%s %w: %s", file, ErrNoHome, diagnoseMissingHome(home))
	}
	if errors.Is(err, syscall.ENOTDIR) {
		return s, fmt.Errorf("%s is a file, not a hospital's folder. Check --home", home)
	}
	if err != nil {
		return s, err
	}

	if err := strict.TOML(data, &s); err != nil {
		return s, fmt.Errorf("%s: %w", file, err)
	}
	if _, port, err := net.SplitHostPort(s.Metrics); s.Metrics != "" && (err != nil || !isPort(port)) {
		return s, fmt.Errorf("%s: line %d: metrics = %q is not an address with a port: write one such as 127.0.0.1:7412", file,
			strict.Line(string(data), "metrics"), s.Metrics)
	}
	if err := s.CheckProxy(); err != nil {
		return s, fmt.Errorf("%s: line %d: %w", file, strict.Line(string(data), "proxy"), err)
	}
	if err := s.checkTransport(); err != nil {
		return s, fmt.Errorf("%s: line %d: %w", file, strict.Line(string(data), "transport"), err)
	}
	if err := s.checkNotifyOn(); err != nil {
		return s, fmt.Errorf("%s: line %d: %w", file, strict.Line(string(data), "notify_on"), err)
	}
	if i := slices.IndexFunc(s.Archives, func(folder string) bool { return !filepath.IsAbs(folder) }); i >= 0 {
		return s, fmt.Errorf("%s: line %d: the archive %q is not a full path: name it from the top, as in /srv/archive", file,
			strict.Line(string(data), "archives"), s.Archives[i])
	}

	if s.Data != "" && !filepath.IsAbs(s.Data) {
		s.Data = filepath.Join(home, s.Data)
	}
	return s, nil
}

// CheckProxy validates the proxy setting. The error does not show its password.
func (s Settings) CheckProxy() error {
	_, err := newWebProxy(s.Proxy)
	return err
}

func (s Settings) isTCPOnly() bool { return s.Transport == transportTCP.String() }

// checkTransport validates the transport setting, which must leave a hospital that listens an address to listen on.
func (s Settings) checkTransport() error {
	listensOnTCP := slices.ContainsFunc(s.Listen, func(address string) bool { return strings.Contains(address, "/tcp/") })
	switch {
	case s.Transport != "" && !s.isTCPOnly():
		return fmt.Errorf(`transport = %q is unknown: write "tcp", or delete the line for QUIC and TCP`, s.Transport)
	case s.isTCPOnly() && len(s.Listen) > 0 && !listensOnTCP:
		return errors.New(`transport = "tcp", and listen has no address for TCP: add one such as /ip4/0.0.0.0/tcp/443`)
	}
	return nil
}

func (s Settings) checkNotifyOn() error {
	if s.NotifyOn != nil && len(s.NotifyOn) == 0 {
		return errors.New("notify_on names no event: name one, or delete the lines notify and notify_on to get no notifications")
	}
	for _, event := range s.NotifyOn {
		if !slices.Contains(health.Events, event) {
			return fmt.Errorf("notify_on has the unknown event %q: choose among %s", event, strings.Join(health.Events, ", "))
		}
	}
	return nil
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil
}

var listenable = regexp.MustCompile(`^(/ip6zone/[^/]+)?/ip[46]/[^/]+/(tcp/\d+|udp/\d+/quic-v1)/?$`)

// CheckListen validates listen addresses: each must be TCP or QUIC at an IP address and a port.
func CheckListen(addresses []string) error {
	for _, address := range addresses {
		if err := roster.CheckAddress(address); err != nil {
			return fmt.Errorf("listen: %w", err)
		}
		if !listenable.MatchString(address) {
			return fmt.Errorf("listen: address %q: a node listens with TCP or QUIC, at an IP address and a port; write one such as "+
				"/ip4/0.0.0.0/tcp/443 or /ip4/0.0.0.0/udp/443/quic-v1", address)
		}
	}
	return nil
}

// BothKinds adds the QUIC address with the same port for each TCP address, and vice versa. Either transport may fail alone: some
// VPNs drop the large packets of the TCP handshake, and some firewalls pass only TCP.
func BothKinds(addresses []string) []string {
	all := slices.Clone(addresses)
	for _, address := range addresses {
		other := ""
		if at, port, ok := strings.Cut(address, "/tcp/"); ok && !strings.Contains(port, "/") {
			other = at + "/udp/" + port + "/quic-v1"
		} else if rest, ok := strings.CutSuffix(address, "/quic-v1"); ok {
			other = strings.Replace(rest, "/udp/", "/tcp/", 1)
		}
		if other != "" && !slices.Contains(all, other) {
			all = append(all, other)
		}
	}
	return all
}

package page

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"consilium/internal/base/clock"
	"consilium/node"
	"consilium/node/health"
)

const (
	defaultAddress = "127.0.0.1:7411"
	bindInterval   = 5 * time.Second

	warningSubject = "page"
)

// hostName matches a name that a resolver could know. Its last label has a letter, so that a mistyped IPv4 address is none.
var hostName = regexp.MustCompile(`^([\w-]+\.)*[\w-]*[A-Za-z][\w-]*\.?$`)

// checkListen refuses an address that no machine could ever bind. It resolves no name, since the network may not be up yet.
func checkListen(address string) error {
	if address == "" {
		return nil
	}

	host, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if _, notIP := netip.ParseAddr(host); err == nil && host != "" && notIP != nil && !hostName.MatchString(host) {
		err = fmt.Errorf("%s is neither an IP address nor a host name", host)
	}
	if err != nil {
		return fmt.Errorf("page = %q: %w; write a host and a port, such as %s", address, err, defaultAddress)
	}
	return nil
}

// hostOf checks the URL at which people reach the page, and returns its host. Both may be empty.
func hostOf(pageURL string) (string, error) {
	if pageURL == "" {
		return "", nil
	}

	u, err := url.Parse(pageURL)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
		return "", fmt.Errorf("page_url = %q is not an http or https URL: write one such as https://consilium.hospital.example", pageURL)
	}
	if strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
		// Applications under one host name share an origin, so each of them could decide in a signed-in person's name.
		return "", fmt.Errorf("page_url = %q: the page cannot be served under a path; give it a host name of its own, such as "+
			"https://consilium.hospital.example", pageURL)
	}
	return u.Host, nil
}

// bind tries to listen on the page's address, and reports whether it does. A failure becomes a warning of the hospital.
func (p *Server) bind() bool {
	l, err := listen(p.settings.Listen)
	if err != nil {
		health.SetWarning(p.hospital.Home, warningSubject, describeUnbound(p.settings.Listen, err))
		return false
	}

	health.SetWarning(p.hospital.Home, warningSubject, "")
	p.listener = l
	p.port.Store(int32(l.Addr().(*net.TCPAddr).Port))
	return true
}

func listen(address string) (net.Listener, error) {
	if address != "" {
		return net.Listen("tcp", address)
	}
	l, err := net.Listen("tcp", defaultAddress)
	if err != nil { // another home on this machine may have the port
		return net.Listen("tcp", "127.0.0.1:0")
	}
	return l, nil
}

// describeUnbound returns the same text for every failure of one kind, since each new text is logged.
func describeUnbound(address string, err error) string {
	why := (&node.ListenError{Address: address, Cause: err}).Error()
	if errors.Is(err, syscall.EADDRNOTAVAIL) || errors.As(err, new(*net.DNSError)) { // ListenError would advise on the setting listen
		why = "this machine does not have the address " + address + " now. Its network may not be up yet"
	}
	return "there is no page (page in " + node.SettingsFile + "), and the node keeps trying: " + why
}

// awaitAddress repeats bind until it succeeds. It returns false if ctx ends first.
func (p *Server) awaitAddress(ctx context.Context) bool {
	for p.listener == nil {
		if !clock.Sleep(ctx, bindInterval) {
			health.SetWarning(p.hospital.Home, warningSubject, "")
			return false
		}

		if p.bind() {
			p.hospital.Logger.Info("the page is served now", "url", p.URL())
		}
	}
	return true
}

// hosts returns the accepted Host headers. Refusing others defeats DNS rebinding.
//
// The first is the one that URL gives out. It differs for each home on a machine, because browsers do not separate cookies by port.
func (p *Server) hosts() []string {
	port := ":" + strconv.Itoa(int(p.port.Load()))
	hosts := []string{p.hospital.Name(p.hospital.Self) + ".localhost" + port, "localhost" + port, "127.0.0.1" + port, "[::1]" + port}
	if p.proxied != "" {
		hosts = append(hosts, p.proxied)
	}
	return hosts
}

package node

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
)

// maxProxyHeader bounds the proxy's answer to CONNECT, in bytes.
const maxProxyHeader = 64 << 10

// webProxy is an HTTP proxy through which a node dials with CONNECT. The tunnel carries the usual TLS session between two members'
// keys, so the proxy sees only who talks to whom, when and how much.
type webProxy struct {
	url       *url.URL
	origin    string // where it was configured, for messages
	exclusive bool   // set in config.toml: addresses to which it applies are never dialled directly
	choose    func(*url.URL) (*url.URL, error)
}

// newWebProxy returns the proxy that a home's setting names, or else HTTPS_PROXY. It returns nil if there is none. A variable that
// names no HTTP proxy is ignored, since it may be meant for other programs; see ignoredProxy.
func newWebProxy(setting string) (*webProxy, error) {
	environment := httpproxy.FromEnvironment()
	text := cmp.Or(setting, environment.HTTPSProxy)
	if text == "" || text == "off" {
		return nil, nil
	}

	u, err := parseProxy(text)
	if err != nil && setting == "" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	config := httpproxy.Config{HTTPSProxy: u.String(), NoProxy: environment.NoProxy}
	p := &webProxy{url: u, origin: "HTTPS_PROXY", choose: config.ProxyFunc()}
	if setting != "" {
		p.origin = SettingsFile
		p.exclusive = true
	}
	return p, nil
}

// parseProxy reads [SCHEME://][USER:PASSWORD@]HOST[:PORT]. Its error does not quote the text, which may contain a password.
func parseProxy(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}

	u, err := url.Parse(escapeLogin(text))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() != "" && !isPort(u.Port()) ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New(`proxy: expected "http://proxy.example:3128", "http://USER:PASSWORD@proxy.example:3128" with special ` +
			`characters percent-encoded, or "off"`)
	}
	return u, nil
}

// escapeLogin percent-encodes what curl accepts in a user or password and package url does not, such as the backslash of a Windows
// account, DOMAIN\user. Escapes that are there stay.
func escapeLogin(text string) string {
	scheme, rest, _ := strings.Cut(text, "://")
	at := strings.LastIndex(rest, "@")
	if at < 0 || strings.ContainsAny(rest[:at], "/?#") {
		return text
	}

	unescape := func(part string) string {
		if plain, err := url.PathUnescape(part); err == nil {
			return plain
		}
		return part
	}
	user, password, hasPassword := strings.Cut(rest[:at], ":")
	login := url.User(unescape(user))
	if hasPassword {
		login = url.UserPassword(unescape(user), unescape(password))
	}
	return scheme + "://" + login.String() + rest[at:]
}

// ignoredProxy returns a sentence to append to the reason for a failed dial if HTTPS_PROXY cannot be used, and otherwise "".
func ignoredProxy() string {
	text := httpproxy.FromEnvironment().HTTPSProxy
	if _, err := parseProxy(text); text == "" || err == nil {
		return ""
	}
	return ". HTTPS_PROXY was ignored: it is not of the form http://USER:PASSWORD@proxy.example:3128, with / ? # percent-encoded"
}

// address returns the proxy's HOST:PORT. Messages name the proxy by it, and so never show its password.
func (p *webProxy) address() string {
	port := map[string]string{"http": "80", "https": "443"}[p.url.Scheme]
	return net.JoinHostPort(p.url.Hostname(), cmp.Or(p.url.Port(), port))
}

// describe names the proxy and its origin. It returns "" for nil.
func (p *webProxy) describe() string {
	if p == nil {
		return ""
	}
	return fmt.Sprintf("%s (%s)", p.address(), p.origin)
}

// applies reports whether HOST:PORT is dialled through the proxy: it is neither a loopback address nor listed in NO_PROXY.
func (p *webProxy) applies(target string) bool {
	u, err := p.choose(&url.URL{Scheme: "https", Host: target})
	return err == nil && u != nil
}

// proxyError reports why the proxy opened no tunnel.
type proxyError struct{ text string }

func (e *proxyError) Error() string { return e.text }

// connect opens a tunnel to HOST:PORT. The proxy resolves the name. An error is a *proxyError.
func (p *webProxy) connect(ctx context.Context, target string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", p.address())
	if err != nil {
		return nil, &proxyError{fmt.Sprintf("the proxy %s cannot be reached: %v", p.describe(), err)}
	}

	// When ctx ends, a deadline in the past interrupts the request. stop returns false if that has happened.
	raw := conn
	stop := context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Unix(1, 0)) })
	if p.url.Scheme == "https" {
		conn = tls.Client(conn, &tls.Config{ServerName: p.url.Hostname()})
	}
	status, err := p.request(conn, target)
	if !stop() {
		err = errors.New("no answer in time")
	}
	if err == nil && status/100 == 2 {
		return conn, nil
	}
	_ = raw.Close()

	if err != nil {
		return nil, &proxyError{fmt.Sprintf("the proxy %s opens no tunnel to %s: %v", p.describe(), target, err)}
	}
	return nil, &proxyError{fmt.Sprintf("the proxy %s answers %d %s to CONNECT %s; %s", p.describe(), status, http.StatusText(status),
		target, adviceFor(status))}
}

// request sends CONNECT and returns the status code of the answer. It reads no byte beyond the header: libp2p's listener speaks at
// once, and its first bytes may arrive together with the answer.
func (p *webProxy) request(conn net.Conn, target string) (int, error) {
	r := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: target}, Host: target, Header: http.Header{}}
	r.Header.Set("User-Agent", UserAgent())
	if user := p.url.User; user != nil {
		password, _ := user.Password()
		r.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := r.Write(conn); err != nil {
		return 0, err
	}

	answer, err := http.ReadResponse(bufio.NewReader(byteByByte{io.LimitReader(conn, maxProxyHeader)}), r)
	if err != nil {
		return 0, errors.New("it gives no HTTP answer") // err would quote the proxy, which may echo the request
	}
	return answer.StatusCode, nil
}

// byteByByte keeps a bufio.Reader from reading ahead.
type byteByByte struct{ io.Reader }

func (r byteByByte) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(1, len(p))]) }

// adviceFor suggests a remedy for the status with which a proxy has refused CONNECT.
func adviceFor(status int) string {
	switch {
	case status == http.StatusProxyAuthRequired:
		return "it needs a user and a password (Basic authentication), or refuses those given"
	case status >= http.StatusInternalServerError:
		return "it cannot reach that node, which may be off"
	}
	return "ask its administrator to allow that host and port"
}

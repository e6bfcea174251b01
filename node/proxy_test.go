package node_test

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

const (
	proxyLogin = `CLINIC\bern:hunter2 100%` // as curl accepts it
	// Only the proxy of the test knows this name.
	hiddenHost = "h2.invalid"
)

// connectProxy allows CONNECT to hiddenHost, which it finds on this machine.
type connectProxy struct {
	net.Listener
	mu      sync.Mutex
	targets []string
	conns   []net.Conn
}

func newConnectProxy(t *testing.T) *connectProxy {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := &connectProxy{Listener: l}

	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			all.Go(func() { p.serve(c) })
		}
	})
	t.Cleanup(func() { _ = l.Close(); p.cut(); all.Wait() })
	return p
}

func (p *connectProxy) serve(near net.Conn) {
	defer near.Close()
	r, err := http.ReadRequest(bufio.NewReader(near))
	if err != nil {
		return
	}
	p.mu.Lock()
	p.targets = append(p.targets, r.Host)
	p.conns = append(p.conns, near)
	p.mu.Unlock()

	host, port, _ := net.SplitHostPort(r.Host)
	if r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte(proxyLogin)) {
		fmt.Fprint(near, "HTTP/1.1 407 Who are you\r\n\r\n")
		return
	}
	if host != hiddenHost {
		fmt.Fprint(near, "HTTP/1.1 403 No\r\n\r\n")
		return
	}
	far, err := net.Dial("tcp", "127.0.0.1:"+port)
	if err != nil {
		return
	}

	// The listener's first byte travels in one packet with the answer.
	first := make([]byte, 1)
	_, _ = io.ReadFull(far, first)
	fmt.Fprintf(near, "HTTP/1.1 200 OK\r\n\r\n%s", first)
	go func() { _, _ = io.Copy(far, near); _ = far.Close() }()
	_, _ = io.Copy(near, far)
}

// cut ends all tunnels.
func (p *connectProxy) cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		_ = c.Close()
	}
}

func (p *connectProxy) requests() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.targets)
}

// dialVia opens h1 with a proxy setting and h2, and lets only h1 dial: h2 at a host of a kind, such as /dns4/h2.invalid.
func dialVia(t *testing.T, setting, host string) (h1 *node.Hospital) {
	f := nodetest.Honest(t, 3)
	require.NoError(t, node.Settings{Name: "h1", Proxy: setting}.Write(f.Homes[0]))

	silent := f.Options(1)
	silent.Dial = func(protocol.Party) []string { return nil }
	h2 := listen(t, f, 1, silent)
	t.Cleanup(func() { _ = h2.Close() })

	o := f.Options(0)
	o.Listen = []string{}
	o.Dial = func(p protocol.Party) []string {
		if p != 2 {
			return nil
		}
		return []string{strings.Replace(h2.Addresses()[0], "/ip4/127.0.0.1", host, 1)}
	}
	h1 = listen(t, f, 0, o)
	t.Cleanup(func() { _ = h1.Close() })
	return h1
}

func TestDialThroughAProxy(t *testing.T) {
	long.SkipIfShort(t)

	for _, origin := range []string{"config.toml", "HTTPS_PROXY"} {
		t.Run(origin, func(t *testing.T) {
			proxy := newConnectProxy(t)
			setting := "http://" + proxyLogin + "@" + proxy.Addr().String()
			t.Setenv("NO_PROXY", "other.example")
			if origin == "HTTPS_PROXY" {
				t.Setenv(origin, setting)
				setting = ""
			}

			h := dialVia(t, setting, "/dns4/"+hiddenHost)
			await.Until(t, "h2 is connected through the proxy", func() bool { return h.Status().Links["h2"].Proxy })
			if got, want := h.Status().Proxy, fmt.Sprintf("%s (%s)", proxy.Addr(), origin); got != want {
				t.Errorf("the status names the proxy %q, want %q", got, want)
			}
		})
	}
}

func TestTheProxysAnswerIsNamed(t *testing.T) {
	long.SkipIfShort(t)

	t.Setenv("NO_PROXY", "other.example")
	for login, want := range map[string]string{"bern:hunter3": "answers 407", proxyLogin: "answers 403 Forbidden to CONNECT h3.invalid:"} {
		proxy := newConnectProxy(t)
		h := dialVia(t, "http://"+login+"@"+proxy.Addr().String(), "/dns4/h3.invalid")

		await.Until(t, "the dial has failed", func() bool { return h.Unreachable(2) != "no answer yet" })
		if why := h.Unreachable(2); !strings.Contains(why, want) || !strings.Contains(why, proxy.Addr().String()) ||
			strings.Contains(why, "hunter") {
			t.Errorf("%s: %s", login, why)
		}
	}
}

func TestProxyExemptions(t *testing.T) {
	long.SkipIfShort(t)

	proxy := newConnectProxy(t)
	setting := "http://" + proxyLogin + "@" + proxy.Addr().String()

	h := dialVia(t, setting, "/ip4/127.0.0.1")
	await.Until(t, "loopback is dialled directly", func() bool { return h.IsConnected(2) })

	t.Setenv("NO_PROXY", ".invalid")
	listed := dialVia(t, setting, "/dns4/"+hiddenHost)
	await.Until(t, "the direct dial has failed", func() bool { return listed.Unreachable(2) != "no answer yet" })

	t.Setenv("HTTPS_PROXY", setting)
	if off := dialVia(t, "off", "/ip4/127.0.0.1"); off.Status().Proxy != "" || proxy.requests() > 0 {
		t.Errorf("proxy %q, %d requests", off.Status().Proxy, proxy.requests())
	}
}

func TestThePasswordOfAProxyIsNotShown(t *testing.T) {
	home := t.TempDir()
	for _, wrong := range []string{"socks5://a:hunter2@proxy:1080", "http://a:hunter2/x@proxy:3128", "http://a:hunter2@proxy:99999"} {
		require.NoError(t, os.WriteFile(filepath.Join(home, node.SettingsFile), fmt.Appendf(nil, "proxy = %q\n", wrong), 0o600))
		if _, err := node.ReadSettings(home); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", wrong, err)
		}
	}

	written := node.Settings{Proxy: "a:hunter2@proxy:3128"}
	require.NoError(t, written.Write(home))
	read, err := node.ReadSettings(home)
	require.NoError(t, err)
	explained, err := read.Explain()
	require.NoError(t, err)
	if read.Proxy != written.Proxy || strings.Contains(fmt.Sprint(explained), "hunter2") {
		t.Errorf("read %q, explained as %v", read.Proxy, explained)
	}
}

func TestAnUnusableVariableIsNamed(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "socks5://a:hunter2@127.0.0.1:1")
	f := nodetest.Honest(t, 3)
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, errors.Join(err, closed.Close()))

	o := f.Options(0)
	o.Dial = func(protocol.Party) []string {
		return []string{fmt.Sprint("/ip4/127.0.0.1/tcp/", closed.Addr().(*net.TCPAddr).Port)}
	}
	h := listen(t, f, 0, o)
	defer h.Close()

	await.Until(t, "the dial has failed", func() bool { return h.Unreachable(2) != "no answer yet" })
	if why := h.Unreachable(2); !strings.Contains(why, "HTTPS_PROXY was ignored") || strings.Contains(why, "hunter") {
		t.Error(why)
	}
}

package browser

import (
	"fmt"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

const (
	addressVar = "CONSILIUM_OPEN" // a link for TestVisitor
	name       = "consilium.dresden.example"
	proxyAt    = "10.213.7.1"
	visitorAt  = "10.213.7.2"
)

// TestFromAnotherMachine: the node listens on its own machine only; somebody in the house opens its page by
// name, through the house's proxy, with TLS. Her machine is a network namespace.
func TestFromAnotherMachine(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("another machine is made by root")
	}
	command := func(line string) error {
		words := strings.Fields(line)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", line, err, out)
		}
		return nil
	}
	_ = command("ip netns del visitor") // of a test that was killed
	if err := command("ip netns add visitor"); err != nil {
		t.Skipf("this machine allows no other: %v", err)
	}

	// Chromium aborts its requests when an address comes or goes. So the link gets no IPv6 address, which would appear a second later,
	// and is deleted by name, since the kernel dismantles a namespace in the background.
	t.Cleanup(func() {
		_ = command("ip link del house")
		_ = command("ip netns del visitor")
	})
	for _, line := range []string{
		"ip link add house type veth peer name desk netns visitor",
		"ip link set house addrgenmode none", "ip -n visitor link set desk addrgenmode none",
		"ip addr add " + proxyAt + "/24 dev house", "ip link set house up",
		"ip -n visitor addr add " + visitorAt + "/24 dev desk", "ip -n visitor link set desk up", "ip -n visitor link set lo up",
	} {
		if err := command(line); err != nil && !strings.Contains(line, "addrgenmode") { // which fails in a kernel without IPv6
			t.Fatal(err)
		}
	}
	f := up(t)
	own := f.page("west")
	proxy := httptest.NewUnstartedServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(own)
		r.Out.Host = r.In.Host
	}})
	l, err := net.Listen("tcp", proxyAt+":443")
	if err != nil {
		t.Fatal(err)
	}
	proxy.Listener = l
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	link := f.must("page", "--for", "Anna Weber", "--home", f.home("west"))
	if !strings.HasPrefix(link, "https://"+name+"/enter/") {
		t.Fatalf("the link is %s", link)
	}
	visitor := exec.Command("ip", "netns", "exec", "visitor", os.Args[0], "-test.run=TestVisitor$", "-test.v")
	visitor.Env = append(os.Environ(), addressVar+"="+link)
	if out, err := visitor.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: TestVisitor") {
		t.Fatalf("%v\n%s", err, out)
	}
	if text := f.must("study", "show", "pilot", "--home", f.home("west")); !strings.Contains(text, "West have approved") {
		t.Fatalf("west has not approved:\n%s", text)
	}
}

// TestVisitor is what she does. TestFromAnotherMachine runs it there.
func TestVisitor(t *testing.T) {
	link := os.Getenv(addressVar)
	if link == "" {
		t.Skip("for TestFromAnotherMachine")
	}
	anna := open(t, chromedp.Flag("host-resolver-rules", "MAP "+name+" "+proxyAt), chromedp.Flag("ignore-certificate-errors", true))
	do(t, anna, "the link", chromedp.Navigate(link), signIn())
	do(t, anna, "approves", approve(), says("East has not decided yet."))
}

// page gives a hospital's page the name of the house's proxy, and is where it listens.
func (f *federation) page(hospital string) *url.URL {
	f.t.Helper()
	file := f.home(hospital) + "/config.toml"
	settings, err := os.ReadFile(file)
	if err != nil {
		f.t.Fatal(err)
	}
	_, listen, _ := strings.Cut(string(settings), "page = \"")
	listen, _, _ = strings.Cut(listen, "\"")
	if err := os.WriteFile(file, append(settings, "page_url = \"https://"+name+"\"\n"...), 0o600); err != nil {
		f.t.Fatal(err)
	}
	f.must("testnet", "stop", hospital, "--dir", f.dir)
	f.must("testnet", "start", hospital, "--dir", f.dir)
	return &url.URL{Scheme: "http", Host: listen}
}

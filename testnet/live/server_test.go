package live

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/testnet/standing"
)

func TestOnlyItsOwnPageWithTheSecretIsServed(t *testing.T) {
	f, _, err := standing.Playground{Dir: t.TempDir()}.Found(t.Context(), "hospital-node")
	require.NoError(t, err)
	address, stop, err := Serve(f, func(string) {})
	require.NoError(t, err)
	defer stop()
	parts := regexp.MustCompile(`^(http://127\.0\.0\.1:\d+)/([a-z2-7]{26})/$`).FindStringSubmatch(address)
	if parts == nil {
		t.Fatalf("the address is %s", address)
	}
	origin := parts[1]
	secret := parts[2]

	for _, c := range []struct {
		method, url, header, value string
		status                     int
		says                       string
	}{
		{"GET", address, "", "", 200, "No hospital is running."},
		{"GET", origin + "/" + secret, "", "", 200, "No hospital is running."},
		{"GET", address + "page.js", "", "", 200, "patch"},
		{"GET", address + "page.html.tmpl", "", "", 404, ""},
		{"GET", origin + "/", "", "", 404, "the whole address"},
		{"GET", origin + "/" + secret[1:] + "/", "", "", 404, ""},
		{"POST", origin + "/pace/step", "", "", 404, ""},
		{"GET", address, "Host", "rebound.example", 421, ""},
		{"POST", address + "pace/step", "Origin", "http://elsewhere.example", 403, ""},
		{"POST", address + "pace/step", "Sec-Fetch-Site", "same-site", 403, ""},
		{"GET", address + "pace/step", "", "", 405, ""},
		{"POST", address + "pace/slow", "Origin", origin, 204, ""},
		{"POST", address + "pace/warp", "", "", 409, "unknown pace"},
		{"POST", address + "hospitals/nobody/strike/kill", "", "", 409, "unknown hospital"},
		{"POST", address + "hospitals/west/strike/melt?before=open", "", "", 409, "unknown fault"},
		{"POST", address + "hospitals/west/strike/kill?before=agree", "", "", 409, "cannot be aimed"},
		{"POST", address + "hospitals/west/strike/kill?before=open", "", "", 409, "west is not running"},
		{"GET", address + "hospitals/west", "", "", 503, "Heal it first"},
	} {
		request, err := http.NewRequestWithContext(t.Context(), c.method, c.url, nil)
		require.NoError(t, err)
		if c.header == "Host" {
			request.Host = c.value
		} else if c.header != "" {
			request.Header.Set(c.header, c.value)
		}
		response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
		require.NoError(t, err)
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		response.Body.Close()

		if response.StatusCode != c.status || !strings.Contains(string(body), c.says) || strings.Contains(string(body), secret) {
			t.Errorf("%s %s %s: %d %s", c.method, c.url, c.value, response.StatusCode, body)
		}
		if !strings.HasPrefix(response.Header.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%s %s may load from elsewhere", c.method, c.url)
		}
	}

	if pace, _, _ := standing.ConsoleOf(f).Pace(); pace != standing.Slow {
		t.Errorf("a refused request has set the pace %s", pace)
	}
}

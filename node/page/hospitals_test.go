package page

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

func TestHospitalsShowSinceWhenRouteAndVersion(t *testing.T) {
	h := newHouse(t, Settings{})
	cookie := h.signIn(h.invite("Anna Weber", true))

	text, err := io.ReadAll(h.ask("/hospitals", nil, func(r *http.Request) { r.AddCookie(cookie) }).Body)
	require.NoError(t, err)
	for _, want := range []string{">since ", "<td>Direct<td>" + node.Version} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
}

func TestAPageUnderAPathIsRefused(t *testing.T) {
	f := nodetest.Honest(t, 3)
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()

	_, err = New(nil, h, Settings{Listen: "127.0.0.1:0", URL: "https://apps.example/consilium"})
	if err == nil || !strings.Contains(err.Error(), "page_url") {
		t.Errorf("got %v", err)
	}
}

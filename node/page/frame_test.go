package page

import (
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
)

func TestEveryTabWarnsOfAFullDiskAndOfEvidence(t *testing.T) {
	long.SkipIfShort(t)

	h := newHouse(t, Settings{})
	cookie := h.signIn(h.invite("Anna Weber", false))
	for _, warns := range []bool{false, true} {
		if warns {
			node.NoRoom(h.home, syscall.EDQUOT)
			require.NoError(t, os.CopyFS(h.home, fstest.MapFS{"evidence/0123456789abcdef-round-3-west.evidence": {}}))
		}
		for _, path := range []string{"/", "/studies", "/studies/" + h.study, "/hospitals", "/record"} {
			text, err := io.ReadAll(h.ask(path, nil, func(r *http.Request) { r.AddCookie(cookie) }).Body)
			require.NoError(t, err)
			for _, warning := range []string{"disk of this program is full", "evidence that messages from West"} {
				if got := strings.Contains(string(text), warning); got != warns {
					t.Errorf("%s says %q: %v, want %v", path, warning, got, warns)
				}
			}
		}
	}
}

func TestAPausedStudyShowsItsCommandAsCode(t *testing.T) {
	var html strings.Builder
	require.NoError(t, views.ExecuteTemplate(&html, "progress", progress{Paused: "End it with `hospital-node study stop pilot`."}))
	if want := "<code>hospital-node study stop pilot</code>"; !strings.Contains(html.String(), want) {
		t.Errorf("got %s, want %s in it", &html, want)
	}
}

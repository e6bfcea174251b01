package datacmd

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

var published = bytes.Repeat([]byte("1,2,3,4\n"), 10_000)

func serve(t *testing.T, handler http.HandlerFunc) (address string) {
	t.Helper()
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return s.URL
}

func publicTable(address string) publicFile {
	return publicFile{Name: "table.csv", URL: address, SHA256: hash(published)}
}

func TestFilesThatAreThere(t *testing.T) {
	requests := 0
	f := publicTable(serve(t, func(w http.ResponseWriter, _ *http.Request) { requests++; w.Write(published) }))
	dir := filepath.Join(t.TempDir(), "new")
	for _, cached := range []bool{false, true} {
		result, err := fetchSet(t.Context(), f, dir)
		if err != nil || result.Cached != cached || result.Bytes != int64(len(published)) || requests != 1 {
			t.Fatalf("%+v, %v, %d requests", result, err, requests)
		}
	}
	place := filepath.Join(dir, "table.csv")
	require.NoError(t, os.WriteFile(place, []byte("my own"), 0o644))
	if _, err := fetchSet(t.Context(), f, dir); !errors.Is(err, fs.ErrExist) || !strings.Contains(err.Error(), place) {
		t.Errorf("%v", err)
	}
	if content, _ := os.ReadFile(place); string(content) != "my own" {
		t.Error("another file was replaced")
	}
}

func TestWhatCannotBeGotIsNotThere(t *testing.T) {
	wrong := bytes.Replace(published, []byte("3"), []byte("8"), 1)
	cases := map[string]struct {
		handler http.HandlerFunc
		want    string
	}{
		"corrupt": {func(w http.ResponseWriter, _ *http.Request) { w.Write(wrong) },
			"SHA-256 " + hash(wrong) + ", expected " + hash(published)},
		"not found": {http.NotFound, "the server answers 404 Not Found"},
		"cut": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "80000")
			w.Write(published[:50_000])
		}, "after 50000 bytes: unexpected EOF"},
		"endless": {func(w http.ResponseWriter, r *http.Request) {
			for r.Context().Err() == nil {
				w.Write(published)
			}
		}, "the file has more than 1048576 bytes"},
		"silent": {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, "context deadline exceeded"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			dir := t.TempDir()
			if name == "silent" {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, 50*time.Millisecond)
				defer cancel()
			}
			if _, err := fetchSet(ctx, publicTable(serve(t, c.handler)), dir); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
			if left, _ := os.ReadDir(dir); len(left) != 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

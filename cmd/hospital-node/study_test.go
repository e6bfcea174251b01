package main

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/socket"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// A person who watches a study sees its end, even if a newer study of the same name has ended meanwhile.
func TestWatchFollowsOneStudy(t *testing.T) {
	long.SkipIfShort(t)

	home := t.TempDir()
	l, err := socket.Listen(home, service.SocketFile)
	require.NoError(t, err)
	asked := 0
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			now := service.Listed{Name: "pilot", Hash: "0123456789abcdef", State: proposal.Running, Now: "Round 1."}
			if asked++; asked > 1 {
				now.State = proposal.Finished
				now.Now = "Finished."
				if !strings.Contains(r.URL.Path, now.Hash) {
					now.Hash = "fedcba9876543210"
					now.State = proposal.Over
					now.Now = "It is over: chur said no."
				}
			}
			_ = json.NewEncoder(w).Encode(now)
		}),
	}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	var out strings.Builder
	if code := execute(t.Context(), []string{"study", "watch", "pilot", "--home", home}, &out, io.Discard); code != exitOK ||
		!strings.Contains(out.String(), "pilot: Finished.") {
		t.Errorf("exit code %d: %s", code, out.String())
	}
}

// The files of a study go into a new folder, and never over others.
func TestShowWritesFiles(t *testing.T) {
	home := t.TempDir()
	l, err := socket.Listen(home, service.SocketFile)
	require.NoError(t, err)
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/files") {
				_ = json.NewEncoder(w).Encode(map[string][]byte{"program.toml": []byte("run")})
				return
			}
			_ = json.NewEncoder(w).Encode(service.Shown{Name: "pilot", Hash: "0123"})
		}),
	}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	to := filepath.Join(t.TempDir(), "pilot")
	for _, first := range []bool{true, false} {
		if code := execute(t.Context(), []string{"study", "show", "pilot", "--home", home, "--files", to}, io.Discard,
			io.Discard); (code == exitOK) != first {
			t.Errorf("the first time: %v, exit code %d", first, code)
		}
	}
	if text, err := os.ReadFile(filepath.Join(to, "program.toml")); string(text) != "run" {
		t.Error(string(text), err)
	}
}

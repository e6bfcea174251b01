package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// A person who may ask cannot decide, read small counts or files, or choose a home.
func TestClientRefuses(t *testing.T) {
	home := filepath.Join(t.TempDir(), "bern")
	secret := filepath.Join(t.TempDir(), "secret.csv")
	require.NoError(t, os.WriteFile(secret, []byte("age\n47\n"), 0o600))
	for _, typed := range []string{
		"", "study", "study show pilot", "study approve pilot", "study reject pilot", "study stop pilot", "run", "data check", "version",
		"client --home x --as y", "record show", "help", "study results pilot --exact", "study results pilot --exact=true",
		"study list --home " + t.TempDir(), "study list --home=" + t.TempDir(), "study propose " + secret, "study propose - " + secret,
		"study propose - --as Somebody", "study propose - --draft=false", "study propose - --reveals chur", "predict " + secret,
		"predict - --model " + secret, "predict - --out " + secret, "predict - --home x", "study results pilot; id", "study list | sh",
		"study list 'pilot", "study list --verbose", "/usr/bin/hospital-node run", "hospital-node hospital-node study list",
	} {
		t.Setenv(sshCommand, typed)
		var out, errs strings.Builder
		code := execute(t.Context(), []string{"client", "--home", home, "--as", "Anna Weber"}, &out, &errs)
		if code != exitRefused && code != exitInput || out.Len() > 0 ||
			!strings.Contains(errs.String(), "Anna Weber may ask questions here") {
			t.Errorf("%q: exit code %d, %s%s", typed, code, out.String(), errs.String())
		}
	}
}

// An allowed command reaches the node of that home, whatever the person's environment says.
func TestClientAsks(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = \"bern\"\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(home, "roster.toml"), nil, 0o600))
	for _, typed := range []string{"study list", "hospital-node study list 'pilot' --json", "/usr/bin/hospital-node 'study' 'variables'",
		"study watch pilot --timeout 1s", "study results pilot"} {
		t.Setenv(sshCommand, typed)
		t.Setenv("HOSPITAL_NODE_EXACT", "true")
		var errs strings.Builder
		if code := execute(t.Context(), []string{"client", "--home", home, "--as", "Anna Weber"}, io.Discard, &errs); code != exitRefused ||
			!strings.Contains(errs.String(), "the node is not running on "+home) {
			t.Errorf("%s: exit code %d, %s", typed, code, errs.String())
		}
		if value := os.Getenv("HOSPITAL_NODE_EXACT"); value != "" {
			t.Errorf("%s: HOSPITAL_NODE_EXACT is %q for the command", typed, value)
		}
	}
}

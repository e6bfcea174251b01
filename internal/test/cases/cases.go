package cases

import (
	"embed"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

//go:embed expected transplant
var files embed.FS

// Case is what to ask, and what R answers.
type Case struct {
	Name     string         `json:"-"`
	Data     string         // ward, transplant, heart or diabetes442
	Ask      []string       // asked together
	R        []string       // what computed the answers there
	Expected map[string]any // with R's names
}

// All are the cases of some data, and of all without a name.
func All(t testing.TB, data string) (all []Case) {
	t.Helper()
	names, err := fs.Glob(files, "expected/*.json")
	require.NoError(t, err)
	for _, name := range names {
		if c := Read(t, strings.TrimSuffix(filepath.Base(name), ".json")); data == "" || c.Data == data {
			all = append(all, c)
		}
	}
	return all
}

// Read is one case.
func Read(t testing.TB, name string) Case {
	t.Helper()
	text, err := files.ReadFile("expected/" + name + ".json")
	require.NoError(t, err)
	c := Case{Name: name}
	require.NoError(t, json.Unmarshal(text, &c))
	return c
}

// Ward writes the dictionary of the invented ward and the tables of its four hospitals to a folder.
func Ward(t testing.TB, dir string) (dictionary string, tables []string) {
	t.Helper()
	return Invented(t, "ward", dir)
}

// Invented is the same for any invented data: the ward, or the registry of transplantations.
func Invented(t testing.TB, data, dir string) (dictionary string, tables []string) {
	t.Helper()
	folder, err := fs.Sub(files, data)
	require.NoError(t, err)
	if data == "ward" { // lies among the examples, beyond the reach of go:embed
		folder = os.DirFS(filepath.Join(module.Root(t), "examples", "ward"))
	}

	require.NoError(t, os.CopyFS(dir, folder))
	tables, err = filepath.Glob(filepath.Join(dir, "*.csv"))
	require.NoError(t, err)
	return filepath.Join(dir, "dictionary.toml"), tables
}

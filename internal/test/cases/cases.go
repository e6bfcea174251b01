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

// Case is a set of questions about one data set, with R's answers.
type Case struct {
	Name     string         `json:"-"`
	Data     string         // ward, transplant, heart or diabetes442
	Ask      []string       // asked together
	R        []string       // what computed the answers there
	Expected map[string]any // with R's names
}

// All returns the cases on one data set, or every case if data is empty.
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

// Read returns the case in expected/NAME.json.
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

// Invented is [Ward] for either synthetic data set: "ward" or "transplant".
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

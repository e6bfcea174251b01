package datacmd

import (
	"bytes"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
)

func TestMirrored(t *testing.T) {
	f := publicFile{Name: "a b.csv", URL: "https://example.org/x", Canonical: bytes.ToUpper}
	got, err := f.Mirrored("http://mirror.example:8080/data/", "heart")
	if err != nil || got.URL != "http://mirror.example:8080/data/heart/a%20b.csv" || got.Canonical != nil {
		t.Errorf("%+v, %v", got, err)
	}
	for _, base := range []string{"", "mirror", "ftp://mirror/", "http://", "http://a b/"} {
		if _, err := f.Mirrored(base, "heart"); err == nil {
			t.Errorf("mirror %q is accepted", base)
		}
	}
}

// What is published, made from the canonical form, comes back as that.
func TestCanonicalForms(t *testing.T) {
	for _, name := range publicSetNames() {
		files, _ := publicSet(name)
		for _, f := range files {
			canonical, err := os.ReadFile(filepath.Join(realdata.Of(t, name), f.Name))
			require.NoError(t, err)
			if hash(canonical) != f.SHA256 {
				t.Errorf("%s: the data set here has another SHA-256", f.Name)
			}
			_, rows, _ := bytes.Cut(canonical, []byte("\n"))
			forms := [][]byte{canonical}
			switch name {
			case "pima":
				forms = append(forms, rows, append(bytes.Clone(rows), '\n'), bytes.ReplaceAll(rows, []byte("\n"), []byte("\r\n")))
			case "diabetes442":
				tabs := append([]byte("AGE\tSEX\tBMI\tBP\tS1\tS2\tS3\tS4\tS5\tS6\tY\n"),
					bytes.ReplaceAll(rows, []byte(","), []byte("\t"))...)
				forms = append(forms, tabs, bytes.TrimRight(tabs, "\n"), bytes.ReplaceAll(tabs, []byte("\n"), []byte("\r\n")))
			}
			for i, form := range forms {
				f.URL = serve(t, func(w http.ResponseWriter, _ *http.Request) { w.Write(form) })
				if _, err := fetchSet(t.Context(), f, t.TempDir()); err != nil {
					t.Errorf("%s, form %d: %v", f.Name, i, err)
				}
			}
		}
	}
}

func TestSets(t *testing.T) {
	for _, name := range publicSetNames() {
		files, ok := publicSet(name)
		if !ok || len(files) == 0 {
			t.Errorf("no data set %s", name)
		}
		for _, f := range files {
			u, err := url.Parse(f.URL)
			if err != nil || u.Scheme != "https" || len(f.SHA256) != 64 {
				t.Errorf("%s: %s, %v", name, f.URL, err)
			}
		}
	}
	if _, ok := publicSet("nosuch"); ok {
		t.Error(`there is a data set "nosuch"`)
	}
}

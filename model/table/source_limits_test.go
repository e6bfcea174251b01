package table

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// TestOneResultPerRow spreads a table's own column over the rows of its file.
func TestOneResultPerRow(t *testing.T) {
	for _, c := range []struct{ mapping, text, want string }{
		{"", "crp,y\n1,1\n,\n3,1\n,\n", "[1 NaN 3 NaN]"},
		{"", "crp,y\n,\n2,1\n\n3,1\n\n", "[NaN 2 3]"},
		{"", "crp\n1\n\n3\n\"\"\n", "[1 NaN 3 NaN]"},
		{"", "id,crp\nP1,1\nP2,2\nid,crp\nP3,3\nP4,4\nTotal,10\n", "[1 2 NaN 3 4 NaN]"},
		{"row = 'first'", "patient_id,crp\n7,1\n7,2\n8,3\n", "[1 2 3]"},
		{"row = 'merge'", "patient_id,crp\n7,\n8,3\n7,2\n", "[2 3 2]"},
	} {
		d, m := parse(t, crpOnly, c.mapping)
		m.Lenient = true
		table, _, layout, err := ReadWithLayout([]byte(c.text), m, d)
		require.NoError(t, err)
		spread, err := layout.Spread(table.Columns["crp"])
		require.NoError(t, err)
		extended, err := layout.Extend(NewColumn{Name: "p", Values: table.Columns["crp"]})
		require.NoError(t, err)

		if fmt.Sprint(spread) != c.want || bytes.Count(extended, []byte("\n")) != 1+len(spread) {
			t.Errorf("%q: %v\n%s", c.text, spread, extended)
		}
	}
}

func TestLimitsOfAStream(t *testing.T) {
	long := "a,b\n1," + strings.Repeat("x", MostLine) + "\n2,y\n"
	if _, err := LoadFrom(strings.NewReader(long)); err == nil || !strings.Contains(err.Error(), "line 2 has more than") {
		t.Errorf("a long line that ends: %v", err)
	}

	wide := strings.Repeat("a,", MostColumns) + "a\n"
	if _, err := newSheet([]byte(wide), &Mapping{}); err == nil || !strings.Contains(err.Error(), "10,000 columns") {
		t.Errorf("a short line with many columns: %v", err)
	}
}

func TestGzipWithPadding(t *testing.T) {
	var packed bytes.Buffer
	for _, member := range []string{"crp\n1\n", "2\n"} {
		w := gzip.NewWriter(&packed)
		_, err := w.Write([]byte(member))
		require.NoError(t, err)
		require.NoError(t, w.Close())
	}

	if table, _ := readText(t, crpOnly, "", packed.String()+strings.Repeat("\x00", 512)); table.Rows != 2 {
		t.Errorf("%d rows", table.Rows)
	}
	if _, err := ungzip(append(packed.Bytes(), "\x00rest of a file"...)); err == nil {
		t.Error("bytes other than zeros are ignored")
	}
}

func TestAdviceNamesTheFile(t *testing.T) {
	for _, c := range []struct{ file, begins, want string }{
		{"my export.csv.xz", "\xfd7zXZ\x00", "`unxz 'my export.csv.xz'`"},
		{"cohort.rds", "\xfd7zXZ\x00", `readRDS("cohort.rds")`},
		{"o'brien.parquet", "PAR1", `"-nullvalue", "", "-c", "from 'o''brien.parquet'"]`},
	} {
		if _, err := newSheet([]byte(c.begins), &Mapping{File: c.file}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want an error with %q", c.file, err, c.want)
		}
	}
}

// It is not parallel, since it counts the allocations of the whole process.
func TestAPackedTableIsRefusedBeforeItFillsTheMemory(t *testing.T) {
	long.SkipIfShort(t)

	var member, archive bytes.Buffer
	w := gzip.NewWriter(&member)
	_, err := w.Write(bytes.Repeat([]byte(strings.Repeat("1,", 511)+"1\n"), 1<<10))
	require.NoError(t, errors.Join(err, w.Close()))

	z := zip.NewWriter(&archive)
	_, err = z.CreateRaw(&zip.FileHeader{Name: "export.csv", Method: zip.Deflate, UncompressedSize64: MostBytes + 1})
	require.NoError(t, errors.Join(err, z.Close()))

	for name, packed := range map[string][]byte{"export.csv.gz": bytes.Repeat(member.Bytes(), 2<<10), "export.zip": archive.Bytes()} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _, err := Read(packed, &Mapping{File: name}, &Dictionary{})
		runtime.ReadMemStats(&after)

		if err == nil || !strings.HasPrefix(err.Error(), name) || !strings.Contains(err.Error(), "1 GB, which is the limit: export") {
			t.Errorf("got %v, want %s, the limit and the next step", err, name)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > MostBytes/2 {
			t.Errorf("%s: the refusal has allocated %d bytes", name, allocated)
		}
	}
}

func TestAnInterruptionEndsTheReading(t *testing.T) {
	d, m := parse(t, crpOnly, "")
	m.Options.Loaded = []byte("crp\n" + strings.Repeat("1\n", 10_000))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if _, _, err := Open(ctx, m, d); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the interruption", err)
	}
}

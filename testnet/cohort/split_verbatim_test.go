package cohort

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/trainer/reads"
)

func TestVerbatimPartsHaveTheLinesOfTheirHospitalsPatients(t *testing.T) {
	for _, c := range []struct{ file, head, row string }{
		{"plain.csv", "age,ill\n", "%d,%s\n"},
		{"packed.csv.gz", "age,ill\n", "%d,%s\n"},
		{"quoted.csv", "\ufeff\"age\",\"ill\",\"remark\"\r\n", "%d,\"%s\",\"two\r\nlines\"\r\n"},
		{"latin.csv", "Export of the ward\n\nage;ill;Gr\xf6\xdfe\n", "%d;%s;1,5\n"},
	} {
		t.Chdir(t.TempDir())
		line := func(age int) string { return fmt.Sprintf(c.row, age, []string{"no", "yes"}[age%2]) }
		text := []byte(c.head)
		for row := range 240 {
			text = append(text, line(20+row*7%61)...)
		}
		wantsGzip := strings.HasSuffix(c.file, ".gz")
		if wantsGzip {
			text = reads.Compress(text)
		}
		require.NoError(t, os.WriteFile(c.file, text, 0o600))

		for _, split := range []string{"", "ill:0.5"} {
			about := Asked{Split: split, Seed: 1, Encoding: "windows-1252"}
			hospitals, err := readAndDeal(t.Context(), "", []string{c.file}, 3, about)
			require.NoError(t, err)
			parts, err := splitVerbatim(t, c.file, 3, about)
			if parts == nil {
				t.Fatalf("%s, split %q: no parts (%v)", c.file, split, err)
			}

			for h, rows := range hospitals.Tables {
				want := c.head
				for _, age := range rows.Columns["age"] {
					want += line(int(age))
				}
				if got, isGzip, err := readUncompressed(parts.Files[h]); string(got) != want || isGzip != wantsGzip {
					t.Errorf("%s, split %q: part %d is %q (gzip %v, %v), want %q", c.file, split, h+1, got, isGzip, err, want)
				}
			}
		}
	}
}

func TestLinesThatLackARecordAreNotDivided(t *testing.T) {
	records := [][]byte{[]byte("1\n"), []byte("2\n")}
	if parts := divideLines([]byte("x\n1\n3\n"), records, []float64{0, 1}, 2); parts != nil {
		t.Errorf("got the parts %q, want none", parts)
	}
}

func splitVerbatim(t *testing.T, file string, hospitals int, about Asked) (*VerbatimParts, error) {
	parts, err := SplitFile(t.Context(), t.TempDir(), "", file, hospitals, about)
	if err != nil {
		return nil, err
	}
	return parts.WriteVerbatim(t.TempDir())
}

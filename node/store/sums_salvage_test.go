package store

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// ledger is a home with sums. Each is written as its model and the initials of its hospitals, as in "first abc".
type ledger struct {
	t    *testing.T
	home string
}

func newLedger(t *testing.T, sums ...string) ledger {
	l := ledger{t, t.TempDir()}
	l.add(sums...)
	return l
}

func (l ledger) file() string { return filepath.Join(l.home, SumsFile) }

func (l ledger) add(sums ...string) {
	l.t.Helper()
	for _, text := range sums {
		at, initials, _ := strings.Cut(text, " ")
		sum := Sum{At: at}
		for name := range strings.SplitSeq(initials, "") {
			sum.Members = append(sum.Members, Member{name, name})
		}
		require.NoError(l.t, AppendSum(l.home, sum, at == "first"))
	}
}

// overwrite fills the file with a byte, from one position up to another. A position is a line, from 1, and an offset from its start.
func (l ledger) overwrite(with byte, from, to [2]int) (damaged []byte) {
	data, err := os.ReadFile(l.file())
	require.NoError(l.t, err)
	lines := slices.Collect(bytes.Lines(data))
	offset := func(at [2]int) int { return len(slices.Concat(lines[:at[0]-1]...)) + at[1] }

	copy(data[offset(from):], bytes.Repeat([]byte{with}, offset(to)-offset(from)))
	require.NoError(l.t, os.WriteFile(l.file(), data, 0o600))
	return data
}

func (l ledger) expect(want ...string) {
	l.t.Helper()
	sums, err := ReadSums(l.home)
	require.NoError(l.t, err)

	var got []string
	for _, sum := range sums {
		text := sum.At + " "
		for _, m := range sum.Members {
			text += m.Name
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("got %q, want %q", got, want)
	}
}

func TestZerosAfterTheLastFirstSumAreSkipped(t *testing.T) {
	for name, c := range map[string]struct {
		from, to [2]int
		want     []string
	}{
		"within a line":              {[2]int{2, 10}, [2]int{2, 30}, []string{"first abc", "3 ab", "4 abc", "5 ab"}},
		"over the listing of a set":  {[2]int{2, 10}, [2]int{3, 30}, []string{"first abc", "4 abc"}},
		"up to the start of a line":  {[2]int{2, 10}, [2]int{3, 0}, []string{"first abc", "3 ab", "4 abc", "5 ab"}},
		"from the end of a line":     {[2]int{4, -1}, [2]int{4, 30}, []string{"first abc", "2 abc", "3 ab", "5 ab"}},
		"over all but the last byte": {[2]int{2, 0}, [2]int{6, -1}, []string{"first abc"}},
	} {
		// A first sum would turn zeros that are left before it into damage, and the set ab may have to be listed again.
		for _, next := range [][]string{{"6 ab", "first ac"}, {"first ab"}} {
			t.Run(name, func(t *testing.T) {
				l := newLedger(t, "first abc", "2 abc", "3 ab", "4 abc", "5 ab")
				damaged := l.overwrite(0, c.from, c.to)
				l.expect(c.want...)

				l.add(next[0])
				copies, _ := filepath.Glob(l.file() + ".damaged-*")
				if len(copies) != 1 {
					t.Fatalf("got the copies %q, want one", copies)
				}
				if data, err := os.ReadFile(copies[0]); !bytes.Equal(data, damaged) {
					t.Errorf("the copy differs from the damaged file: %v", err)
				}

				l.add(next[1:]...)
				l.expect(slices.Concat(c.want, next)...)
			})
		}
	}
}

func TestAPowerCutDuringAnyAppendCostsOnlyThatLine(t *testing.T) {
	sums := []string{"first abc", "2 ab", "first ac"}
	for durable := range sums {
		l := newLedger(t, sums[:durable+1]...)
		l.overwrite(0, [2]int{durable + 1, 0}, [2]int{durable + 1, 30})
		l.expect(sums[:durable]...)

		l.add(sums[durable:]...)
		l.expect(sums...)
	}
}

// The zeros lie before the part of the file that an append reads, where later lines still name the set that they have covered.
func TestASumAfterDistantZerosIsKept(t *testing.T) {
	l := newLedger(t, "first abc", "2 ab")
	for i := range 4 {
		l.add(fmt.Sprint(i, strings.Repeat("0", setLookback/4), " ab"))
	}
	l.overwrite(0, [2]int{2, 0}, [2]int{2, 30})

	l.add("7 ab", "first ac")
	if sums, err := ReadSums(l.home); err != nil || len(sums) != 7 || len(sums[5].Members) != 2 {
		t.Errorf("got %d sums and %v, want all but the zeroed one", len(sums), err)
	}
}

func TestOtherDamageToTheSumsIsAnErrorWithARemedy(t *testing.T) {
	for name, c := range map[string]struct {
		with byte
		line int
		want []string // after the remedy
	}{
		"zeros in the first line":  {0, 1, []string{"2 ab", "first ac", "5 ab"}},
		"zeros before a first sum": {0, 2, []string{"first abc", "3 abc", "first ac"}},
		"other bytes after it":     {'"', 5, []string{"first abc", "2 ab", "3 abc", "first ac"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t, "first abc", "2 ab", "3 abc", "first ac", "5 ab")
			l.overwrite(c.with, [2]int{c.line, 10}, [2]int{c.line, 30})
			_, err := ReadSums(l.home)
			if want := fmt.Sprintf("line %d is damaged", c.line); err == nil || !strings.Contains(err.Error(), want) {
				t.Fatalf("got %v, want %q", err, want)
			}

			long.SkipIfShort(t)
			command := strings.Split(err.Error(), "`")[1]
			require.NoError(t, exec.Command("sh", "-c", command).Run())
			l.expect(c.want...)
			require.NoError(t, os.Remove(l.file()+".damaged"))
		})
	}
}

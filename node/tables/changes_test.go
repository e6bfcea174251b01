package tables

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// ward is an export without patient numbers, in which a few values change.
type ward struct {
	random *rand.Rand
	rows   [][]string
	since  []int // week in which each came
}

func (w *ward) admit(week, n int) {
	for range n {
		gap := func(value string) string {
			if w.random.IntN(30) == 0 {
				return ""
			}
			return value
		}
		w.rows = append(w.rows, []string{
			fmt.Sprint(40 + w.random.IntN(50)), []string{"f", "m"}[w.random.IntN(2)],
			gap([]string{"never", "former", "current"}[w.random.IntN(3)]),
			gap(fmt.Sprintf("%.1f", 18+20*w.random.Float64())), fmt.Sprintf("%.2f", 5+9*w.random.Float64()),
			[]string{"0", "1"}[w.random.IntN(2)], fmt.Sprint(w.random.IntN(900)),
		})
		w.since = append(w.since, week)
	}
}

func (w *ward) export(t testing.TB) *table.Lines {
	t.Helper()
	text := "age,sex,smoker,bmi,lab,died,days\n"
	for _, row := range w.rows {
		text += strings.Join(row, ",") + "\n"
	}
	lines, err := table.ReadLines([]byte(text), &table.Mapping{})
	require.NoError(t, err)
	return lines
}

func newWard(seed uint64, n int) *ward {
	w := &ward{random: rand.New(rand.NewPCG(seed, 7))}
	w.admit(0, n)
	return w
}

// TestChanges checks that new, changed and deleted patients are counted, and that a changed patient keeps the same number.
func TestChanges(t *testing.T) {
	for _, c := range []struct {
		more    int
		changed int
		few     bool
	}{{0, 0, false}, {1, 0, true}, {4, 5, true}, {4, 6, false}, {120, 40, false}} {
		w := newWard(1, 300)
		first := numberedRows{Lines: w.export(t)}
		w.admit(1, c.more)
		for _, row := range w.rows[20 : 20+c.changed] {
			row[6] = fmt.Sprint(1000 + w.random.IntN(900))
		}
		known, changes := matchPatients(first, w.export(t))
		if changes.All != c.more+c.changed || changes.Few() != c.few || changes.Another || changes.Columns || len(known) != c.changed {
			t.Errorf("%+v: %+v, %d keep their numbers", c, changes, len(known))
		}
	}
	first := numberedRows{Lines: newWard(2, 300).export(t)}
	strange, err := table.ReadLines([]byte("a,b\n1,2\n3,4\n"), &table.Mapping{})
	require.NoError(t, err)
	for name, now := range map[string]*table.Lines{"other columns": strange, "another ward": newWard(9, 300).export(t)} {
		if _, other := matchPatients(first, now); !other.Another {
			t.Errorf("%s: %+v", name, other)
		}
	}
}

func FuzzNext(f *testing.F) {
	f.Add("a,b\n1,x\n2,y\n", "a,b\n1,x\n3,\"z\n\"\n")
	f.Fuzz(func(t *testing.T, before, after string) {
		a, err := table.ReadLines([]byte(before), &table.Mapping{})
		b, wrong := table.ReadLines([]byte(after), &table.Mapping{})
		if err != nil || wrong != nil {
			return
		}
		if known, c := matchPatients(numberedRows{Lines: a}, b); len(known) > len(b.Rows) || c.All > len(a.Rows)+len(b.Rows) {
			t.Errorf("%d numbers, %+v", len(known), c)
		}
	})
}

package record

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/store"
)

func compareSums(t *testing.T, home, label string) {
	t.Helper()
	want, errWant := store.ReadSums(home)

	var got []store.Sum
	err := EachSum(home, func(sum store.Sum) { got = append(got, sum) })
	if fmt.Sprint(err) != fmt.Sprint(errWant) || err == nil && !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: EachSum visits\n%v, %v, want\n%v, %v", label, got, err, want, errWant)
	}

	want = slices.CompactFunc(want, func(a, b store.Sum) bool {
		a.Time, a.Round, a.At = b.Time, b.Round, b.At
		return reflect.DeepEqual(a, b)
	})
	if got, err = OutlineSums(home); fmt.Sprint(err) != fmt.Sprint(errWant) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: Sums returns\n%v, %v, want\n%v, %v", label, got, err, want, errWant)
	}
}

func TestOutlinesOfRandomLedgersAgreeWithFullReadings(t *testing.T) {
	members := []store.Member{{Key: "1", Name: "round"}, {Key: "2", Name: "at"}, {Key: "3", Name: "first"}}
	for seed := range long.Seeds(t, 60, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		home := newHome(t)
		compareSums(t, home, "no file")

		for range 6 {
			present := 2 + random.IntN(2)
			sum := store.Sum{
				Study:   pick(random, "a", "a", `","round":1,"at":"`),
				Table:   pick(random, "/t", "/t", `/ü\`),
				Content: pick(random, "00", "00", ""),
				Members: members[:present],
				Missing: members[present:],
			}
			for range 1 + random.IntN(8) {
				sum.Time = time.Unix(random.Int64N(1e9), 0).UTC()
				sum.Round = random.Uint64N(30)
				sum.At = pick(random, fmt.Sprint(random.Int()), "m/evaluation-1", pick(random, "first", "first m", "m n", `"<é`))
				require.NoError(t, store.AppendSum(home, sum, sum.At == "first"))
			}
		}
		compareSums(t, home, fmt.Sprint("seed ", seed))

		damage(t, random, filepath.Join(home, store.SumsFile))
		compareSums(t, home, fmt.Sprint("damaged, seed ", seed))
	}
}

func newTraining(t *testing.T, sums uint64) (home string) {
	home = newHome(t)
	for i := range sums {
		sum := store.Sum{Round: 10 + i, At: fmt.Sprint("m", i), Members: []store.Member{{Key: "1", Name: "north"}}}
		require.NoError(t, store.AppendSum(home, sum, false))
	}
	return home
}

func TestEveryByteOfARepeatedSumIsChecked(t *testing.T) {
	home := newTraining(t, 4)
	file, err := os.OpenFile(filepath.Join(home, store.SumsFile), os.O_RDWR, 0)
	require.NoError(t, err)
	defer file.Close()
	intact, err := os.ReadFile(file.Name())
	require.NoError(t, err)

	lines := slices.Collect(bytes.Lines(intact))
	for i, original := range lines[2] {
		for _, c := range append([]byte("\x00\n\"\\0x\xff"), original) {
			_, err := file.WriteAt([]byte{c}, int64(len(lines[0])+len(lines[1])+i))
			require.NoError(t, err)
			compareSums(t, home, fmt.Sprintf("%q at byte %d", c, i))
		}
	}
}

func TestRepeatedSumsAreNotDecodedAgain(t *testing.T) {
	const sums = 500
	home := newTraining(t, sums)
	if got := testing.AllocsPerRun(1, func() { require.NoError(t, EachSum(home, func(store.Sum) {})) }); !(got <= 3*sums) {
		t.Errorf("%d sums take %.0f allocations, want about one each", sums, got)
	}
}

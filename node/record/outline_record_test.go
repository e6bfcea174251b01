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

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func newHome(t *testing.T) string {
	home, remove, err := durable.ScratchDir("outline-*")
	require.NoError(t, err)
	t.Cleanup(remove)
	return home
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// damage does to a file what a power cut, a restore or an editor might.
func damage(t *testing.T, random *rand.Rand, file string) {
	data, err := os.ReadFile(file)
	require.NoError(t, err)

	at := random.IntN(len(data))
	switch random.IntN(3) {
	case 0:
		data = data[:at]
	case 1:
		clear(data[at:min(len(data), at+pick(random, 1, 30, 512))])
	case 2:
		data[at+bytes.IndexByte(data[at:], '\n')] = ' '
	}
	require.NoError(t, os.WriteFile(file, data, 0o600))
	require.NoError(t, os.Chtimes(file, time.Time{}, time.Unix(1, 0))) // the file system's clock may not have ticked yet
}

func appendEvents(t *testing.T, home string, events ...Event) {
	r, err := Open(home)
	require.NoError(t, err)
	defer r.Close()
	for _, e := range events {
		require.NoError(t, r.Append(e))
	}
}

// drawEvents returns interleaved studies whose names and hospitals look like the keys of a line.
func drawEvents(random *rand.Rand) (events []Event) {
	for range 4 {
		study := pick(random, "a", "round", `","round":1,"sent":{`)
		for range random.IntN(12) {
			events = append(events, Event{
				Time:     time.Unix(random.Int64N(1e9), 0),
				Kind:     Round,
				Study:    study,
				Hash:     study,
				Round:    pick(random, new(random.Uint64N(2000)), new(uint64(7)), nil),
				Included: pick(random, []string{"round", "sent"}, []string{"round"}),
				Values:   pick(random, 3, 3, 30),
				Sent:     pick(random, map[string]int64{"a": 1, "round": random.Int64N(1e6), "salt": 2, "sent": 3}, nil),
				Note:     pick(random, "", "", "", "}"),
			})
		}
		if len(events) == 0 || random.IntN(2) == 0 {
			events = append(events, Event{Kind: pick(random, Began, Cost), Study: study, Hash: study, Table: "private"})
		}
	}
	return events
}

// foldEvents is the definition of an outline, on decoded events.
func foldEvents(all []Event) (folded []Event) {
	start := 0
	for i, e := range all {
		if e.Kind != Round || i > 0 && all[i-1].Hash != e.Hash {
			start = len(folded)
		}
		at := slices.IndexFunc(folded[start:], func(f Event) bool {
			f.Time, f.Round, f.Sent, f.Count = e.Time, e.Round, e.Sent, 0
			return reflect.DeepEqual(f, e)
		})
		if at >= 0 {
			folded[start+at].Count++
			continue
		}
		if e.Kind == Round {
			e.Count = 1
		}
		folded = append(folded, e)
	}
	return folded
}

func TestOutlinesOfRandomRecordsAgreeWithFullReadings(t *testing.T) {
	for seed := range long.Seeds(t, 60, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		home := newHome(t)
		compare := func(stage string) {
			all, errAll := Read(home)
			want := foldEvents(all)
			for name, read := range map[string]func(string) ([]Event, error){"Record": Outline, "CachedRecord": CachedOutline} {
				if got, err := read(home); !reflect.DeepEqual(got, want) || fmt.Sprint(err) != fmt.Sprint(errAll) {
					t.Fatalf("seed %d, %s: %s returns\n%v, %v, want\n%v, %v", seed, stage, name, got, err, want, errAll)
				}
			}
		}

		compare("missing")
		for range 2 {
			appendEvents(t, home, drawEvents(random)...)
			compare("grown")
		}

		// A restored record may have outgrown the former one by the next reading.
		file := filepath.Join(home, File)
		require.NoError(t, os.Truncate(file, 100))
		appendEvents(t, home, slices.Concat(drawEvents(random), drawEvents(random))...)
		compare("restored")

		damage(t, random, file)
		compare("damaged")
		appendEvents(t, home, drawEvents(random)...)
		compare("continued")
	}
}

func TestRefreshingCostsNoMoreAfterManyRounds(t *testing.T) {
	allocations := func(rounds int) float64 {
		home := newHome(t)
		round := Event{Kind: Round, Study: "long", Hash: "1", Round: new(uint64)}
		appendEvents(t, home, slices.Repeat([]Event{round}, rounds)...)
		r, err := Open(home)
		require.NoError(t, err)
		defer r.Close()

		return testing.AllocsPerRun(10, func() {
			require.NoError(t, r.Append(round))
			rounds++
			if events, err := CachedOutline(home); err != nil || len(events) != 1 || events[0].Count != rounds {
				t.Fatalf("got %v, %v, want one event for %d rounds", events, err, rounds)
			}
		})
	}
	if early, late := allocations(10), allocations(1000); !(late <= 2*early) {
		t.Errorf("a refresh allocates %.0f times after 1,000 rounds, want about %.0f as after 10", late, early)
	}
}

package long

import (
	"slices"
	"strconv"
	"testing"
)

func TestBatchesNeitherSkipNorRepeatASeed(t *testing.T) {
	t.Setenv("CONSILIUM_LONG", "1")
	t.Setenv("CONSILIUM_SEED", "7")
	t.Setenv(BatchVariable, "")
	want := slices.Collect(Seeds(t, 3, 200))

	var got []uint64
	for number := 1; len(got) < len(want); number++ {
		t.Setenv(BatchVariable, strconv.Itoa(number))
		seeds := slices.Collect(Seeds(t, 3, 200))
		if len(seeds) < 3 || len(seeds) > 12 {
			t.Fatalf("batch %d has %d seeds, want 3 to 12", number, len(seeds))
		}
		got = append(got, seeds...)
	}
	if !slices.Equal(got[:len(want)], want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

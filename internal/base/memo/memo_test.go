package memo

import (
	"errors"
	"slices"
	"testing"
)

func TestTableKeepsTheKeysInUse(t *testing.T) {
	table := Table[int, int]{Size: 2}
	var computed []int
	for _, key := range []int{1, 2, 1, 3, 1, 4, 1, 5, 1, 2, -1, -1} {
		got, err := table.Get(key, func() (int, error) {
			computed = append(computed, key)
			if key < 0 {
				return 0, errors.New("negative")
			}
			return 10 * key, nil
		})
		if (err != nil) != (key < 0) || err == nil && got != 10*key {
			t.Errorf("key %d: %d, %v", key, got, err)
		}
	}

	if want := []int{1, 2, 3, 4, 5, 2, -1, -1}; !slices.Equal(computed, want) {
		t.Errorf("computed %v, want %v", computed, want)
	}
}

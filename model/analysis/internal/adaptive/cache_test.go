package adaptive

import (
	"slices"
	"testing"
)

func TestACachedRowIsWhitenedOnceAndNeverStale(t *testing.T) {
	fits := survivalFits()
	first := slices.IndexFunc(fits, func(f Fit) bool { return f.Step() == 1 })
	cache := &RowCache{}
	whiten := func(f Fit, cache *RowCache, row ...float64) []float64 {
		f.Cache = cache
		return f.whitener(f.whitening)(row)
	}

	if a, b := whiten(fits[first], cache, 1, 9, 50, 1), whiten(fits[first+1], cache, 1, 9, 50, 1); &a[0] != &b[0] {
		t.Error("the second gradient whitens the same row again")
	}

	for name, edit := range map[string]func(f *Fit){
		"numbers": func(f *Fit) { f.numbers = slices.Clone(f.numbers); f.numbers[0].centre++ },
		"cutoff":  func(f *Fit) { f.cutoff++ },
		"widths":  func(f *Fit) { f.widths = []float64{0.5, 0.5} },
		"moments": func(f *Fit) { f.moments = slices.Clone(f.moments); f.moments[0]++ },
		"ridge":   func(f *Fit) { f.ridge++ },
	} {
		before, edited := whiten(fits[first], cache, 1, 9, 50, 1), fits[first]
		edit(&edited)
		if got, want := whiten(edited, cache, 1, 9, 50, 1), whiten(edited, nil, 1, 9, 50, 1); !slices.Equal(got, want) || slices.Equal(got, before) {
			t.Errorf("with other %s the row is %v, want %v and not %v", name, got, want, before)
		}
	}

	full := cache.latest.Load()
	full.bytes = maxCachedBytes
	rows := len(full.rows)
	if white := full.get([]float64{7}, slices.Clone); white[0] != 7 || len(full.rows) != rows {
		t.Errorf("a full cache gives %v and has %d rows, want 7 and %d", white, len(full.rows), rows)
	}
}

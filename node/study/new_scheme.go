package study

import (
	"consilium/node/study/defaults"
)

// withMasked returns the study under scheme masked if that is its default, and otherwise nil.
//
// Where Byzantine members are tolerated, a dealer publishes the shares in lost boxes. One member can then read an update under shamir,
// whereas it takes f+1 under masked. The automatic choice cannot take that into account: it is made again at every start, and must
// stay the same for stored studies.
func withMasked(s *Study, f Federation, read func(name string) ([]byte, error)) *Study {
	if f.Thresholds.Liars == 0 {
		return nil
	}
	text := defaults.WithMasked(s.Text())
	if text == nil {
		return nil
	}

	// The scheme does not fit a study with packing or reveal, or with a private update that only packed shares can carry.
	masked, err := Parse(text, read)
	if err != nil {
		return nil
	}
	trial := *masked
	if _, err := trial.Settle(f.Thresholds); err != nil {
		return nil
	}
	return masked
}

package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// Replay returns an engine that repeats a computation on shares in the clear, bit for bit, by truncating with the same masks. seeds
// holds the Config.Seed of every party, indexed from 1, so only tests and demonstrations can use it.
func Replay(seeds [][wide.SeedSize]byte, cfg Config) (*Engine, error) {
	n := len(seeds) - 1
	e, err := newEngine(n, 1, cfg)
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	e.plain = true

	drawn := make([][][wide.SeedSize]byte, n+1)
	for party := 1; party <= n; party++ {
		drawn[party] = e.drawSeeds(wide.NewExpander(seeds[party], 0))
	}

	for i := range e.sets {
		var parts [][]byte
		for _, j := range e.sets[i].members {
			parts = append(parts, drawn[j][i][:])
		}
		e.replayMasks = append(e.replayMasks, wide.NewExpander(deriveSeed("set", parts...), streamMasks))
	}
	return e, nil
}

// tracksErrors reports whether entries carry a bound on their distance from a computation on shares.
func (e *Engine) tracksErrors() bool { return e.plain && e.replayMasks == nil }

// truncate drops shift bits in the clear. It rounds to nearest, or in a replay as the masks of the original computation did.
func (e *Engine) truncate(list []wide.Element, shift int) {
	masks := make([]wide.Element, len(list))
	shiftedMasks := make([]wide.Element, len(list))
	for _, x := range e.replayMasks {
		for i := range list {
			r := x.Below(e.magnitude + e.Hiding)
			masks[i], shiftedMasks[i] = wide.Add(masks[i], r), wide.Add(shiftedMasks[i], r.Shift(uint(shift)))
		}
	}

	offset, shiftedOffset := e.truncationOffset(shift, len(e.replayMasks))
	for i, v := range list {
		high := wide.Add(wide.Add(v, masks[i]), offset).Shift(uint(shift))
		list[i] = wide.Sub(wide.Sub(high, shiftedOffset), shiftedMasks[i])
	}
}

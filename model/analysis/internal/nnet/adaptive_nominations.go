package nnet

import (
	"encoding/binary"
	"math"
	"slices"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/privacy"
	"consilium/model/table"
)

// One sum carries the hospitals' nominations. Each member fills its own slot and leaves the others 0, so the sum has all the lists.

const (
	slotBytes    = 512
	bytesPerWord = 4
	slotWords    = slotBytes / bytesPerWord
)

// Nominator is the member that trains. The zero value nominates nothing.
type Nominator struct {
	Member int // from 1
	Secret [32]byte
}

// Nominations returns the texts that the member publishes: as many of the commonest as its slot has room for.
func (p *Private) Nominations(usable *table.Table) []adaptive.Nomination {
	if p.Adaptive == nil || p.Retired != nil || p.Nominator.Member == 0 {
		return nil
	}

	var slot []byte
	for _, n := range p.Adaptive.Nominate(usable, p.Mechanism.Charge.Rho, p.Mechanism.Delta, p.Nominator.Secret) {
		if longer := n.AppendTo(slot); len(longer) <= slotBytes {
			slot = longer
		}
	}
	return adaptive.ParseNominations(slot)
}

// NeedsNoise reports whether the next sum is any but that of the nominations.
func (p *Private) NeedsNoise(state engine.State) bool {
	return !slices.ContainsFunc(p.blocks(state), func(b block) bool { return b.words != nil })
}

// nominationsLimit returns the largest word of a slot, or 0 for a training without nominations.
func (p *Private) nominationsLimit() int64 {
	if p.Adaptive == nil || p.Retired != nil {
		return 0
	}
	return math.MaxUint32
}

func (p *Private) nominationsBlock(f adaptive.Fit) block {
	length := p.Hospitals * slotWords

	words := func(rows *table.Table) []int64 {
		slot := make([]byte, 0, slotBytes)
		for _, n := range p.Nominations(rows) {
			slot = n.AppendTo(slot)
		}

		all := make([]int64, length)
		for i := 0; i < len(slot); i += bytesPerWord {
			all[(p.Nominator.Member-1)*slotWords+i/bytesPerWord] = int64(binary.BigEndian.Uint32(slot[i : i+bytesPerWord]))
		}
		return all
	}

	apply := func(state engine.State, sum []int64, _ int) engine.State {
		var lists [][]adaptive.Nomination
		for own := range slices.Chunk(sum, slotWords) {
			var slot []byte
			for _, word := range own {
				slot = binary.BigEndian.AppendUint32(slot, uint32(word))
			}
			lists = append(lists, adaptive.ParseNominations(slot))
		}
		return f.WithLevels(lists).StoreIn(state)
	}

	return block{scale: privacy.Scale{Length: length}, words: words, apply: apply}
}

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

// Nominations returns the texts that a hospital publishes, by input: see [adaptive.Problem.Nominate].
func (n Network) Nominations(usable *table.Table, g privacy.Guarantee, secret *[32]byte) map[string][]string {
	if n.Adaptive == nil || n.Retired != nil {
		return nil
	}

	texts := map[string][]string{}
	for _, one := range adaptive.ParseNominations(n.fillSlot(usable, g, secret)) {
		input := n.Adaptive.Inputs[one.Input].Name
		texts[input] = append(texts[input], one.Text)
	}
	return texts
}

// fillSlot returns the records of as many of a hospital's commonest nominations as there is room for, and then zeros.
func (n Network) fillSlot(usable *table.Table, g privacy.Guarantee, secret *[32]byte) []byte {
	var slot []byte
	for _, one := range n.Adaptive.Nominate(usable, privacy.Rho(g.Epsilon, g.Delta), g.Delta, secret) {
		if longer := one.AppendTo(slot); len(longer) <= slotBytes {
			slot = longer
		}
	}
	return append(slot, make([]byte, slotBytes-len(slot))...)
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
		all := make([]int64, length)
		if own := p.Nominator; own.Member > 0 {
			slot := p.fillSlot(rows, privacy.Guarantee{Epsilon: p.Mechanism.Epsilon, Delta: p.Mechanism.Delta}, &own.Secret)
			for i := range slotWords {
				all[(own.Member-1)*slotWords+i] = int64(binary.BigEndian.Uint32(slot[i*bytesPerWord:]))
			}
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

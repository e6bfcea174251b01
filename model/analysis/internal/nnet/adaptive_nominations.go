package nnet

import (
	"encoding/binary"
	"slices"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/privacy"
	"consilium/model/table"
)

// One sum carries the hospitals' nominations. Each member fills its own slot and leaves the others 0, so the sum has all the lists.

const (
	slotBytes    = 512
	bytesPerWord = 4
	slotWords    = slotBytes / bytesPerWord
)

// Nominations returns the texts that a hospital publishes, by input: see [adaptive.Problem.Nominate].
func (n Network) Nominations(usable *table.Table, g privacy.Guarantee, secret *[32]byte) map[string][]string {
	if n.Retired != nil {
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

// nominate returns the words of all slots, of which only this member's is filled.
func (t *Fitting) nominate(usable *table.Table) []int64 {
	all := make([]int64, t.hospitals*slotWords)
	if t.member > 0 {
		slot := t.network.fillSlot(usable, privacy.Guarantee{Epsilon: t.mechanism.Epsilon, Delta: t.mechanism.Delta}, &t.secret)
		for i := range slotWords {
			all[(t.member-1)*slotWords+i] = int64(binary.BigEndian.Uint32(slot[i*bytesPerWord:]))
		}
	}
	return all
}

// parseSlots returns each member's nominations.
func parseSlots(sum []int64) (lists [][]adaptive.Nomination) {
	for own := range slices.Chunk(sum, slotWords) {
		var slot []byte
		for _, word := range own {
			slot = binary.BigEndian.AppendUint32(slot, uint32(word))
		}
		lists = append(lists, adaptive.ParseNominations(slot))
	}
	return lists
}

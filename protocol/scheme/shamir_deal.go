package scheme

import (
	"fmt"

	"consilium/protocol"
	"consilium/sharing"
)

// shamirDeal computes the shares of a deal block by block on demand, and caches a limited number of blocks.
type shamirDeal struct {
	scheme *Shamir
	update protocol.Vector
	blinds []sharing.Element
	seeds  []protocol.Seed             // by party; used for those with random shares
	shares map[int][][]sharing.Element // by block, by party
}

// maxCachedShares limits a deal's cache to 8 MiB. Evicted blocks are computed again, but only once for each pass, because the parts
// of a deal are read interleaved.
const maxCachedShares = 1 << 20

func (d *shamirDeal) length() int { return len(d.update) + len(d.blinds) }

// secrets returns the values that block i shares: one row of consecutive values for each position in a packed polynomial, padded
// with zeros.
func (d *shamirDeal) secrets(i int) [][]sharing.Element {
	at := i * blockLength * d.scheme.packed
	secrets := make([][]sharing.Element, d.scheme.packed)
	for j := range secrets {
		secrets[j] = newBlock(d.scheme.polynomials(), i)
		for v := range secrets[j] {
			switch {
			case at < len(d.update):
				secrets[j][v], _ = sharing.FromInt(d.update[at]) // Deal has checked the range
			case at < d.length():
				secrets[j][v] = d.blinds[at-len(d.update)]
			}
			at++
		}
	}
	return secrets
}

// shamirPart is the Source of one hospital's shares of a deal.
type shamirPart struct {
	deal  *shamirDeal
	party int // from 0
}

func (p shamirPart) Chunks() int { return blocks(p.deal.scheme.polynomials()) }

func (p shamirPart) Chunk(i int) ([]byte, error) {
	block, err := p.deal.block(i)
	if err != nil {
		return nil, err
	}
	return sharing.Append(make([]byte, 0, sharing.Size*len(block[p.party])), block[p.party]), nil
}

// block returns block i of the shares of all hospitals.
func (d *shamirDeal) block(i int) ([][]sharing.Element, error) {
	s := d.scheme
	if i < 0 || i >= blocks(s.polynomials()) {
		return nil, fmt.Errorf("deal block %d: there are only %d", i, blocks(s.polynomials()))
	}

	if known, ok := d.shares[i]; ok {
		return known, nil
	}

	block := make([][]sharing.Element, s.n)
	for j := range block {
		block[j] = newBlock(s.polynomials(), i)
		if s.hasRandomShares(s.self, protocol.Party(j+1)) {
			sharing.NewExpander(d.seeds[j], uint64(i)).Fill(block[j])
		}
	}
	s.dealer.Extend(block, d.secrets(i))

	if (len(d.shares)+1)*blockLength*s.n > maxCachedShares {
		clear(d.shares)
	}
	d.shares[i] = block
	return block, nil
}

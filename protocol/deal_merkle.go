package protocol

import "slices"

// membership is a Merkle inclusion proof for one recipient's part of a deal. The private parts are the leaves of a tree whose root
// is in the deal, so the size of a deal does not grow with n. Each leaf is salted, so that other hospitals cannot test guesses of a
// part against it.
type membership struct {
	Salt Hash
	Path []Hash // sibling hashes, from the root down
}

// maxPath is the longest path to a leaf: ⌈log₂ MaxParties⌉.
const maxPath = 8

func (m membership) encode() []byte {
	b := append(m.Salt[:], uint8(len(m.Path)))
	for _, h := range m.Path {
		b = append(b, h[:]...)
	}
	return b
}

func (r *reader) membership() membership {
	m := membership{Salt: r.hash()}
	for range r.uint8() {
		if len(m.Path) == maxPath {
			r.fail("a path of more than %d", maxPath)
		}
		if r.err != nil {
			return membership{}
		}
		m.Path = append(m.Path, r.hash())
	}
	return m
}

// leaf returns the salted Merkle leaf of a part.
func (ref Ref) leaf(salt Hash) Hash { return Digest("consilium/part/1", salt[:], ref.Append(nil)) }

// verify reports whether ref is the part for hospital to under a deal's root. shape determines which hospitals get a part, its size
// and the order of the leaves.
func (m membership) verify(root Hash, shape []PartShape, to Party, ref Ref) bool {
	want, ok := partFor(to, shape)
	if !ok || !want.matches(ref) {
		return false
	}

	private := slices.DeleteFunc(slices.Clone(shape), func(s PartShape) bool { return s.For == 0 })
	top, rest := rootFromPath(ref.leaf(m.Salt), slices.Index(private, want), len(private), m.Path)
	return rest == 0 && rootOf(len(private), top[:]) == root
}

// merklePaths returns, for each leaf, the sibling hashes from the root down.
func merklePaths(leaves []Hash) [][]Hash {
	if len(leaves) <= 1 {
		return make([][]Hash, len(leaves))
	}

	split := splitPoint(len(leaves))
	left := Hash(subtreeHash(leaves[:split]))
	right := Hash(subtreeHash(leaves[split:]))
	all := append(merklePaths(leaves[:split]), merklePaths(leaves[split:])...)
	for i := range all {
		sibling := right
		if i >= split {
			sibling = left
		}
		all[i] = append([]Hash{sibling}, all[i]...)
	}
	return all
}

// rootFromPath recomputes the top of a tree of count leaves from leaf i and its path. rest is the number of unused hashes, which is
// 0 for a valid proof, or −1 if the path is too short.
func rootFromPath(leaf Hash, i, count int, path []Hash) (top Hash, rest int) {
	if count == 1 {
		return leaf, len(path)
	}
	if len(path) == 0 {
		return Hash{}, -1
	}

	split := splitPoint(count)
	if i < split {
		top, rest = rootFromPath(leaf, i, split, path[1:])
		return Digest("consilium/node/1", top[:], path[0][:]), rest
	}
	top, rest = rootFromPath(leaf, i-split, count-split, path[1:])
	return Digest("consilium/node/1", path[0][:], top[:]), rest
}

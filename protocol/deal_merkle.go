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
	b := make([]byte, 0, len(Hash{})*(1+len(m.Path))+1)
	b = append(append(b, m.Salt[:]...), uint8(len(m.Path)))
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
func (ref Ref) leaf(salt Hash) Hash {
	return Digest("consilium/part/1", salt[:], ref.Append(make([]byte, 0, 64)))
}

// verify reports whether ref is the part for hospital to under a deal's root. shape determines which hospitals get a part, its size
// and the order of the leaves.
func (m membership) verify(root Hash, shape []PartShape, to Party, ref Ref) bool {
	want, ok := partFor(to, shape)
	if !ok || !want.matches(ref) {
		return false
	}

	private := shape
	if shape[0].For == 0 {
		private = shape[1:]
	}
	top, rest := rootFromPath(ref.leaf(m.Salt), slices.Index(private, want), len(private), m.Path)
	return rest == 0 && rootOf(len(private), top[:]) == root
}

// merkleTree returns the root over at least one leaf, as [Root] does, and for each leaf the sibling hashes from the root down.
func merkleTree(leaves []Hash) (root Hash, paths [][]Hash) {
	paths = make([][]Hash, len(leaves))
	top := fillPaths(paths, leaves, 0)
	return rootOf(len(leaves), top[:]), paths
}

// fillPaths returns the hash of a subtree at some depth, and fills in the paths of its leaves from that depth on.
func fillPaths(paths [][]Hash, leaves []Hash, depth int) Hash {
	if len(leaves) == 1 {
		paths[0] = make([]Hash, depth)
		return leaves[0]
	}

	split := splitPoint(len(leaves))
	left := fillPaths(paths[:split], leaves[:split], depth+1)
	right := fillPaths(paths[split:], leaves[split:], depth+1)
	for _, path := range paths[:split] {
		path[depth] = right
	}
	for _, path := range paths[split:] {
		path[depth] = left
	}
	return Digest("consilium/node/1", left[:], right[:])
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

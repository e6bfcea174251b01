package protocol

import (
	"slices"
	"testing"
)

// TestMerklePathBindsPartToRecipient: a part belongs to a deal for one hospital and for no other, for any number of hospitals. Other parts do
// not belong to it.
func TestMerklePathBindsPartToRecipient(t *testing.T) {
	for n := 2; n <= 20; n++ {
		ref := Ref{Root: Hash{9}, Chunks: 1, Size: 3}
		shape := []PartShape{{For: 0, Chunks: 1, Size: 5}}
		d := dealing{seed: Seed{byte(n)}}
		for p := Party(1); int(p) <= n; p++ {
			shape = append(shape, PartShape{For: p, Chunks: 1, Size: 3})
			d.leaves = append(d.leaves, partyHash{p, ref.leaf(d.salt(p))})
		}
		root, paths := merkleTree(d.hashes())
		if root != Root(d.hashes()) {
			t.Fatalf("the tree over %d leaves has another root than Root gives", len(paths))
		}
		d.paths = paths
		for p := Party(1); int(p) <= n; p++ {
			m := d.membership(p)
			for to := Party(0); int(to) <= n+1; to++ {
				if m.verify(root, shape, to, ref) != (to == p) {
					t.Errorf("of %d hospitals, the part of %d for %d: %v", n, p, to, to != p)
				}
			}
			other := ref
			longer := m
			shorter := m
			salted := m
			other.Root[0]++
			longer.Path = append(slices.Clone(m.Path), Hash{})
			shorter.Path = m.Path[1:]
			salted.Salt[0]++
			if m.verify(root, shape, p, other) || longer.verify(root, shape, p, ref) || shorter.verify(root, shape, p, ref) ||
				salted.verify(root, shape, p, ref) {
				t.Errorf("of %d hospitals, something else passes for the part for %d", n, p)
			}
		}
	}
}

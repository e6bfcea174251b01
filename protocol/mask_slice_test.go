package protocol

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

func slicedDescription(n, f, c, length int, modulus uint32) Description {
	d := maskedDescription(n, f, length, modulus)
	d.Thresholds.Dropouts = c
	d.Sliced = true
	return d
}

// TestSlicesCoverTheVector: every chunk is in one slice. All slices but the last have the same size. Every hospital has one place
// in the order of each slice.
func TestSlicesCoverTheVector(t *testing.T) {
	for _, n := range []int{3, 4, 7, 20, 100, 256} {
		for _, length := range []int{1, 2, 5, 16, 300, 16_384, 70_001, 1_000_000, 10_000_000} {
			for _, modulus := range []uint32{32, 64} {
				d := slicedDescription(n, 0, MostDropouts(n, 0), length, modulus)
				d.Round = uint64(length)
				s := d.slicing()
				name := fmt.Sprintf("n %d, %d values of %d bits: %+v", n, length, modulus, s)
				if s.chunk%16 != 0 || s.chunk > ChunkSize || s.count > n || s.count < 1 {
					t.Fatal(name)
				}
				next := 0
				total := 0
				for i := range s.count {
					first, count := s.span(i)
					size := 0
					for c := first; c < first+count; c++ {
						size += s.chunkLength(c)
					}
					if first != next || count < 1 || size != s.sliceLength(i) || i < s.count-1 && size != s.chunksPerSlice*s.chunk {
						t.Fatalf("%s: slice %d has %d chunks from %d on, %d bytes", name, i, count, first, size)
					}
					next = first + count
					total += size
				}
				if next != s.chunks() || total != int(d.maskedSize()) ||
					s.count*s.chunksPerSlice*s.chunk > total+s.count*s.chunksPerSlice*16+s.chunksPerSlice*s.chunk {
					t.Fatalf("%s: %d of %d chunks, %d bytes", name, next, s.chunks(), total)
				}
			}
		}
	}
}

// TestReplicaAndAdderCounts counts with f liars and c more hospitals offline. One of the holders is honest and connected. Of those that
// may take over, there are enough to hold a slice. One of those that agree on a sum is honest. The roster has enough hospitals
// for all that.
func TestReplicaAndAdderCounts(t *testing.T) {
	for n := 3; n <= 60; n++ {
		for f := 0; MostDropouts(n, f) >= 0; f++ {
			for c := range MostDropouts(n, f) + 1 {
				s := slicedDescription(n, f, c, 16*n, 32).slicing()
				if s.replicas() <= f+c || s.maxReplicas()-(f+c) < s.replicas() || s.adders() <= f || s.adders() < 2 || s.maxReplicas() > n {
					t.Fatalf("n %d, f %d, c %d: %d hold, %d may, %d add up", n, f, c, s.replicas(), s.maxReplicas(), s.adders())
				}
			}
		}
	}
}

func TestOrdersOfSlices(t *testing.T) {
	for _, n := range []int{3, 7, 20} {
		for round := range uint64(5) {
			d := slicedDescription(n, 0, 1, 16*n, 32)
			d.Round = round
			s := d.slicing()
			held := make([]int, n+1)
			for i := range s.count {
				var all Set
				for place := range n {
					p := s.partyAt(i, place)
					if s.rank(i, p) != place {
						t.Fatalf("hospital %d is at place %d and %d", p, place, s.rank(i, p))
					}
					all.Add(p)
				}
				if all != AllOf(n) {
					t.Fatalf("slice %d: %v", i, all)
				}
			}
			for p := 1; p <= n; p++ {
				held[p] = len(s.slicesRanked(Party(p), s.replicas()))
				if held[p] != s.replicas() {
					t.Errorf("n %d: hospital %d holds %d slices, not %d", n, p, held[p], s.replicas())
				}
			}
		}
	}
	moved := Set{}
	d := slicedDescription(7, 0, 1, 100, 32)
	for d.Round = range 7 {
		moved.Add(d.slicing().partyAt(0, 0))
	}
	if moved != AllOf(7) {
		t.Errorf("over seven rounds slice 0 begins with %v", moved)
	}
}

// covering returns a proposal in which hospitals claim slices.
func covering(d Description, holders Set, claims map[Party]claim) proposalPayload {
	p := proposalPayload{Choice: choice{Holders: holders}}
	for _, from := range AllOf(d.Thresholds.Parties).Parties() {
		p.Roots = append(p.Roots, partyHash{from, Hash{byte(from)}})
	}
	p.Choice.Included = p.Roots
	for _, from := range AllOf(d.Thresholds.Parties).Parties() {
		if c, ok := claims[from]; ok {
			p.Attests = append(p.Attests, attestRow{
				From:      from,
				Held:      bytes.Repeat([]byte{0xff}, 1),
				Signature: make([]byte, SignatureSize),
				Claim:     c,
			})
		}
	}
	return p
}

// TestEverySliceMustBeHeld: a set is acceptable when f+c+1 of its holders claim each slice, and not with one claim less.
func TestEverySliceMustBeHeld(t *testing.T) {
	d := slicedDescription(8, 1, 1, 16*8, 32)
	s := d.slicing()
	all := AllOf(8)
	signed := func(Message) bool { return true }
	claims := func() map[Party]claim {
		m := map[Party]claim{}
		for _, p := range all.Parties() {
			m[p] = s.newClaim(s.slicesRanked(p, s.replicas())...)
		}
		return m
	}
	accepted := func(holders Set, m map[Party]claim) bool {
		p, err := decodeProposal(covering(d, holders, m).encode())
		return err == nil && p.justified(d, d.Hash(), Agree, signed)
	}
	if !accepted(all, claims()) {
		t.Fatal("everybody holds what it should, and the set is refused")
	}
	for i := range s.count {
		for place := range s.replicas() {
			m := claims()
			m[s.partyAt(i, place)][i/8] &^= 1 << (i % 8)
			if accepted(all, m) {
				t.Fatalf("slice %d is claimed by %d only, and the set is accepted", i, s.replicas()-1)
			}
			m[s.partyAt(i, s.replicas())].add(i)
			if !accepted(all, m) {
				t.Fatalf("somebody has stepped in for slice %d, and the set is refused", i)
			}
		}
	}
	if accepted(all.Minus(NewSet(3)), claims()) {
		t.Error("the claims of who is no holder count")
	}
	for what, spoil := range map[string]func(map[Party]claim){
		"no claim": func(m map[Party]claim) {
			for p := range m {
				m[p] = nil
			}
		},
		"claims too long": func(m map[Party]claim) {
			for p := range m {
				m[p] = append(m[p], 0)
			}
		},
	} {
		m := claims()
		spoil(m)
		if accepted(all, m) {
			t.Errorf("%s: accepted", what)
		}
	}
	whole := d
	whole.Sliced = false
	if p := covering(d, all, claims()); p.justified(whole, whole.Hash(), Agree, signed) {
		t.Error("claims in a round that is not sliced are accepted")
	}
}

// TestMalformedSlices lists messages that no honest hospital signs in a round.
func TestMalformedSlices(t *testing.T) {
	d := slicedDescription(8, 1, 1, 16*8, 32)
	s := d.slicing()
	whole := d
	whole.Sliced = false
	attest := func(c claim) []byte { return attestPayload{Claim: c}.encode() }
	roots := func(n int) []byte { return sumPayload{make([]Hash, n)}.encode() }
	foreign := slices.IndexFunc([]int{0, 1, 2, 3, 4, 5, 6, 7}, func(i int) bool { return s.rank(i, 1) >= s.adders() })
	own := s.slicesRanked(1, s.adders())[0]
	for what, c := range map[string]struct {
		slot    Slot
		payload []byte
		d       Description
		ok      bool
	}{
		"a claim":                       {Slot{Phase: Mask, Step: stepAttestMasked}, attest(s.newClaim(1)), d, true},
		"no claim":                      {Slot{Phase: Mask, Step: stepAttestMasked}, attest(nil), d, false},
		"a claim that is too long":      {Slot{Phase: Mask, Step: stepAttestMasked}, attest(claim{1, 0}), d, false},
		"a claim on deals":              {Slot{Phase: Attest}, attest(s.newClaim(1)), d, false},
		"a claim where nothing is cut":  {Slot{Phase: Mask, Step: stepAttestMasked}, attest(claim{1}), whole, false},
		"no claim where nothing is cut": {Slot{Phase: Mask, Step: stepAttestMasked}, attest(nil), whole, true},
		"its sums":                      {sumSlot(0), roots(s.adders()), d, true},
		"one sum more":                  {sumSlot(0), roots(s.adders() + 1), d, false},
		"one sum less":                  {sumSlot(0), roots(s.adders() - 1), d, false},
		"another's sum":                 {sumSlot(Party(foreign + 1)), roots(1), d, true},
		"two of another's":              {sumSlot(Party(foreign + 1)), roots(2), d, false},
		"its sum in another's place":    {sumSlot(Party(own + 1)), roots(1), d, false},
		"a sum of no slice":             {sumSlot(Party(s.count + 1)), roots(1), d, false},
		"a sum in another view":         {Slot{Phase: Combine, Step: stepSum, View: 1}, roots(s.adders()), d, false},
		"sums where nothing is cut":     {sumSlot(0), roots(s.adders()), whole, false},
	} {
		content, err := decodePayload(c.slot, c.payload)
		if err == nil {
			err = validator{description: c.d, hash: c.d.Hash(), sealer: testSealer{}}.check(Message{From: 1, Slot: c.slot}, content)
		}
		if (err == nil) != c.ok {
			t.Errorf("%s: %v", what, err)
		}
	}
	for view, ok := range map[uint32]bool{8 + 64 + 8: true, 8 + 64 + 9: false} { // a claim can grow by each slice
		m := Message{From: 1, Slot: Slot{Phase: Mask, Step: stepAttestMasked, View: view}}
		if err := (validator{
			description: d,
			hash:        d.Hash(),
			sealer:      testSealer{},
		}).check(m, attestPayload{Claim: s.newClaim()}); (err == nil) != ok {
			t.Errorf("attestation %d: %v", view, err)
		}
	}
	h := header{Part: Ref{Chunks: uint32(s.chunks()), Size: d.maskedSize()}}
	if err := (maskedPayload{Body: h}).check(d); err != nil {
		t.Error(err)
	}
	h.Inline = Chunks{{1}}
	if (maskedPayload{Body: h}).check(d) == nil {
		t.Error("everybody would get all of a masked update that is in its announcement")
	}
	h.Inline = nil
	h.Part.Chunks = 1
	if (maskedPayload{Body: h}).check(d) == nil {
		t.Error("a masked update in chunks of another number")
	}
}

// TestLargestSlicedProposal: the largest proposal fits into a message, with everything that liars may add to its table.
func TestLargestSlicedProposal(t *testing.T) {
	d := slicedDescription(MaxParties, 85, 0, 16*MaxParties, 32)
	a := newAttestations(slicedRound(t, d, 1), Slot{Phase: Mask, Step: stepAttestMasked})
	p := proposalPayload{Choice: choice{Holders: AllOf(MaxParties)}}
	for i := range a.maxTableSize() {
		p.Roots = append(p.Roots, partyHash{Party(1 + i%MaxParties), Hash{byte(i / MaxParties), byte(i)}})
	}
	p.Choice.Included = p.Roots[:MaxParties]
	for from := range Party(MaxParties) {
		p.Attests = append(p.Attests, attestRow{
			From:      from + 1,
			Held:      make([]byte, (len(p.Roots)+7)/8),
			Signature: make([]byte, SignatureSize),
			Claim:     d.slicing().newClaim(),
		})
	}
	if size := (Message{Payload: p.encode()}).Size(); size > MaxMessage {
		t.Errorf("%d bytes, at most %d", size, MaxMessage)
	}
	if len(p.Roots) < MaxParties {
		t.Errorf("only %d roots: as many are honest", len(p.Roots))
	}
}

func FuzzSum(f *testing.F) {
	f.Add(sumPayload{[]Hash{{1}, {2}}}.encode())
	f.Add(attestPayload{[]partyHash{{1, Hash{2}}}, claim{7}}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if p, err := decodeSum(data); err == nil && !bytes.Equal(p.encode(), data) {
			t.Fatalf("%x decodes and encodes to %x", data, p.encode())
		}
		if p, err := decodeAttest(data); err == nil && !bytes.Equal(p.encode(), data) {
			t.Fatalf("%x decodes and encodes to %x", data, p.encode())
		}
	})
}

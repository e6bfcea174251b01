package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// largeRound describes a round of vectors that do not fit into a message.
func largeRound(t *testing.T, n, length int) (Config, Scheme) {
	t.Helper()
	d := testDescription(n)
	d.Length = uint64(length)
	scheme, err := Schemes(&d)(1)
	require.NoError(t, err)
	return testConfig(1, d), scheme
}

func largeUpdate(length int) Vector {
	update := make(Vector, length)
	for i := range update {
		update[i] = int64(i)*7 - 1000
	}
	return update
}

// TestDealIsRestoredFromItsRecords: the update of a deal is kept in many records. A store that ends between them has no deal. The
// last record gives the same deal again.
func TestDealIsRestoredFromItsRecords(t *testing.T) {
	for _, limit := range []uint64{1 << 20, 1 << 50} { // in 4 bytes, in 8
		testDealIsRestored(t, limit)
	}
}

func testDealIsRestored(t *testing.T, limit uint64) {
	t.Helper()
	const length = 2*valuesPerRecord + 100
	cfg, scheme := largeRound(t, 3, length)
	cfg.Description.Limit = limit
	r, err := NewRound(cfg, scheme)
	require.NoError(t, err)
	r.own.update = largeUpdate(length)
	require.NoError(t, r.prepareDeal())
	records := r.out.Save
	if len(records) != 3 {
		t.Fatalf("%d records", len(records))
	}
	for i := range records {
		if size := len(records[i].Secret); size > 100+8*valuesPerRecord {
			t.Errorf("record %d has %d bytes", i, size)
		}
		part, err := Restore(cfg, scheme, records[:i])
		if err != nil || part.own.deal != nil {
			t.Errorf("a deal from %d of its records, %v", i, err)
		}
	}
	again, err := Restore(cfg, scheme, records)
	if err != nil || again.own.deal == nil || again.own.deal.commitment != r.own.deal.commitment ||
		!slices.Equal(again.own.deal.update, largeUpdate(length)) {
		t.Fatalf("not the same deal: %v", err)
	}
	for name, wrong := range map[string][]Record{
		"no head":  records[1:],
		"too many": append(slices.Clone(records), records[2]),
		"ragged":   {{Secret: records[0].Secret[:len(records[0].Secret)-3]}},
	} {
		if _, err := Restore(cfg, scheme, wrong); err == nil {
			t.Errorf("restored from records with %s", name)
		}
	}
}

// TestOnlyNeededOpeningsAreFetched: openings as large as updates are fetched only as needed. Further ones follow if a
// hospital is offline, or if openings do not come.
func TestOnlyNeededOpeningsAreFetched(t *testing.T) {
	const n, length = 7, 20_000
	cfg, scheme := largeRound(t, n, length)
	r, err := NewRound(cfg, scheme)
	require.NoError(t, err)
	_, needed := scheme.Openers()
	for p := Party(2); p <= n; p++ {
		h := header{Part: Ref{Root: Hash{byte(p)}, Chunks: 3, Size: 8 * length}}
		r.peers[p].opening = &openingState{payload: openPayload{Body: h}}
	}
	wants := func(count int, why string) []Want {
		t.Helper()
		r.usableOpeners()
		if len(r.out.Want) != count {
			t.Fatalf("%s: %d openings are wanted, not %d", why, len(r.out.Want), count)
		}
		return r.out.Want
	}
	first := wants(needed, "none is here")
	if first[0].From != 2 {
		t.Errorf("hospital 1 begins with %d", first[0].From)
	}
	wants(needed, "all are coming")
	r.absent = NewSet(first[0].From)
	wants(needed+1, "one is away")
	r.fetched[first[1].Ref] = Chunks{{1}, {2}, {3}}
	wants(needed+1, "one has come")
	r.peers[first[1].From].opening.fault = "wrong"
	wants(needed+2, "that was wrong")
	r.peers[first[2].From].opening.fault = "wrong"
	r.tick += uint64(cfg.Description.Deadlines.Deal) // hospital 1 requests none of its own
	wants(n-1, "they do not come")
}

// TestCopiedRootWithWrongSize: a liar announces another hospital's content with a wrong size, which no hospital can
// serve. The right content is still fetched.
func TestCopiedRootWithWrongSize(t *testing.T) {
	const n, length = 7, 20_000
	cfg, scheme := largeRound(t, n, length)
	r, err := NewRound(cfg, scheme)
	require.NoError(t, err)
	right := Ref{Root: Hash{1}, Chunks: 3, Size: 8 * length}
	for p, ref := range map[Party]Ref{2: {right.Root, 3, right.Size - 1}, 3: {right.Root, 2, right.Size}, 4: {right.Root, 0, right.Size},
		5: right} {
		r.peers[p].opening = &openingState{payload: openPayload{Body: header{Part: ref}}}
	}
	r.usableOpeners()
	if len(r.out.Want) != 4 ||
		!slices.ContainsFunc(r.out.Want, func(w Want) bool { return w.From == 5 && w.Ref == right }) {
		t.Fatalf("hospital 1 wants %+v", r.out.Want)
	}
	require.NoError(t, r.applyEvent(Fetched{Ref: right, Source: Chunks{{1}, {2}, {3}}}))
	if here := r.usableOpeners(); here != NewSet(5) {
		t.Fatalf("it has %+v", here)
	}
}

// TestDealNameBindsRoundDealerAndParts: proofs of a deal are bound to its name, and so to the round, the dealer and all parts.
func TestDealNameBindsRoundDealerAndParts(t *testing.T) {
	h := header{Private: Hash{1}}
	names := map[Hash]bool{h.dealName(Hash{1}, 1): true, h.dealName(Hash{2}, 1): true, h.dealName(Hash{1}, 2): true,
		header{}.dealName(Hash{1}, 1): true}
	if len(names) != 4 {
		t.Fatal("round, dealer or parts are not in the name of a deal")
	}
}

// overwriting is a Source that uses the caller's buffer whenever it gets one.
type overwriting struct{ chunks Chunks }

func (s overwriting) Chunks() int                 { return len(s.chunks) }
func (s overwriting) Chunk(i int) ([]byte, error) { return s.ChunkInto(i, nil) }

func (s overwriting) ChunkInto(i int, buf []byte) ([]byte, error) {
	return append(buf[:0], s.chunks[i]...), nil
}

// RefsOf hashes several chunks at once, and reuses their buffers. Each part must still get its own leaves, in their order.
func TestRefsOfInterleavedPartsHaveTheirOwnLeaves(t *testing.T) {
	var sources []Source
	var want []Ref
	for part, count := range []int{20, 0, 3, 9, 8, 17} {
		var chunks Chunks
		var leaves []Hash
		var size uint64
		for i := range count {
			chunk := slices.Repeat([]byte{byte(part), byte(i)}, 500-i/16)
			chunks = append(chunks, chunk)
			leaves = append(leaves, Leaf(chunk))
			size += uint64(len(chunk))
		}
		sources = append(sources, overwriting{chunks})
		want = append(want, Ref{Root(leaves), uint32(count), size})
	}

	got, err := RefsOf(sources)
	require.NoError(t, err)
	if !slices.Equal(got, want) {
		t.Errorf("the parts are named %v, want %v", got, want)
	}
}

package protocol

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// postResult signs the hash of a sum, or that the sum is spoiled. It signs nothing if the next round will confirm the sum
// (Config.GoesOn). With f > 0 it also serves the sum, for hospitals that cannot reconstruct it (adoptResult).
func (r *Round) postResult(sum Vector, spoiled *Spoiled) error {
	if goesOn := r.cfg.GoesOn; spoiled == nil && r.t.Liars == 0 && goesOn != nil && goesOn(sum) {
		// Nobody signs this hash. A choice that was added up before the opening has the Merkle roots of the masked sum, so its ID
		// determines the sum, which need not be hashed again.
		hashed := sum
		if r.agreement.decided.presummed() {
			hashed = nil
		}
		r.result.sum = sum
		r.result.hash = hashed.hash(r.hash, r.agreement.decidedID)
		r.result.implicit = true
		r.changed = true
		return nil
	}

	p := resultPayload{Sum: sum.hash(r.hash, r.agreement.decidedID)}
	switch {
	case spoiled != nil:
		sum = nil
		r.result.spoiled = spoiled.Why
		p.Sum = spoiledHash(r.hash, r.agreement.decidedID)
	case r.t.Liars > 0:
		var err error
		if p.At, err = RefOf(vectorSource(sum)); err != nil {
			return err
		}
		r.out.Serve = append(r.out.Serve, Part{p.At, vectorSource(sum)})
	}

	r.result.sum = sum
	r.result.hash = p.Sum
	r.changed = true
	return r.broadcast(Slot{Phase: Combine}, p.encode())
}

// signers returns the hospitals that signed this result.
func (r *Round) signers(sum Hash) (set Set) {
	for p, peer := range r.peers {
		if slices.ContainsFunc(peer.results, func(v resultPayload) bool { return v.Sum == sum }) {
			set.Add(Party(p))
		}
	}
	return set
}

// adoptResult takes over a result that f+1 hospitals have signed, once this hospital has had time to reconstruct it itself. One of
// the signers is honest, so the result is correct. This is needed for liveness: by withholding its opening from some hospitals, or
// by equivocating, a Byzantine hospital can leave one without enough openings, and the others cannot form a quorum without that
// one.
func (r *Round) adoptResult() error {
	if r.t.Liars == 0 || r.result.hash != (Hash{}) || r.began[Open] == 0 ||
		r.tick-r.began[Open] < uint64(r.cfg.Description.Deadlines.Deal) {
		return nil
	}

	byResult := map[resultPayload]Set{}
	for p, peer := range r.peers {
		for _, v := range peer.results {
			set := byResult[v]
			set.Add(Party(p))
			byResult[v] = set
		}
	}

	for v, signers := range byResult {
		if signers.Len() <= r.t.Liars || v.Reason != "" {
			continue
		}
		if v.Sum == spoiledHash(r.hash, r.agreement.decidedID) {
			return r.postResult(nil, &Spoiled{"others have opened what cannot be a sum"})
		}

		content := r.fetch(signers.Parties()[0], v.At, nil)
		if content == nil {
			return nil
		}
		sum, err := readVector(content, r.cfg.Description.Length)
		if err != nil {
			return fmt.Errorf("read the sum that others signed: %w", err)
		}
		if sum != nil && sum.hash(r.hash, r.agreement.decidedID) == v.Sum {
			return r.postResult(sum, nil)
		}
	}
	return nil
}

// finish ends the round when the empty choice is decided, when a quorum has signed the same result or an abort, or when the sum
// needs no certificate because the next round confirms it.
func (r *Round) finish() error {
	if c := r.dealAgreement().decided; r.outcome == nil && c != nil && c.aborts() {
		r.endWithoutSet(c, r.dealAgreement().decidedID)
	}
	if r.outcome != nil || r.agreement.decided == nil {
		return nil
	}
	if r.agreement.decided.aborts() {
		r.endWithoutSet(r.agreement.decided, r.agreement.decidedID)
		return nil
	}

	if err := r.adoptResult(); err != nil {
		return err
	}

	aborts := 0
	reason := ""
	for p := range r.peers {
		for _, v := range r.peers[p].results {
			if v.Reason != "" {
				aborts++
				reason = v.Reason
			}
		}
	}

	c := r.agreement.decided
	q := r.t.Quorum()
	o := Outcome{Set: r.agreement.decidedID}
	switch {
	case r.result.implicit, r.result.hash != (Hash{}) && r.signers(r.result.hash).Len() >= q:
		o.Sum = r.result.sum
		o.Hash = r.result.hash
		o.Spoiled = r.result.spoiled
		for _, p := range r.resultSenders().Parties() {
			r.blameResult(p)
		}
	case aborts >= q:
		o.Aborted = reason
	default:
		return nil
	}

	o.Included = c.set().Parties()
	o.Holders = c.Holders.Parties()
	r.end(new(o))
	return nil
}

// abortIfStalled signs an abort if n−f−c openings have arrived and still give no sum after Deadlines.Stall. That can happen when a
// Byzantine dealer's invalid shares drew complaints too late. A result and an abort share one slot, so a quorum can sign only one
// of them.
func (r *Round) abortIfStalled(openings int) error {
	deadline := r.cfg.Description.Deadlines.Stall
	// Deadlines.Again sets Patient only if f = 0. Every deal is then valid, so missing openings are worth waiting for.
	if r.cfg.Description.Deadlines.Patient || r.cfg.Impatient && r.t.Liars == 0 {
		return nil
	}

	// The timeout starts here unless wantOpenings has started it. Adding one keeps tick 0 distinct from 0 for not started.
	if r.began[Open] == 0 {
		r.began[Open] = r.tick + 1
	}
	if deadline == 0 || openings < r.t.Parties-r.t.Missing() || r.tick+1-r.began[Open] < r.stallTimeout() {
		return nil
	}
	return r.broadcast(Slot{Phase: Combine}, resultPayload{Reason: "too few of the openings agree"}.encode())
}

// vectorSource is a Source that encodes a vector with eight bytes for each value.
type vectorSource Vector

const vectorChunk = ChunkSize / 8

func (v vectorSource) Chunks() int { return (len(v) + vectorChunk - 1) / vectorChunk }

func (v vectorSource) Chunk(i int) ([]byte, error) {
	if i < 0 || i >= v.Chunks() {
		return nil, fmt.Errorf("read chunk %d: there are only %d", i, v.Chunks())
	}

	values := v[i*vectorChunk : min((i+1)*vectorChunk, len(v))]
	chunk := make([]byte, 0, 8*len(values))
	for _, x := range values {
		chunk = binary.BigEndian.AppendUint64(chunk, uint64(x))
	}
	return chunk, nil
}

// readVector reads a vector of length values. It returns nil if the source has another length.
func readVector(s Source, length uint64) (Vector, error) {
	var v Vector
	for i := range s.Chunks() {
		chunk, err := s.Chunk(i)
		if err != nil {
			return nil, err
		}
		if len(chunk)%8 != 0 || uint64(len(v)+len(chunk)/8) > length {
			return nil, nil
		}
		for ; len(chunk) > 0; chunk = chunk[8:] {
			v = append(v, int64(binary.BigEndian.Uint64(chunk)))
		}
	}

	if uint64(len(v)) != length {
		return nil, nil
	}
	return v, nil
}

// hash returns the digest of a sum, bound to the round and the certified set.
func (v Vector) hash(description, set Hash) Hash {
	d := newDigest("consilium/sum/1")
	d.field(description[:])
	d.field(set[:])

	d.beginField(8 * len(v))
	buffer := make([]byte, 0, min(8*len(v), 8<<10))
	for i, x := range v {
		buffer = binary.BigEndian.AppendUint64(buffer, uint64(x))
		if len(buffer) == cap(buffer) || i == len(v)-1 {
			d.Write(buffer)
			buffer = buffer[:0]
		}
	}
	return Hash(d.Sum(nil))
}

// spoiledHash returns the hash that is signed in place of a spoiled sum's. It omits the reason, because all hospitals have
// reconstructed the same values.
func spoiledHash(description, set Hash) Hash {
	return Digest("consilium/spoiled/1", description[:], set[:])
}

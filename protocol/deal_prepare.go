package protocol

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"consilium/internal/base/cores"
)

// dealing is this hospital's own deal, with the secrets from which the same bytes are derived again after a crash.
type dealing struct {
	seed   Seed
	nonce  Hash
	update Vector
	keys   []boxKey // by recipient
	spare  Vector   // memory of the update, to be reused for the sum

	body       Body // as the scheme made it
	header     header
	leaves     []partyHash // salted hashes of the private parts
	paths      [][]Hash    // Merkle paths, by leaf
	commitment Hash
}

// boxKey is the symmetric key for one recipient's box, with its encapsulation. It is zero until the box is first sealed.
type boxKey struct {
	encapsulation []byte
	key           []byte
}

// drawDeal checks the range of the update, and draws the deal's randomness.
func (r *Round) drawDeal() error {
	if i := r.own.update.indexBeyond(int64(r.cfg.Description.Limit)); i >= 0 {
		return fmt.Errorf("value %d of the update is beyond the limit of the round", i)
	}

	d := &dealing{update: r.own.update}
	if _, err := io.ReadFull(r.cfg.Random, d.seed[:]); err != nil {
		return fmt.Errorf("draw a seed: %w", err)
	}
	if _, err := io.ReadFull(r.cfg.Random, d.nonce[:]); err != nil {
		return fmt.Errorf("draw a nonce: %w", err)
	}

	r.own.preparing = d
	return nil
}

// prepareDeal derives the deal and logs its secrets. It leaves r.own.deal nil while the scheme is computing in the background.
func (r *Round) prepareDeal() error {
	if r.own.preparing == nil {
		if err := r.drawDeal(); err != nil {
			return err
		}
	}

	d := r.own.preparing
	seed := d.seed // the end of the round may erase the original meanwhile
	body, err := r.compute(&r.own.dealTask, func(context.Context) (Body, error) { return r.scheme.Deal(d.update, seed) })
	if err != nil {
		return fmt.Errorf("deal: %w", err)
	}
	if body == nil {
		return nil
	}
	if err := r.completeDeal(d, *body); err != nil {
		return err
	}

	for _, record := range d.encode(r.updateWidth()) {
		r.saveSecret(record)
	}
	r.own.deal = d
	r.own.preparing = nil
	r.own.dealTask.result = nil // its public part has been spooled, and need not stay in memory
	r.own.update = nil
	return nil
}

// forgetUpdate erases the update once it is no longer needed, and keeps its memory for the sum. Erasure is best effort, as in
// Round.forget.
func (d *dealing) forgetUpdate() {
	cores.Spans(len(d.update), cores.Values, func(from, to int) { clear(d.update[from:to]) })
	if d.update != nil {
		d.spare = d.update
	}
	d.update = nil
}

// sumBuffer returns a zero vector of the given length. The first call reuses the memory of the erased update, if there is one.
func (d *dealing) sumBuffer(length uint64) Vector {
	if d == nil || uint64(len(d.spare)) != length {
		return make(Vector, length)
	}
	spare := d.spare
	d.spare = nil
	return spare
}

// forgetParts drops the update and the private parts, once no box or answer can be needed any more.
func (d *dealing) forgetParts() {
	d.forgetUpdate()
	for p := range d.body.Parts {
		if p != 0 {
			delete(d.body.Parts, p)
		}
	}
}

// deriveDeal computes the body of a deal, its proof and its commitment deterministically from the deal's secrets.
func (r *Round) deriveDeal(d *dealing) error {
	body, err := r.scheme.Deal(d.update, d.seed)
	if err != nil {
		return fmt.Errorf("deal: %w", err)
	}
	return r.completeDeal(d, body)
}

// completeDeal adds the proof and the commitment to the body that the scheme has dealt.
func (r *Round) completeDeal(d *dealing, body Body) (err error) {
	d.keys = make([]boxKey, r.t.Parties+1)
	if d.header, d.body, err = announce(body, r.cfg.Spool, r.inlineLimit(InlinePublic)); err != nil {
		return err
	}

	if err := d.commitToParts(); err != nil {
		return err
	}

	d.body.Name = d.header.dealName(r.hash, r.cfg.Self)
	if d.body.Public, err = r.scheme.Prove(d.body, d.seed); err != nil {
		return fmt.Errorf("prove the deal: %w", err)
	}
	d.header.Public = d.body.Public
	d.commitment = commitment(r.hash, r.cfg.Self, d.nonce, d.header.root())
	return nil
}

// commitToParts builds the Merkle tree over the salted private parts, and puts its root into the header.
func (d *dealing) commitToParts() error {
	var recipients []Party
	var parts []Source
	for _, p := range slices.Sorted(maps.Keys(d.body.Parts)) {
		if p > 0 {
			recipients = append(recipients, p)
			parts = append(parts, d.body.Parts[p])
		}
	}

	refs, err := RefsOf(parts)
	if err != nil {
		return fmt.Errorf("read a deal: %w", err)
	}

	d.leaves = nil
	d.paths = nil
	for i, p := range recipients {
		d.leaves = append(d.leaves, partyHash{p, refs[i].leaf(d.salt(p))})
	}
	if len(parts) > 0 {
		d.header.Private, d.paths = merkleTree(d.hashes())
	}
	return nil
}

func (d *dealing) hashes() []Hash {
	list := make([]Hash, len(d.leaves))
	for i, leaf := range d.leaves {
		list[i] = leaf.Hash
	}
	return list
}

// membership returns the Merkle proof for the part of hospital p.
func (d *dealing) membership(p Party) membership {
	i := slices.IndexFunc(d.leaves, func(leaf partyHash) bool { return leaf.Party == p })
	return membership{d.salt(p), d.paths[i]}
}

// salt derives the salt that makes the leaf of p's part a hiding commitment.
func (d *dealing) salt(p Party) Hash {
	return Digest("consilium/salt/1", d.seed[:], p.Append(nil))
}

// box returns the part for hospital p with its Merkle proof, encrypted to p.
func (r *Round) box(p Party) (Source, error) {
	if err := r.encapsulateKey(p); err != nil {
		return nil, err
	}
	d := r.own.deal
	aead, err := newAEAD(d.keys[p].key)
	if err != nil {
		return nil, err
	}
	return sealedBox{
		encapsulation: d.keys[p].encapsulation,
		membership:    d.membership(p).encode(),
		aead:          aead,
		content:       d.body.Parts[p],
	}, nil
}

// encapsulateKey creates the key of p's box on first use and logs it, so that the box has the same bytes after a restart.
func (r *Round) encapsulateKey(p Party) error {
	if r.own.deal.keys[p].encapsulation != nil {
		return nil
	}

	encapsulation, key, err := r.sealerFor(p).Seal(r.peers[p].key, sealInfo(r.hash, r.cfg.Self, p))
	if err != nil {
		return fmt.Errorf("seal a box for hospital %d: %w", p, err)
	}

	r.own.deal.keys[p] = boxKey{encapsulation, key}
	secret := make([]byte, 0, 16+len(encapsulation)+len(key))
	secret = p.Append(append(secret, secretBox))
	r.saveSecret(appendBytes(appendBytes(secret, encapsulation), key))
	return nil
}

// Kinds of secret records.
const (
	secretKey      byte = 1 // the round's private sealing key
	secretDealing  byte = 2 // seed and nonce of a deal, and the first values of its update
	secretBox      byte = 3 // the key of one box
	secretUpdate   byte = 4 // further values, in order
	secretLostLog  byte = 5 // earlier records were lost, and this hospital sits the round out
	secretRejoined byte = 6 // earlier records may have been lost: see Round.Rejoin
)

// valuesPerRecord limits the values of an update in one log record, so that the store never needs memory for a second copy of the
// update. With its head, a record just fits a size class of the allocator.
const valuesPerRecord = 8<<10 - 16

// updateWidth returns how many bytes a value of an update takes in a record.
func (r *Round) updateWidth() int {
	if r.cfg.Description.Limit < 1<<31 {
		return 4
	}
	return 8
}

// encode returns the log records of the deal's secrets, with width bytes for each value of the update.
func (d *dealing) encode(width int) [][]byte {
	records := make([][]byte, ceilDiv(len(d.update), valuesPerRecord))
	cores.Spans(len(records), cores.Values/valuesPerRecord, func(from, to int) {
		for i := from; i < to; i++ {
			head := []byte{secretUpdate}
			if i == 0 {
				head = slices.Concat([]byte{secretDealing}, d.seed[:], d.nonce[:])
			}
			values := d.update[i*valuesPerRecord : min((i+1)*valuesPerRecord, len(d.update))]
			records[i] = make([]byte, len(head)+width*len(values))
			values.PutWords(records[i][copy(records[i], head):], width)
		}
	})
	return records
}

// restoreUpdate reads the values of one record, and derives the deal again after the last of them. If the log ends earlier, nothing
// of the deal was sent, and the round continues without one.
func (r *Round) restoreUpdate(from *reader) error {
	d := r.own.restoring
	width := r.updateWidth()
	if d == nil || len(from.data)%width != 0 || len(d.update)+len(from.data)/width > cap(d.update) {
		return fmt.Errorf("values that belong to no deal")
	}

	for len(from.data) > 0 {
		if width == 4 {
			d.update = append(d.update, int64(int32(from.uint32())))
		} else {
			d.update = append(d.update, int64(from.uint64()))
		}
	}

	if len(d.update) < cap(d.update) {
		return nil
	}
	r.own.deal = d
	r.own.restoring = nil
	return r.deriveDeal(d)
}

// restoreSecret replays a secret record of the log.
func (r *Round) restoreSecret(data []byte) error {
	from := reader{data: data}
	switch kind := from.uint8(); kind {
	case secretKey:
		r.own.key = from.take(len(from.data))
	case secretDealing:
		r.own.restoring = &dealing{
			seed:   Seed(from.hash()),
			nonce:  from.hash(),
			update: make(Vector, 0, r.cfg.Description.Length),
		}
		return r.restoreUpdate(&from)
	case secretUpdate:
		return r.restoreUpdate(&from)
	case secretLostLog:
		r.own.lostLog = true
	case secretRejoined:
		r.own.rejoined = true
	case secretBox:
		p := from.party()
		key := boxKey{from.bytes(maxKey), from.bytes(KeySize)}
		if err := from.end(); err != nil {
			return err
		}
		if r.own.deal == nil || int(p) >= len(r.own.deal.keys) {
			return fmt.Errorf("there is no key of a box for hospital %d, since nothing was dealt to it", p)
		}
		r.own.deal.keys[p] = key
	default:
		return fmt.Errorf("unknown kind of secret %d", kind)
	}
	return from.end()
}

package scheme

import (
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"slices"

	"consilium/protocol"
	"consilium/sharing"
)

// Masked is the double-masking scheme of Bonawitz et al. (CCS 2017), without their server. Each pair of hospitals shares a pairwise
// mask, which one adds and the other subtracts, so that it cancels in the sum. Each hospital also adds a self mask.
//
// A deal holds verifiable shares of two secrets: s, the Diffie–Hellman key of the pairwise masks, and b, the seed of the self mask.
// The masked update follows once the hospitals have agreed on who masks. An opening holds shares of b for the hospitals in the set,
// which remove their self masks, and shares of s for those that dropped out, which remove the pairwise masks that no longer cancel.
// It never holds both for one hospital, since together they reveal its update.
//
// Any k colluding hospitals can recover an update, and k−1 learn nothing, under the Diffie–Hellman assumption in ristretto255 and
// the security of AES. Feldman commitments let each share be verified, so a wrong one convicts its sender. Nothing proves that a
// hospital masked its true update.
type Masked struct {
	self        protocol.Party
	n           int
	k           int
	f           int
	length      int
	ring        sharing.Ring
	description protocol.Hash
	chunk       int // bytes in every chunk of a masked update but the last

	shape *[]protocol.PartShape // behind a pointer, so that Masked stays comparable
}

var _ protocol.OpeningChecker = (*Masked)(nil)

// newMasked returns the scheme of hospital self for the round that d describes.
func newMasked(self protocol.Party, d protocol.Description) (*Masked, error) {
	t := d.Thresholds
	ring := sharing.Ring(d.Modulus)
	switch {
	case d.Length < 1:
		return nil, fmt.Errorf("an update has at least one value, not %d", d.Length)
	case int(self) < 1 || int(self) > t.Parties:
		return nil, fmt.Errorf("hospital %d is not in 1…%d", self, t.Parties)
	case ring != sharing.Ring32 && ring != sharing.Ring64:
		return nil, fmt.Errorf("scheme masked adds up modulo 2^32 or 2^64, not 2^%d", d.Modulus)
	case !d.Wraps && !ring.Fits(t.Parties, d.Limit):
		return nil, fmt.Errorf("sums of %d values of up to %d do not fit %d bits: take a wider modulus, or fewer fraction bits",
			t.Parties, d.Limit, ring)
	case d.MaskedChunk() == 0:
		return nil, fmt.Errorf("a vector of %d bytes cannot be sliced; at most %d", d.Length*uint64(ring.Size()), protocol.MaxPart)
	}

	s := &Masked{
		self:        self,
		n:           t.Parties,
		k:           t.Openings(),
		f:           t.Liars,
		length:      int(d.Length),
		ring:        ring,
		description: d.Hash(),
		chunk:       d.MaskedChunk(),
	}

	commitments := 2 * s.k * sharing.GroupSize
	shape := []protocol.PartShape{{
		Chunks: (commitments + protocol.ChunkSize - 1) / protocol.ChunkSize,
		Size:   uint64(commitments),
	}}
	for p := range s.n {
		shape = append(shape, protocol.PartShape{For: protocol.Party(p + 1), Chunks: 1, Size: 2 * sharing.GroupSize})
	}

	s.shape = &shape
	return s, nil
}

// Name returns "masked".
func (s *Masked) Name() string { return protocol.SchemeMasked }

// PartSize returns the size of an opening: a share for each hospital.
func (s *Masked) PartSize() uint64 { return sharing.GroupSize * uint64(s.n) }

// Shape lists the commitments for all hospitals, and two shares for each.
func (s *Masked) Shape(protocol.Party) []protocol.PartShape { return *s.shape }

// Indices of the pseudorandom streams that are expanded from a deal's seed.
const (
	streamPairSecret uint64 = iota // s
	streamSelfSecret               // b
)

// secrets derives this hospital's s and b, with their sharing polynomials.
func (s *Masked) secrets(seed protocol.Seed) (pair, self sharing.SharedSecret) {
	return sharing.NewSharedSecret(s.k, sharing.NewExpander(seed, streamPairSecret)),
		sharing.NewSharedSecret(s.k, sharing.NewExpander(seed, streamSelfSecret))
}

// Deal shares s and b. Part 0 holds the Feldman commitments to both polynomials, and part j the two shares of hospital j.
func (s *Masked) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	if len(update) != s.length {
		return protocol.Body{}, fmt.Errorf("deal: the update has %d values, and the round sums %d", len(update), s.length)
	}

	pair, self := s.secrets(seed)
	body := protocol.Body{Parts: map[protocol.Party]protocol.Source{0: inChunks(self.AppendCommitments(pair.AppendCommitments(nil)))}}
	for j := 1; j <= s.n; j++ {
		body.Parts[protocol.Party(j)] = protocol.Chunks{self.Share(j).Append(pair.Share(j).Append(nil))}
	}
	return body, nil
}

// inChunks cuts content into chunks.
func inChunks(content []byte) (chunks protocol.Chunks) {
	for len(content) > protocol.ChunkSize {
		chunks = append(chunks, content[:protocol.ChunkSize])
		content = content[protocol.ChunkSize:]
	}
	return append(chunks, content)
}

// commitments decodes the first count of a deal's k commitments to s and to b. The first of each list commits to the secret itself,
// and must not be the identity.
func (s *Masked) commitments(deal protocol.Body, count int) (pair, self []sharing.Commitment, err error) {
	content, err := readPart(deal.Parts[0], 2*s.k*sharing.GroupSize)
	if err != nil {
		return nil, nil, err
	}

	decode := func(from int) (list []sharing.Commitment) {
		for i := from; i < from+count && err == nil; i++ {
			var c sharing.Commitment
			c, err = sharing.DecodeCommitment(content[i*sharing.GroupSize : (i+1)*sharing.GroupSize])
			list = append(list, c)
		}
		if err == nil && list[0].IsZero() {
			err = fmt.Errorf("a secret is 0")
		}
		return list
	}

	pair = decode(0)
	self = decode(s.k)
	if err != nil {
		return nil, nil, &protocol.Invalid{Why: err.Error()}
	}
	return pair, self, nil
}

// readPart reads a whole part, and returns *Invalid unless it has exactly size bytes in full chunks.
func readPart(part protocol.Source, size int) ([]byte, error) {
	if part == nil || part.Chunks() != (size+protocol.ChunkSize-1)/protocol.ChunkSize {
		return nil, &protocol.Invalid{Why: fmt.Sprintf("not %d bytes", size)}
	}

	var content []byte
	for i := range part.Chunks() {
		chunk, err := part.Chunk(i)
		if err != nil {
			return nil, err
		}
		if len(chunk) != min(protocol.ChunkSize, size-len(content)) {
			return nil, &protocol.Invalid{Why: fmt.Sprintf("chunk %d has %d bytes", i, len(chunk))}
		}
		content = append(content, chunk...)
	}
	return content, nil
}

// Check verifies the given shares against the dealer's Feldman commitments.
func (s *Masked) Check(_ protocol.Party, deal protocol.Body) error {
	if len(deal.Public) > 0 {
		return &protocol.Invalid{Why: fmt.Sprintf("a deal of masks has no public bytes, this one has %d", len(deal.Public))}
	}

	pair, self, err := s.commitments(deal, s.k)
	if err != nil {
		return err
	}

	for p, part := range deal.Parts {
		if p == 0 {
			continue
		}
		shares, err := readPart(part, 2*sharing.GroupSize)
		if err != nil {
			return err
		}
		for i, commitments := range [][]sharing.Commitment{pair, self} {
			share, err := sharing.DecodeScalar(shares[i*sharing.GroupSize : (i+1)*sharing.GroupSize])
			if err != nil {
				return &protocol.Invalid{Why: err.Error()}
			}
			if !sharing.ShareCommitmentVarTime(commitments, int(p)).Opens(share) {
				return &protocol.Invalid{Why: fmt.Sprintf("the shares of hospital %d are not what was committed to", p)}
			}
		}
	}
	return nil
}

// Prove adds nothing: shares are verified against the commitments.
func (s *Masked) Prove(deal protocol.Body, _ protocol.Seed) ([]byte, error) { return deal.Public, nil }

// MostAnswers returns how many shares a dealer may publish.
func (s *Masked) MostAnswers() int { return maxAnswers(s.k, s.f) }

// Openers returns all hospitals: any k of them open a sum.
func (s *Masked) Openers() (protocol.Set, int) { return protocol.AllOf(s.n), s.k }

// maskKey derives the key of a mask by HKDF, bound to the round, to the set of maskers and to the mask's hospitals.
func (s *Masked) maskKey(secret []byte, joined protocol.Hash, what string, parties ...protocol.Party) [sharing.MaskKeySize]byte {
	label := []byte("consilium/mask/1/" + what)
	label = append(label, joined[:]...)
	for _, p := range parties {
		label = p.Append(label)
	}

	key, err := hkdf.Key(sha256.New, secret, s.description[:], string(label), sharing.MaskKeySize)
	if err != nil {
		panic("protocol: " + err.Error()) // the length is fixed
	}
	return [sharing.MaskKeySize]byte(key)
}

// pairMask returns the pairwise mask of two hospitals with the sign that it has in owner's update: the lower-numbered hospital adds
// it, and the higher subtracts it. undo selects its inverse.
func (s *Masked) pairMask(secret sharing.Scalar, public sharing.Commitment, joined protocol.Hash, owner, other protocol.Party,
	undo bool) sharing.Mask {
	key := s.maskKey(sharing.Agree(secret, public), joined, "pair", min(owner, other), max(owner, other))
	return sharing.NewMask(key, (owner > other) != undo)
}

// selfMask returns a hospital's self mask, or with undo its inverse.
func (s *Masked) selfMask(secret sharing.Scalar, joined protocol.Hash, owner protocol.Party, undo bool) sharing.Mask {
	return sharing.NewMask(s.maskKey(secret.Append(nil), joined, "self", owner), undo)
}

// Mask returns y = x + PRG(b) + Σ ±PRG(DH(s, sⱼ)), where j runs over the other hospitals that joined.
func (s *Masked) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	pair, self := s.secrets(seed)
	masks := []sharing.Mask{s.selfMask(self.Secret(), joined.JoinedID, s.self, false)}
	for _, deal := range joined.Joined {
		if deal.From == s.self {
			continue
		}
		// The first commitment, to the secret sⱼ itself, is the other hospital's Diffie–Hellman public key.
		public, _, err := s.commitments(deal.Body, 1)
		if err != nil {
			return protocol.Body{}, fmt.Errorf("agree with hospital %d: %w", deal.From, err)
		}
		masks = append(masks, s.pairMask(pair.Secret(), public[0], joined.JoinedID, s.self, deal.From, false))
	}

	return protocol.Body{Parts: map[protocol.Party]protocol.Source{0: maskedUpdate{s.ring, update, masks, s.chunk}}}, nil
}

// maskedUpdate is a Source that masks each chunk of an update on demand.
type maskedUpdate struct {
	ring   sharing.Ring
	update protocol.Vector
	masks  []sharing.Mask
	chunk  int // bytes
}

func (maskedUpdate) IsConcurrent() {}

func (u maskedUpdate) perChunk() int { return u.chunk / u.ring.Size() }

func (u maskedUpdate) Chunks() int { return (len(u.update) + u.perChunk() - 1) / u.perChunk() }

func (u maskedUpdate) Chunk(i int) ([]byte, error) { return u.ChunkInto(i, nil) }

func (u maskedUpdate) ChunkInto(i int, buf []byte) ([]byte, error) {
	if i < 0 || i >= u.Chunks() {
		return nil, fmt.Errorf("mask chunk %d: there are only %d", i, u.Chunks())
	}

	values := u.update[i*u.perChunk() : min((i+1)*u.perChunk(), len(u.update))]
	size := len(values) * u.ring.Size()
	lanes := slices.Grow(buf[:0], size)[:size]
	u.ring.Put(lanes, values)
	var m sharing.Masker
	m.Add(u.ring, lanes, i*u.chunk, u.masks)
	return lanes, nil
}

package scheme

import (
	"fmt"
	"slices"

	"consilium/protocol"
	"consilium/sharing"
)

// This file has the unmasking of scheme masked. As in [Masked], s is a hospital's Diffie–Hellman secret for its pairwise masks, and b the
// seed of its self mask.

// included returns the hospitals whose updates are in the set.
func included(set protocol.Certified) protocol.Set {
	var s protocol.Set
	for _, p := range set.Included {
		s.Add(p.From)
	}
	return s
}

// Open returns one share for each hospital that joined: of b if its update is in the set, and of s otherwise, never both. The
// public bytes identify the maskers, so that the opening can be verified later.
func (s *Masked) Open(set protocol.Certified, _ protocol.Seed) (protocol.Body, error) {
	in := included(set)
	var shares []byte
	for _, deal := range set.Joined {
		// A private part holds the share of s, followed by the share of b (see Masked).
		both, err := readPart(deal.Body.Parts[s.self], 2*sharing.GroupSize)
		if err != nil {
			return protocol.Body{}, fmt.Errorf("read the shares of hospital %d: %w", deal.From, err)
		}
		if in.Has(deal.From) {
			shares = append(shares, both[sharing.GroupSize:]...)
		} else {
			shares = append(shares, both[:sharing.GroupSize]...)
		}
	}

	return protocol.Body{Public: set.JoinedID[:], Parts: map[protocol.Party]protocol.Source{0: inChunks(shares)}}, nil
}

// shares decodes an opening into one share for each hospital that joined.
func (s *Masked) shares(set protocol.Certified, opening protocol.Body) ([]sharing.Scalar, error) {
	if string(opening.Public) != string(set.JoinedID[:]) {
		return nil, &protocol.Invalid{Why: "an opening of other masks"}
	}
	content, err := readPart(opening.Parts[0], len(set.Joined)*sharing.GroupSize)
	if err != nil {
		return nil, err
	}

	shares := make([]sharing.Scalar, len(set.Joined))
	for i := range shares {
		if shares[i], err = sharing.DecodeScalar(content[i*sharing.GroupSize : (i+1)*sharing.GroupSize]); err != nil {
			return nil, &protocol.Invalid{Why: err.Error()}
		}
	}
	return shares, nil
}

// CheckOpening verifies every share of an opening against its dealer's commitments, which the set must contain, and returns
// *Invalid for a wrong one.
func (s *Masked) CheckOpening(set protocol.Certified, opening protocol.Post) error {
	shares, err := s.shares(set, opening.Body)
	if err != nil {
		return err
	}

	in := included(set)
	for i, deal := range set.Joined {
		pair, self, err := s.commitments(deal.Body, s.k)
		if err != nil {
			return err
		}
		if in.Has(deal.From) {
			// For a hospital in the set the opened share is of b, so the commitments to b are the ones to check.
			pair = self
		}
		if !sharing.ShareCommitmentVarTime(pair, int(opening.From)).Opens(shares[i]) {
			return &protocol.Invalid{Why: fmt.Sprintf("a share of hospital %d's secret is not what that committed to", deal.From)}
		}
	}
	return nil
}

// Combine reconstructs the secrets from k openings, adds up the masked updates and removes the remaining masks. It needs all masked
// updates of the set, and the commitments of all hospitals that joined.
func (s *Masked) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	if len(set.Joined) == 0 || len(openings) < s.k {
		return nil, protocol.ErrMoreOpenings
	}
	for _, post := range slices.Concat(set.Joined, set.Included) {
		if post.Body.Parts[0] == nil {
			return nil, protocol.ErrMoreOpenings
		}
	}

	masks, err := s.remainingMasks(set, openings[:s.k])
	if err != nil {
		return nil, err
	}
	return s.addUp(set.Included, masks)
}

// remainingMasks returns the inverses of the masks that do not cancel in the sum: the self masks of the included hospitals, and
// their pairwise masks with those that dropped out.
func (s *Masked) remainingMasks(set protocol.Certified, openings []protocol.Post) ([]sharing.Mask, error) {
	in := included(set)
	secrets, public, err := s.reconstruct(set, openings)
	if err != nil {
		return nil, err
	}

	var masks []sharing.Mask
	for i, deal := range set.Joined {
		if in.Has(deal.From) {
			masks = append(masks, s.selfMask(secrets[i], set.JoinedID, deal.From, true))
			continue
		}
		for j, other := range set.Joined {
			if in.Has(other.From) {
				masks = append(masks, s.pairMask(secrets[i], public[j], set.JoinedID, other.From, deal.From, true))
			}
		}
	}
	return masks, nil
}

// reconstruct returns the opened secret of each hospital that joined, and its public key for pairwise masks. It verifies
// optimistically: each secret is checked against its commitment, and the single shares only if that fails.
func (s *Masked) reconstruct(set protocol.Certified, openings []protocol.Post) (secrets []sharing.Scalar, public []sharing.Commitment,
	err error) {
	in := included(set)
	xs := make([]int, len(openings))
	shares := make([][]sharing.Scalar, len(openings))
	for i, opening := range openings {
		xs[i] = int(opening.From)
		if shares[i], err = s.shares(set, opening.Body); err != nil {
			return nil, nil, blame(opening.From, err)
		}
	}

	lambda, err := sharing.LagrangeScalars(xs)
	if err != nil {
		return nil, nil, err
	}

	column := make([]sharing.Scalar, len(openings))
	for v, deal := range set.Joined {
		pair, self, err := s.commitments(deal.Body, 1)
		if err != nil {
			return nil, nil, fmt.Errorf("read the commitments of hospital %d: %w", deal.From, err)
		}

		for i := range column {
			column[i] = shares[i][v]
		}
		secret := sharing.Interpolate(lambda, column)
		committed := pair[0]
		if in.Has(deal.From) {
			committed = self[0]
		}

		if !committed.Opens(secret) {
			return nil, nil, s.findWrong(set, openings)
		}
		secrets = append(secrets, secret)
		public = append(public, pair[0])
	}
	return secrets, public, nil
}

// findWrong returns a *BadOpening for the first opening that fails verification.
func (s *Masked) findWrong(set protocol.Certified, openings []protocol.Post) error {
	for _, opening := range openings {
		if err := s.CheckOpening(set, opening); err != nil {
			return blame(opening.From, err)
		}
	}
	return fmt.Errorf("openings that are right reconstruct a wrong secret") // impossible, as the commitments are binding
}

// addUp adds up the masked updates and the inverse masks, chunk by chunk, so that the result is the only whole vector in memory.
func (s *Masked) addUp(updates []protocol.Post, masks []sharing.Mask) (protocol.Vector, error) {
	sum := make(protocol.Vector, s.length)
	buf := make([]byte, protocol.ChunkSize)
	var m sharing.Masker
	streams := make([]partReader, len(updates))
	for i, post := range updates {
		streams[i] = partReader{source: post.Body.Parts[0]}
	}

	perChunk := protocol.ChunkSize / s.ring.Size()
	for b := 0; b*perChunk < s.length; b++ {
		values := sum[b*perChunk : min((b+1)*perChunk, s.length)]
		lanes := buf[:len(values)*s.ring.Size()]
		clear(lanes)

		for i := range streams {
			content, err := streams[i].next(len(lanes))
			if err != nil {
				return nil, fmt.Errorf("read the masked update of hospital %d: %w", updates[i].From, err)
			}
			s.ring.AddTo(lanes, content, false)
		}

		m.Add(s.ring, lanes, b*protocol.ChunkSize, masks)
		s.ring.Values(values, lanes)
	}
	return sum, nil
}

// partReader reads a part as a byte stream, padded with zeros. It ignores chunk boundaries, so that a Byzantine hospital cannot
// stop the round by chunking its update irregularly.
type partReader struct {
	source   protocol.Source
	chunk    int
	rest     []byte // unread bytes of the current chunk
	chunkBuf []byte // storage of rest
	joinBuf  []byte // storage for reads that span chunks
}

// next returns the next n bytes. They are valid until the next call.
func (s *partReader) next(n int) ([]byte, error) {
	if err := s.fill(); err != nil {
		return nil, err
	}

	if len(s.rest) >= n {
		content := s.rest[:n]
		s.rest = s.rest[n:]
		return content, nil
	}

	s.joinBuf = append(s.joinBuf[:0], make([]byte, n)...)
	for got := 0; got < n; {
		if err := s.fill(); err != nil {
			return nil, err
		}
		if len(s.rest) == 0 {
			break
		}
		copied := copy(s.joinBuf[got:], s.rest)
		got += copied
		s.rest = s.rest[copied:]
	}
	return s.joinBuf, nil
}

// fill reads the next non-empty chunk if the current one is used up.
func (s *partReader) fill() (err error) {
	if s.chunkBuf == nil {
		s.chunkBuf = make([]byte, 0, protocol.ChunkSize)
	}

	for len(s.rest) == 0 && s.chunk < s.source.Chunks() && err == nil {
		s.rest, err = protocol.ReadChunk(s.source, s.chunk, s.chunkBuf)
		s.chunk++
	}
	return err
}

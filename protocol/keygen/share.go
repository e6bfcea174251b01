package keygen

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"

	"consilium/paillier"
)

// sharing is the last stage of a ceremony, which turns N into a threshold key. β, φ(N) and R are sums of the parties'
// contributions. One secure multiplication in a larger ring opens θ' = βφ(N) + N·R. That also serves as Boneh and Franklin's final
// test: θ' ≡ β·(1−p−q) mod N is a unit only if p+q−1 is.
type sharing struct {
	*ceremony
	n           *big.Int
	found       *Found
	root        []byte // this party's seed for the sharing
	leader      int
	commitments [][]byte // by party
	dealt       [][]byte // by party
	products    [][]byte // shares of θ', by party
	values      [][]byte // verification values, by party
}

// dealing holds a party's sharing polynomials.
type dealing struct {
	product [3][]*big.Int // of β, φ(N) and N·R: degrees t', t' and 2t'
	masks   []*big.Int    // f_R over the integers, degree k−1
}

// draw derives a party's polynomials from its seed. Its summand of φ(N) = N + 1 − p − q is −(pᵢ+qᵢ), to which the leader adds
// N + 1.
func (s *sharing) draw(root []byte, party int, own summands) dealing {
	random := newStream("consilium/keygen/1/sharing", root, s.n.Bytes())
	phi := new(big.Int).Add(own.p, own.q)
	if party == s.leader {
		phi.Sub(new(big.Int).Add(s.n, one), phi)
	} else {
		// The negative summand is represented modulo the ring's m.
		phi.Sub(s.thetaRing.m, phi)
	}

	beta := random.below(s.n)
	mask := random.integer(s.sizes.Mask)
	factorial := new(big.Int).MulRange(1, int64(s.parties))

	var d dealing
	d.product[0] = s.thetaRing.polynomial(random, beta, s.degree)
	d.product[1] = s.thetaRing.polynomial(random, phi, s.degree)
	d.product[2] = s.thetaRing.polynomial(random, new(big.Int).Mul(s.n, mask), 2*s.degree)

	// Over the integers the secret is shared times n!, so that Lagrange interpolation needs no division.
	d.masks = []*big.Int{factorial.Mul(factorial, mask)}
	for range s.threshold - 1 {
		d.masks = append(d.masks, random.integer(s.sizes.Coefficient))
	}
	return d
}

// maskBytes returns the encoded length of one party's summand of f_R(i).
func (s *sharing) maskBytes() int { return (s.sizes.Masked + 7) / 8 }

// deal returns a party's shares, by recipient.
func (s *sharing) deal(d dealing) [][]byte {
	to := make([][]byte, s.parties+1)
	for party := 1; party <= s.parties; party++ {
		for _, p := range d.product {
			to[party] = appendNumber(to[party], s.thetaRing.evaluate(p, party), s.thetaRing.bytes)
		}
		to[party] = appendNumber(to[party], horner(d.masks, party), s.maskBytes())
	}
	return to
}

// decodeShares decodes one recipient's message from deal.
func (s *sharing) decodeShares(data []byte) (product [3]*big.Int, mask *big.Int, err error) {
	if len(data) != 3*s.thetaRing.bytes+s.maskBytes() {
		return product, nil, fmt.Errorf("the message has the wrong length, %d bytes", len(data))
	}

	numbers, err := readNumbers(data[:3*s.thetaRing.bytes], 3, s.thetaRing.bytes, s.thetaRing.m)
	if err != nil {
		return product, nil, err
	}

	mask = new(big.Int).SetBytes(data[3*s.thetaRing.bytes:])
	if mask.BitLen() > s.sizes.Masked {
		return product, nil, errors.New("a share of R is out of range")
	}
	return [3]*big.Int(numbers), mask, nil
}

// thetaShare returns a party's share of θ' and its f_R(i), from the shares that it received.
func (s *sharing) thetaShare(dealt [][]byte) (product []byte, mask *big.Int, err error) {
	var sums [3]*big.Int
	mask = new(big.Int)
	for i := range sums {
		sums[i] = new(big.Int)
	}

	for party := 1; party <= s.parties; party++ {
		numbers, maskShare, err := s.decodeShares(dealt[party])
		if err != nil {
			return nil, nil, s.net.accuse(party, err.Error())
		}
		for i := range sums {
			sums[i] = s.thetaRing.reduce(sums[i].Add(sums[i], numbers[i]))
		}
		mask.Add(mask, maskShare)
	}

	theta := sums[0].Mul(sums[0], sums[1])
	return appendNumber(nil, s.thetaRing.reduce(theta.Add(theta, sums[2])), s.thetaRing.bytes), mask, nil
}

// share turns the found candidate into a threshold key, tests it, and saves it.
func (c *ceremony) share() error {
	c.report(StageShare, 0)
	f := c.state.Found
	s := &sharing{
		ceremony: c,
		n:        f.modulus(),
		found:    f,
		leader:   leader(f.Batch, c.parties),
	}
	public, err := paillier.NewPublicKey(s.n, c.config.MinBits)
	if err != nil {
		return err
	}

	theta, mask, err := s.openTheta()
	if err != nil {
		return err
	}
	if theta == nil {
		return s.identifyCheater(nil)
	}

	var verification []byte // stays empty if the received shares do not give a key share
	value, err := paillier.JointShare(s.n, s.sizes, s.parties, s.net.self(), mask, theta)
	if err == nil {
		verification = paillier.JointVerification(public, s.parties, value)
	}
	s.net.step = "verification values"
	if s.values, err = s.net.broadcast(verification); err != nil {
		return err
	}

	key, err := paillier.JoinKey(public, s.threshold, s.sizes, theta, s.values[1:])
	if err != nil {
		return s.identifyCheater(theta)
	}
	own, err := key.NewKeyShare(s.net.self(), value)
	if err != nil {
		return err // cannot happen: the verification value was computed from this share
	}

	ok, err := c.trial(key, own)
	if err != nil {
		return err
	}
	if !ok {
		return s.identifyCheater(theta)
	}

	c.state.Made = &Made{Key: key.Encode(), Share: own.Encode(), Transcript: append([]byte(nil), c.net.transcript[:]...)}
	return c.save()
}

// openTheta deals the sharings and opens θ'. It also returns this party's f_R(i). theta is nil if the opened shares are
// inconsistent or their value is out of range.
func (s *sharing) openTheta() (theta, mask *big.Int, err error) {
	if s.root, err = s.drawSeed(); err != nil {
		return nil, nil, err
	}
	s.net.step = "share"
	commitment := sha256.Sum256(s.root)
	if s.commitments, err = s.net.broadcast(commitment[:]); err != nil {
		return nil, nil, err
	}

	// A candidate is shared only once. A party can deal a β that is too large and stop when it has seen θ', which gives it some
	// fifty bits of φ(N). That is harmless once, but repetitions would reveal all of φ(N).
	s.state.Found = nil
	if err := s.save(); err != nil {
		return nil, nil, err
	}

	own, _ := s.summandsOf(s.found.Seeds, s.leader == s.net.self())
	if s.dealt, err = s.net.exchange(s.deal(s.draw(s.root, s.net.self(), own))); err != nil {
		return nil, nil, err
	}
	product, mask, err := s.thetaShare(s.dealt)
	if err != nil {
		return nil, nil, err
	}

	if s.products, err = s.net.commitAndReveal(product); err != nil {
		return nil, nil, err
	}

	shares := make([]*big.Int, s.parties+1)
	for party := 1; party <= s.parties; party++ {
		numbers, err := readNumbers(s.products[party], 1, s.thetaRing.bytes, s.thetaRing.m)
		if err != nil {
			return nil, nil, &CheatError{party, s.net.step, err.Error()}
		}
		shares[party] = numbers[0]
	}

	theta, err = s.thetaRing.reconstruct(shares, 2*s.degree)
	if err != nil || theta.BitLen() > s.sizes.Opened {
		return nil, nil, nil
	}
	return theta, mask, nil
}

// trial encrypts a public random value and reports whether the first k and the last k holders both decrypt it correctly.
func (c *ceremony) trial(key *paillier.ThresholdKey, own *paillier.KeyShare) (ok bool, err error) {
	c.report(StageTrial, 0)
	c.net.step = "trial decryption"
	random := newStream("consilium/keygen/1/trial", c.net.transcript[:])
	message := random.below(key.N())
	ciphertext, err := key.Encrypt(random, []*big.Int{message})
	if err != nil {
		return false, err
	}

	label := []byte("consilium/keygen/1/trial")
	partials, proof, err := key.PartialDecrypt(c.config.Random, own, ciphertext, label, c.net.session)
	if err != nil {
		return false, err
	}
	bodies, err := c.net.broadcast(append(partials.Encode(), key.EncodeDecryptionProof(proof)...))
	if err != nil {
		return false, err
	}

	var all []*paillier.Partials
	var proofs []*paillier.DecryptionProof
	for party := 1; party <= c.parties; party++ {
		partials, proof, err := decodeTrial(key, party, bodies[party])
		if err != nil {
			return false, &CheatError{party, c.net.step, err.Error()}
		}
		all = append(all, partials)
		proofs = append(proofs, proof)
	}
	for i, err := range key.VerifyAllPartials(ciphertext, all, proofs, label, c.net.session) {
		if err != nil {
			return false, &CheatError{i + 1, c.net.step, err.Error()}
		}
	}

	for _, chosen := range [][]*paillier.Partials{all[:c.threshold], all[c.parties-c.threshold:]} {
		opened, err := key.Combine(chosen)
		if err != nil || opened[0].Cmp(message) != 0 {
			return false, nil
		}
	}
	return true, nil
}

func decodeTrial(key *paillier.ThresholdKey, party int, data []byte) (*paillier.Partials, *paillier.DecryptionProof, error) {
	if len(data) != key.CiphertextSize()+key.DecryptionProofSize() {
		return nil, nil, fmt.Errorf("the message has the wrong length, %d bytes", len(data))
	}
	partials, err := key.DecodePartials(party, data[:key.CiphertextSize()])
	if err != nil {
		return nil, nil, err
	}
	proof, err := key.DecodeDecryptionProof(data[key.CiphertextSize():])
	return partials, proof, err
}

// identifyCheater finds the party that deviated during the sharing. It opens the seeds of the candidate, which makes the candidate
// useless.
func (s *sharing) identifyCheater(theta *big.Int) error {
	s.net.step = "open"
	bodies, err := s.net.broadcast(append(append([]byte(nil), s.root...), bytes.Join(s.found.Seeds, nil)...))
	if err != nil {
		return err
	}

	dealt := make([][][]byte, s.parties+1)
	for party := 1; party <= s.parties; party++ {
		own, err := s.decodeSeeds(party, bodies[party])
		if err != nil {
			return &CheatError{party, s.net.step, err.Error()}
		}
		dealt[party] = s.deal(s.draw(bodies[party][:seedSize], party, own))
	}

	if err := s.net.complain(dealt, s.dealt, nil, nil); err != nil {
		return err
	}
	return s.checkBroadcasts(theta, dealt)
}

// checkBroadcasts finds a party whose broadcasts do not follow from the recomputed dealings.
func (s *sharing) checkBroadcasts(theta *big.Int, dealt [][][]byte) error {
	masks := make([]*big.Int, s.parties+1)
	for party := 1; party <= s.parties; party++ {
		product, mask, err := s.thetaShare(messagesTo(dealt, party))
		if err != nil || !bytes.Equal(product, s.products[party]) {
			return &CheatError{party, "share", "its product is not that of the shares that it got"}
		}
		masks[party] = mask
	}

	if theta == nil || s.values == nil {
		return ErrUnexplained
	}

	public, err := paillier.NewPublicKey(s.n, s.config.MinBits)
	if err != nil {
		return err
	}
	for party := 1; party <= s.parties; party++ {
		var want []byte
		if value, err := paillier.JointShare(s.n, s.sizes, s.parties, party, masks[party], theta); err == nil {
			want = paillier.JointVerification(public, s.parties, value)
		}
		if !bytes.Equal(want, s.values[party]) {
			return &CheatError{party, "verification values", "its value is not that of the shares that it got"}
		}
	}
	return ErrUnexplained
}

// decodeSeeds checks a party's opened seeds, for the sharing and for the candidate, against their commitments, and returns its
// summands.
func (s *sharing) decodeSeeds(party int, data []byte) (summands, error) {
	hashes := s.found.Hashes[party-1]
	if len(data) != (1+len(hashes))*seedSize {
		return summands{}, fmt.Errorf("the message has the wrong length, %d bytes", len(data))
	}

	if root := sha256.Sum256(data[:seedSize]); !bytes.Equal(root[:], s.commitments[party]) {
		return summands{}, errNotCommitted
	}

	var seeds [][]byte
	for i, hash := range hashes {
		seed := data[(1+i)*seedSize : (2+i)*seedSize]
		if sum := sha256.Sum256(seed); !bytes.Equal(sum[:], hash) {
			return summands{}, errNotCommitted
		}
		seeds = append(seeds, seed)
	}

	own, _ := s.summandsOf(seeds, party == s.leader)
	return own, nil
}

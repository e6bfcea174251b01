package keygen

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"

	"consilium/paillier"
	"consilium/protocol/interactive"
)

// ceremony is one party's state in the distributed key generation.
type ceremony struct {
	*layout
	config Config
	net    *echoBroadcast
	state  Checkpoint
	result *Result
}

// Program returns one party's side of a ceremony, which sets result if it succeeds. Its errors include *CheatError, *DisputeError,
// *interactive.DifferentError and *MismatchError.
func Program(config Config, result *Result) interactive.Program {
	return func(channel *interactive.Channel) error {
		c, err := newCeremony(config, channel, result)
		if err != nil {
			return err
		}
		return c.run()
	}
}

func newCeremony(config Config, channel *interactive.Channel, result *Result) (*ceremony, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}

	l, err := newLayout(channel.Parties(), config.Threshold, config.Bits, config.Candidates)
	if err != nil {
		return nil, err
	}
	if err := config.Resume.Found.check(l); err != nil {
		return nil, fmt.Errorf("resume key generation: %w", err)
	}

	return &ceremony{
		layout: l,
		config: config,
		net:    newEchoBroadcast(channel),
		state:  config.Resume,
		result: result,
	}, nil
}

// MismatchError lists the parties whose configuration differs from this party's.
type MismatchError struct{ Parties []int }

func (e *MismatchError) Error() string {
	return fmt.Sprintf("parties %v were started for another key: another roster, length or version", e.Parties)
}

// run skips the stages that all parties completed in an earlier attempt, and runs the others.
func (c *ceremony) run() error {
	found, made, err := c.handshake()
	if err != nil {
		return err
	}

	if !made {
		// A key or a candidate that not all parties hold is useless, and is made again.
		c.state.Made = nil
		if !found {
			if err := c.search(); err != nil {
				return err
			}
		}
		if err := c.share(); err != nil {
			return err
		}
	}
	return c.endorse()
}

// helloSize is the length of a party's first message: the hash of its configuration, a nonce, and the digests of the Found and the
// Made in its checkpoint. The digest of a missing one is all zeros.
const helloSize = 4 * sha256.Size

// handshake compares the configurations and derives the session identifier. It reports whether all parties hold the same candidate,
// and the same key, from an earlier attempt.
func (c *ceremony) handshake() (found, made bool, err error) {
	c.report(StageMeet, 0)
	c.net.step = "meet"
	configuration := newStream("consilium/keygen/1/configuration", c.config.Context)
	for _, v := range []int{c.bits, c.threshold, c.candidates, c.parties} {
		configuration.write(binary.BigEndian.AppendUint32(nil, uint32(v)))
	}

	nonce, err := c.drawSeed()
	if err != nil {
		return false, false, err
	}
	own := append(configuration.bytes(sha256.Size), nonce...)
	own = append(own, c.state.Found.digest()...)
	own = append(own, c.state.Made.digest()...)
	all, err := c.net.broadcast(own)
	if err != nil {
		return false, false, err
	}

	found = c.state.Found != nil
	made = c.state.Made != nil
	var others []int
	for party := 1; party <= c.parties; party++ {
		hello := all[party]
		if len(hello) != helloSize || string(hello[:sha256.Size]) != string(own[:sha256.Size]) {
			others = append(others, party)
			continue
		}
		found = found && string(hello[2*sha256.Size:3*sha256.Size]) == string(c.state.Found.digest())
		made = made && string(hello[3*sha256.Size:]) == string(c.state.Made.digest())
	}
	if len(others) > 0 {
		return false, false, &MismatchError{others}
	}

	c.net.session = append([]byte(nil), c.net.transcript[:]...)
	return found, made, nil
}

// drawSeed reads a fresh seed from the configured source.
func (c *ceremony) drawSeed() ([]byte, error) {
	seed := make([]byte, seedSize)
	if _, err := io.ReadFull(c.config.Random, seed); err != nil {
		return nil, fmt.Errorf("read randomness: %w", err)
	}
	return seed, nil
}

// digest returns a hash of the public part of a found candidate.
func (f *Found) digest() []byte {
	if f == nil {
		return make([]byte, sha256.Size)
	}
	return digestOf(f.Session, f.Batch, f.N, f.Hashes)
}

func (m *Made) digest() []byte {
	if m == nil {
		return make([]byte, sha256.Size)
	}
	return digestOf(m.Key, m.Transcript)
}

func digestOf(values ...any) []byte {
	text, err := json.Marshal(values)
	if err != nil {
		panic("keygen: " + err.Error()) // byte slices and numbers always marshal
	}
	sum := sha256.Sum256(text)
	return sum[:]
}

// search tests batches until a candidate passes.
func (c *ceremony) search() error {
	c.state.Found = nil
	for number := 0; c.state.Found == nil; number++ {
		c.report(StageSearch, number)
		root, err := c.drawSeed()
		if err != nil {
			return err
		}

		b := &batch{layout: c.layout, net: c.net, number: number}
		b.own = deriveSeeds(root, c.net.session, c.net.self(), number, c.seeds)
		if err := c.runBatch(b); err != nil {
			return err
		}
		if err := c.save(); err != nil {
			return err
		}
	}
	return nil
}

// runBatch runs the steps of a batch, and records the chosen candidate in the checkpoint if there is one.
func (c *ceremony) runBatch(b *batch) error {
	chosen := -1
	err := b.sieve()
	if err == nil && !b.deviated {
		err = b.multiply()
	}
	if err == nil && !b.deviated {
		c.state.Products += b.count()
		c.state.Tested += len(b.withStatus(untested))
		chosen, err = b.choose()
	}
	if err != nil {
		return err
	}

	all, err := b.audit(chosen)
	if err != nil || chosen < 0 {
		return err
	}

	indexes := b.seedIndexes(b.picks, chosen)
	f := &Found{
		Session: c.net.session,
		Batch:   b.number,
		N:       b.moduli[chosen].Bytes(),
		Seeds:   b.own.at(indexes),
	}
	for party := 1; party <= b.parties; party++ {
		var hashes [][]byte
		for _, place := range indexes {
			hashes = append(hashes, all[party].hashes[place][:])
		}
		f.Hashes = append(f.Hashes, hashes)
	}
	c.state.Found = f
	return nil
}

func (c *ceremony) save() error {
	if c.config.Save == nil {
		return nil
	}
	if err := c.config.Save(c.state); err != nil {
		return fmt.Errorf("save checkpoint: %w", err)
	}
	return nil
}

func (c *ceremony) report(stage Stage, batch int) {
	if c.config.Report == nil {
		return
	}
	p := Progress{
		Stage:    stage,
		Batch:    batch,
		Products: c.state.Products,
		Tested:   c.state.Tested,
	}
	p.ExpectedProducts, p.ExpectedTested = c.expected()
	c.config.Report(p)
}

// endorse exchanges signatures on the key, and sets the result.
func (c *ceremony) endorse() error {
	c.report(StageEndorse, 0)
	c.net.step = "confirm"

	made := c.state.Made
	key, err := paillier.DecodeThresholdKey(made.Key, c.config.MinBits)
	if err != nil {
		return err
	}
	var share *paillier.KeyShare
	if len(made.Share) > 0 {
		if share, err = key.DecodeKeyShare(made.Share); err != nil {
			return err
		}
	}

	// An endorsement may bind its signer permanently, so the parties sign only after all have confirmed that they saved the same
	// key.
	all, err := c.net.broadcast(made.digest())
	if err != nil {
		return err
	}
	for party := 1; party <= c.parties; party++ {
		if string(all[party]) != string(made.digest()) {
			return &CheatError{party, c.net.step, "it has another key"}
		}
	}

	var own []byte
	if c.config.Endorse != nil {
		if own, err = c.config.Endorse(key, made.Transcript); err != nil {
			return fmt.Errorf("sign the key: %w", err)
		}
	}

	c.net.step = "endorse"
	endorsements, err := c.net.broadcast(own)
	if err != nil {
		return err
	}
	for party := 1; party <= c.parties && c.config.Verify != nil; party++ {
		if err := c.config.Verify(party, key, made.Transcript, endorsements[party]); err != nil {
			return &CheatError{party, c.net.step, err.Error()}
		}
	}

	*c.result = Result{
		Key:          key,
		Share:        share,
		Transcript:   made.Transcript,
		Endorsements: endorsements,
		Products:     c.state.Products,
		Tested:       c.state.Tested,
	}
	c.report(StageDone, 0)
	return nil
}

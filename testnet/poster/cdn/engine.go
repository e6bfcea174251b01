package cdn

import (
	"cmp"
	"fmt"
	"io"
	"math/big"

	"consilium/paillier"
	"consilium/protocol/interactive"
)

// DefaultHiding is how many bits longer a mask is than what it hides.
const DefaultHiding = 64

// Config has one party's key and source of randomness.
type Config struct {
	Key       *paillier.ThresholdKey
	Share     *paillier.KeyShare
	Encryptor *paillier.Encryptor // the same for all parties
	Random    io.Reader           // cryptographic, of this party alone
	Hiding    int                 // 0: DefaultHiding
}

// Engine is one party's end of a computation. All parties call the same methods in the same order.
type Engine struct {
	Config
	channel *interactive.Channel
	n       int
	plain   bool
	stock   []*mask
	// Decryptions counts the ciphertexts that were decrypted jointly.
	Decryptions int
}

// New begins a computation.
func New(c *interactive.Channel, cfg Config) (*Engine, error) {
	cfg.Hiding = cmp.Or(cfg.Hiding, DefaultHiding)
	switch {
	case cfg.Key == nil || cfg.Share == nil || cfg.Encryptor == nil || cfg.Random == nil:
		return nil, fmt.Errorf("begin computing: the Config is incomplete: set its Key, Share, Encryptor and Random")
	case c.Parties() < 2 || c.Parties() > cfg.Key.Holders() || cfg.Share.Holder() != c.Self():
		return nil, fmt.Errorf("begin computing: party %d of %d holds share %d of %d, but each party needs the share with its own "+
			"number, and there must be from 2 parties to as many as shares", c.Self(), c.Parties(), cfg.Share.Holder(),
			cfg.Key.Holders())
	}
	return &Engine{Config: cfg, channel: c, n: c.Parties()}, nil
}

// Clear returns an engine that computes the same numbers in the clear. Each has a bound for its distance from n parties' result.
// Truncation rounds to the nearest. The engine refuses numbers that leave their declared range.
func Clear(n int) *Engine { return &Engine{n: n, plain: true} }

// Vector is a list of fixed-point numbers. It has ciphertexts, and after [Engine.Truncate] also additive shares of the same numbers, which
// the first factor of a product needs. In the engine that [Clear] makes it has the numbers themselves, with error bounds.
type Vector struct {
	Bits int // fraction bits

	encrypted *paillier.Ciphertexts
	shares    []*big.Int // this party's: all parties' add up to the numbers; nil for none
	shareBits int        // no share is longer

	clear []*big.Int // in the clear
	off   []float64  // bounds, in units of the last place
}

// Len returns how many numbers there are.
func (v *Vector) Len() int {
	if v.encrypted == nil {
		return len(v.clear)
	}
	return v.encrypted.Len()
}

// GarbledError says that a party sent something that no honest party can send.
type GarbledError struct {
	Party int
	Why   error
}

func (e *GarbledError) Error() string {
	return fmt.Sprintf("party %d sent a malformed message: %v", e.Party, e.Why)
}

func (e *GarbledError) Unwrap() error { return e.Why }

// exchange posts ciphertexts, and returns those of all parties, by party from 1.
func (e *Engine) exchange(own *paillier.Ciphertexts) ([]*paillier.Ciphertexts, error) {
	bodies, err := e.channel.Tell(own.Encode())
	if err != nil {
		return nil, err
	}
	all := make([]*paillier.Ciphertexts, e.n+1)
	for party := 1; party <= e.n; party++ {
		if party == e.channel.Self() {
			all[party] = own
			continue
		}
		if all[party], err = e.Key.DecodeCiphertexts(bodies[party]); err == nil && all[party].Len() != own.Len() {
			err = fmt.Errorf("it has %d ciphertexts instead of %d", all[party].Len(), own.Len())
		}
		if err != nil {
			return nil, &GarbledError{party, err}
		}
	}
	return all, nil
}

// exchangeSum posts ciphertexts, and returns the sums over all parties.
func (e *Engine) exchangeSum(own *paillier.Ciphertexts) (*paillier.Ciphertexts, error) {
	all, err := e.exchange(own)
	if err != nil {
		return nil, err
	}
	sum := all[1]
	for _, c := range all[2:] {
		if sum, err = sum.Add(c); err != nil {
			return nil, err
		}
	}
	return sum, nil
}

// Sum encrypts one list of each party and adds the lists up, so no party knows the result. In the clear, own is the sum.
func (e *Engine) Sum(bits int, own []*big.Int) (*Vector, error) {
	if e.plain {
		return &Vector{Bits: bits, clear: own, off: make([]float64, len(own))}, nil
	}
	c, _, err := e.Encryptor.Encrypt(e.Random, e.modN(own))
	if err != nil {
		return nil, err
	}
	sum, err := e.exchangeSum(c)
	if err != nil {
		return nil, fmt.Errorf("add up encryptions: %w", err)
	}
	return &Vector{Bits: bits, encrypted: sum}, nil
}

// modN converts integers of any sign to [0, N).
func (e *Engine) modN(values []*big.Int) []*big.Int {
	n := e.Key.N()
	out := make([]*big.Int, len(values))
	for i, v := range values {
		out[i] = new(big.Int).Mod(v, n)
	}
	return out
}

// plus adds numbers that all parties know.
func (e *Engine) plus(c *paillier.Ciphertexts, constants []*big.Int) (*paillier.Ciphertexts, error) {
	known, err := e.Key.Constants(e.modN(constants))
	if err != nil {
		return nil, err
	}
	return c.Add(known)
}

// decrypt opens ciphertexts to all parties, as numbers in [0, N).
func (e *Engine) decrypt(c *paillier.Ciphertexts) ([]*big.Int, error) {
	own, err := e.Key.PartialDecryptUnproved(e.Share, c)
	if err != nil {
		return nil, err
	}
	e.Decryptions += c.Len()
	bodies, err := e.channel.Tell(own.Encode())
	if err != nil {
		return nil, err
	}
	var partials []*paillier.Partials
	for party := 1; party <= e.Key.Threshold(); party++ {
		p := own
		if party != e.channel.Self() {
			if p, err = e.Key.DecodePartials(party, bodies[party]); err == nil && p.Len() != c.Len() {
				err = fmt.Errorf("it has %d partial decryptions instead of %d", p.Len(), c.Len())
			}
			if err != nil {
				return nil, &GarbledError{party, err}
			}
		}
		partials = append(partials, p)
	}
	return e.Key.Combine(partials)
}

// Linear returns Σ weight·v over the terms of each row, plus a constant. The result is shared if v is.
func (e *Engine) Linear(v *Vector, rows [][]paillier.Term, constants []*big.Int) (*Vector, error) {
	out := &Vector{Bits: v.Bits}
	if e.plain {
		for i, row := range rows {
			sum := new(big.Int).Set(constants[i])
			off := 0.0
			for _, t := range row {
				sum.Add(sum, new(big.Int).Mul(t.Weight, v.clear[t.Index]))
				off += absolute(t.Weight) * v.off[t.Index]
			}
			out.clear = append(out.clear, sum)
			out.off = append(out.off, off)
		}
		return out, nil
	}

	c, err := v.encrypted.CombineVarTime(rows)
	if err != nil {
		return nil, err
	}
	if out.encrypted, err = e.plus(c, constants); err != nil || v.shares == nil {
		return out, err
	}
	// Apply the same map to this party's additive shares. Only party 1 adds the constant, so that it enters their sum once.
	for i, row := range rows {
		sum := new(big.Int)
		if e.channel.Self() == 1 {
			sum.Set(constants[i])
		}
		bits := constants[i].BitLen()
		for _, t := range row {
			sum.Add(sum, new(big.Int).Mul(t.Weight, v.shares[t.Index]))
			bits = max(bits, t.Weight.BitLen()+v.shareBits)
		}
		out.shares = append(out.shares, sum)
		// Each addition lengthens the largest term by at most one bit.
		out.shareBits = max(out.shareBits, bits+len(row)+1)
	}
	return out, nil
}

// Join concatenates vectors with the same number of fraction bits.
func (e *Engine) Join(list ...*Vector) (*Vector, error) {
	out := *list[0]
	for _, v := range list[1:] {
		if v.Bits != out.Bits {
			return nil, fmt.Errorf("vectors with %d and %d fractional bits cannot be joined: bring them to one scale first", out.Bits, v.Bits)
		}
		if e.plain {
			// The capacity is cut, so that append copies and the first vector stays as it is.
			out.clear = append(out.clear[:len(out.clear):len(out.clear)], v.clear...)
			out.off = append(out.off[:len(out.off):len(out.off)], v.off...)
			continue
		}
		var err error
		if out.encrypted, err = out.encrypted.Join(v.encrypted); err != nil {
			return nil, err
		}
		out.shares = nil
	}
	return &out, nil
}

func absolute(v *big.Int) float64 {
	f, _ := new(big.Float).SetInt(v).Float64()
	return max(f, -f)
}

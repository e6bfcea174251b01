package trainer

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

// Secrets holds what a hospital derives from its identity for one study: the seeds of its program's random numbers and of its rounding.
type Secrets struct {
	seed []byte
	// rounding seeds the stochastic rounding. It is the same in all studies, so that a study which repeats another reaches exactly
	// the same models. The guard against differencing (see Plan.Aggregate) recognises a repeated sum only by its model.
	rounding []byte
}

// NewSecrets derives a hospital's secrets. members has the roster's keys, and study identifies the study.
func NewSecrets(identity ed25519.PrivateKey, members []ed25519.PublicKey, study []byte) (*Secrets, error) {
	if !slices.ContainsFunc(members, func(m ed25519.PublicKey) bool { return m.Equal(identity.Public()) }) {
		return nil, errors.New("this hospital's key is not in the roster")
	}
	return &Secrets{derive(identity.Seed(), "consilium/program seed/1 %x", study), derive(identity.Seed(), "consilium/rounding/1")}, nil
}

// secrets returns the hospital's secrets, or fresh ones if it has no identity. The seed also depends on the rows: a study that is
// run again on another table must not add the same noise, which would cancel in the difference.
func (cfg Config) secrets() Secrets {
	if cfg.Secrets == nil {
		return Secrets{[]byte(rand.Text()), []byte(rand.Text())}
	}
	return Secrets{derive(cfg.Secrets.seed, "rows %s", digest(cfg.Rows)), cfg.Secrets.rounding}
}

// roundSeeds returns the seeds of a round, which a restart repeats. The short one is below 2³¹, as most generators require, and
// can be found by search. The long one has 256 bits, in hexadecimal, and is independent of it.
func (s Secrets) roundSeeds(round int) (short uint64, long string) {
	short = uint64(binary.LittleEndian.Uint32(derive(s.seed, "short %d", round)) >> 1)
	return short, hex.EncodeToString(derive(s.seed, "long %d", round))
}

// derive returns the HMAC-SHA-256 of a formatted label, as a key for one purpose.
func derive(key []byte, format string, args ...any) []byte {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, format, args...)
	return mac.Sum(nil)
}

package trainer

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"consilium/node/internal/gate"
)

// Secrets holds what a hospital derives from its identity for one study: the seeds of its program's random numbers, and the keys
// that hide a metric which too few hospitals have.
type Secrets struct {
	seed []byte
	keys *gate.Keys
}

// NewSecrets derives a hospital's secrets. members has the roster's keys in its order, and study identifies the study.
func NewSecrets(identity ed25519.PrivateKey, members []ed25519.PublicKey, study []byte) (*Secrets, error) {
	keys, err := gate.NewKeys(identity, members, study)
	if err != nil {
		return nil, err
	}
	return &Secrets{derive(identity.Seed(), "consilium/program seed/1 %x", study), keys}, nil
}

// secrets returns the hospital's secrets, or fresh ones if it has no identity. The seed also depends on the rows: a study that is
// run again on another table must not add the same noise, which would cancel in the difference.
func (cfg Config) secrets(parties int) Secrets {
	if cfg.Secrets != nil {
		return Secrets{derive(cfg.Secrets.seed, "rows %s", digest(cfg.Rows)), cfg.Secrets.keys}
	}

	s := Secrets{seed: []byte(rand.Text())}
	if cfg.Number >= 1 && cfg.Number <= parties {
		s.keys = gate.PublicPads(cfg.Number, parties)
	}
	return s
}

// roundSeeds returns the seeds of a round, which a restart repeats. The short one is below 2³¹, as most generators require, and
// can be found by search. The long one has 256 bits, in hexadecimal, and is independent of it.
func (s Secrets) roundSeeds(round int) (short uint64, long string) {
	short = uint64(binary.LittleEndian.Uint32(derive(s.seed, "short %d", round)) >> 1)
	return short, hex.EncodeToString(derive(s.seed, "long %d", round))
}

func derive(key []byte, format string, args ...any) []byte {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, format, args...)
	return mac.Sum(nil)
}

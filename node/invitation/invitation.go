package invitation

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/multiformats/go-multiaddr"

	"consilium/node/roster"
)

// Invitation lets one hospital join a federation, once. It is a bearer token: whoever has it can use it.
type Invitation struct {
	Secret  ed25519.PrivateKey // made for this invitation alone
	By      string             // the hospital that invites
	ByKey   ed25519.PublicKey
	Address string    // multiaddress of the inviting hospital
	Name    string    // of the invited hospital
	Until   time.Time // in whole seconds
}

const (
	prefix  = "hn1-"
	maxText = 8192 // bytes, with all that a mail program may have added
)

// anyVersion matches the prefix of invitations of all versions.
var anyVersion = regexp.MustCompile(`hn\d+-`)

// New makes an invitation with a fresh key.
func New(by string, byKey ed25519.PublicKey, address, name string, until time.Time) (*Invitation, error) {
	_, secret, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	i := &Invitation{secret, by, byKey, address, name, until.UTC().Truncate(time.Second)}
	_, err = Decode(i.String()) // validates the names and the address as the recipient will
	return i, err
}

// Public returns the key that the inviting hospital admits.
func (i *Invitation) Public() ed25519.PublicKey { return i.Secret.Public().(ed25519.PublicKey) }

// String returns the line that people send: hn1-… of about 200 characters. It encodes the secret's seed, the inviter's key, the
// expiry in 4 bytes of Unix time, and then By, Name and Address, each after a byte with its length.
func (i *Invitation) String() string {
	b := append(append([]byte{}, i.Secret.Seed()...), i.ByKey...)
	b = binary.BigEndian.AppendUint32(b, uint32(i.Until.Unix()))
	var where []byte
	if a, err := multiaddr.NewMultiaddr(i.Address); err == nil {
		where = a.Bytes()
	}
	for _, part := range [][]byte{[]byte(i.By), []byte(i.Name), where} {
		b = append(append(b, byte(len(part))), part...)
	}
	return roster.EncodeArmor(prefix, b)
}

var errAltered = errors.New("this invitation was cut off or altered on its way: copy the whole line again, from hn1- to its end, or ask " +
	"for another one")

// Decode reads an invitation as people paste it. Capitals, line breaks, punctuation and invisible characters do not matter.
func Decode(text string) (*Invitation, error) {
	if len(text) > maxText {
		return nil, errAltered
	}
	b, err := roster.DecodeArmor(prefix, text)
	switch {
	case errors.Is(err, roster.ErrNoPrefix) && anyVersion.MatchString(roster.NormaliseArmor(text)):
		return nil, errors.New("this invitation comes from another version of the program: install the version that the inviting " +
			"hospital runs")
	case errors.Is(err, roster.ErrNoPrefix):
		return nil, errors.New("this is not an invitation: expected one line that begins with hn1-")
	case err != nil:
		return nil, errAltered
	}

	i, err := parse(b)
	if err == nil && i.String() != roster.EncodeArmor(prefix, b) {
		err = errors.New("its encoding is not canonical")
	}
	if err != nil {
		return nil, fmt.Errorf("this is not an invitation: %w; ask for another one", err)
	}
	return i, nil
}

// parse reads the content of an invitation after its checksum was verified.
func parse(b []byte) (*Invitation, error) {
	const fixed = ed25519.SeedSize + ed25519.PublicKeySize + 4
	if len(b) < fixed {
		return nil, fmt.Errorf("it has %d bytes, and needs more than %d", len(b), fixed)
	}

	i := &Invitation{Secret: ed25519.NewKeyFromSeed(b[:ed25519.SeedSize]), ByKey: bytes.Clone(b[ed25519.SeedSize : fixed-4])}
	i.Until = time.Unix(int64(binary.BigEndian.Uint32(b[fixed-4:])), 0).UTC()

	var parts [3][]byte
	for at, rest := 0, b[fixed:]; at < len(parts); at++ {
		if len(rest) == 0 || len(rest) <= int(rest[0]) {
			return nil, errors.New("it is truncated")
		}
		end := 1 + int(rest[0])
		parts[at] = rest[1:end]
		rest = rest[end:]
		if at == len(parts)-1 && len(rest) > 0 {
			return nil, errors.New("it has trailing bytes")
		}
	}

	where, err := multiaddr.NewMultiaddrBytes(parts[2])
	if err != nil {
		return nil, fmt.Errorf("its address: %w", err)
	}
	i.By = string(parts[0])
	i.Name = string(parts[1])
	i.Address = where.String()
	return i, errors.Join(roster.CheckName(i.By), roster.CheckName(i.Name), roster.CheckAddress(i.Address))
}

package invitation

import (
	"errors"
	"strings"

	"golang.org/x/crypto/scrypt"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

const (
	codeDomain = "consilium/code/1"
	codeBytes  = 10 // 80 bits
)

// Code returns a short authentication string of a roster, to be compared in a telephone call: 16 letters and digits in four groups.
// An attacker who replaces invitations in transit needs two rosters with the same code. By the birthday bound that takes about 2⁴⁰
// trials for 80 bits, and scrypt makes each cost 0.4 s and 128 MiB.
func Code(hash protocol.Hash) (string, error) {
	// scrypt's cost N is 2^identity.CodeScryptCost, with the usual block size r = 8 and parallelism p = 1. The domain serves as the salt.
	key, err := scrypt.Key(hash[:], []byte(codeDomain), 1<<identity.CodeScryptCost, 8, 1, codeBytes)
	if err != nil {
		return "", err
	}
	text := roster.ArmorLetters.EncodeToString(key)
	return strings.Join([]string{text[:4], text[4:8], text[8:12], text[12:]}, " "), nil
}

// ReadCode reads a code as people type it, and returns it as Code does.
func ReadCode(typed string) (string, error) {
	text := strings.ToLower(strings.NewReplacer(" ", "", "-", "", "\t", "").Replace(typed))
	if data, err := roster.ArmorLetters.DecodeString(text); err != nil || len(data) != codeBytes || roster.ArmorLetters.EncodeToString(data) != text {
		return "", errors.New("a code has four groups of four letters or digits, without 0, 1, l or o, such as k7mq-2f4d-x3za-9w5t")
	}
	return strings.Join([]string{text[:4], text[4:8], text[8:12], text[12:]}, " "), nil
}

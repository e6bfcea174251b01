package identity

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"consilium/paillier"
)

// maxBackup bounds a backup that is read: a share has a few kilobytes.
const maxBackup = 1 << 20

// SealShare encrypts a hospital's Paillier key share for `keys backup`, in the ASCII armor of age (age-encryption.org/v1).
func SealShare(s *paillier.KeyShare, recipients ...age.Recipient) ([]byte, error) {
	var out bytes.Buffer
	text := armor.NewWriter(&out)
	w, err := age.Encrypt(text, recipients...)
	if err != nil {
		return nil, fmt.Errorf("encrypt the share: %w", err)
	}
	if _, err := w.Write(EncodeShare(s)); err != nil {
		return nil, fmt.Errorf("encrypt the share: %w", err)
	}
	if err := errors.Join(w.Close(), text.Close()); err != nil {
		return nil, fmt.Errorf("encrypt the share: %w", err)
	}
	return out.Bytes(), nil
}

// UnsealShare decrypts what SealShare made, and verifies the share against the public key.
func UnsealShare(data []byte, key *paillier.ThresholdKey, identities ...age.Identity) (*paillier.KeyShare, error) {
	if len(data) > maxBackup {
		return nil, fmt.Errorf("the file is too large for the backup of a key share (%d bytes, limit %d): use the file that `keys "+
			"backup` wrote", len(data), maxBackup)
	}
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte(armor.Header)) {
		return nil, errors.New("it is not the backup of a share, which begins with " + armor.Header)
	}

	r, err := age.Decrypt(armor.NewReader(bytes.NewReader(data)), identities...)
	if wrong := (*age.NoIdentityMatchError)(nil); errors.As(err, &wrong) {
		return nil, errors.New("decrypt the backup: it is for another key or passphrase")
	}
	var text []byte
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(r, maxBackup))
	}
	if err != nil {
		return nil, errors.New("decrypt the backup: it is damaged, or cut short")
	}
	return ParseShare(text, key)
}

// Passphrase returns the age recipient and identity for a passphrase. Each use runs scrypt for about a second. The passphrase should
// still be long, since whoever copies a backup can guess offline.
func Passphrase(text string) (age.Recipient, age.Identity, error) {
	text = strings.TrimRight(text, "\r\n")
	if len(text) < 12 {
		return nil, nil, errors.New("the passphrase has fewer than 12 characters")
	}
	recipient, err := age.NewScryptRecipient(text)
	if err != nil {
		return nil, nil, err
	}
	recipient.SetWorkFactor(BackupScryptCost) // log₂ of scrypt's cost N
	own, err := age.NewScryptIdentity(text)
	return recipient, own, err
}

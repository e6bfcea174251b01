package policy

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/disclosure"
	"consilium/node/identity"
)

// SecretsFile, in a home, has a secret key of 32 bytes for pseudorandom draws among the patients, such as who is in the test set. The
// draws are the same in every study only as long as this file is kept.
const SecretsFile = "patients.key"

// Secrets returns the key in a home's SecretsFile, and creates it at the first call.
func Secrets(home string) (disclosure.Secrets, error) {
	file := filepath.Join(home, SecretsFile)
	key, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		key = newKey(home)
		err = durable.WriteFile(file, key, 0o600)
	}
	if err == nil && len(key) != 32 {
		err = fmt.Errorf("%s is damaged: restore it from a backup", file)
	}
	return disclosure.Secrets{Key: key}, err
}

// newKey derives the key from the home's identity, so that a backup from before the first study leads to the same test patients. A
// folder without an identity gets a random key.
func newKey(home string) []byte {
	id, err := identity.Load(home)
	if err != nil {
		key := make([]byte, sha256.Size)
		_, _ = rand.Read(key) // never fails
		return key
	}

	mac := hmac.New(sha256.New, id.Private().Seed())
	mac.Write([]byte("consilium/patients key/1"))
	return mac.Sum(nil)
}

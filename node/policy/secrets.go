package policy

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/disclosure"
)

// SecretsFile, in a home, has a random key of 32 bytes for pseudorandom draws among the patients, such as who is in the test set. The
// draws are the same in every study only as long as this file is kept.
const SecretsFile = "patients.key"

// Secrets returns the key in a home's SecretsFile, and creates it at the first call.
func Secrets(home string) (disclosure.Secrets, error) {
	file := filepath.Join(home, SecretsFile)
	key, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		key = make([]byte, 32)
		_, _ = rand.Read(key) // never fails
		err = durable.WriteFile(file, key, 0o600)
	}
	if err == nil && len(key) != 32 {
		err = fmt.Errorf("%s is damaged: put it back from a copy", file)
	}
	return disclosure.Secrets{Key: key}, err
}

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

// SecretsFile, in a home, is 32 random bytes. They decide on which patients models are tested, and are part of what the home
// remembers of questions. With other bytes, it recognises no earlier question.
const SecretsFile = "patients.key"

// Secrets returns those of a home, and makes them at the first call.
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

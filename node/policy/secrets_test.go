package policy

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/node/identity"
)

func TestTheKeyForDrawingPatientsIsSecret(t *testing.T) {
	var pool secrecy.Pool
	for i := range 2 {
		secrets, err := Secrets(t.TempDir())
		require.NoError(t, err)
		pool.Add(t, fmt.Sprint("the key of folder ", i), secrets.Key)
	}

	home := t.TempDir()
	id, err := identity.Generate(home)
	require.NoError(t, err)
	secrets, err := Secrets(home)
	require.NoError(t, err)

	mac := hmac.New(sha256.New, id.Private().Seed())
	mac.Write([]byte("consilium/patients key/1"))
	if !bytes.Equal(secrets.Key, mac.Sum(nil)) {
		t.Error("the key of a home is not an HMAC under its private key")
	}
}

package identity

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"

	"filippo.io/age"

	"consilium/paillier/testkey"
)

func TestBackupOfAShare(t *testing.T) {
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	other, _, err := testkey.Deal(512, 4, 3)
	require.NoError(t, err)
	own, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	stranger, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	recipient, passphrase, err := Passphrase("correct horse battery\n")
	require.NoError(t, err)
	recipient.(*age.ScryptRecipient).SetWorkFactor(10) // in production it takes a second
	opens := func(sealed []byte, identity age.Identity) {
		t.Helper()
		back, err := UnsealShare(sealed, key, identity)
		if err != nil || !bytes.Equal(back.Encode(), shares[1].Encode()) {
			t.Errorf("the backup gives %v", err)
		}
	}
	sealed, err := SealShare(shares[1], own.Recipient())
	require.NoError(t, err)
	opens(sealed, own)
	if secret := EncodeShare(shares[1]); bytes.Contains(sealed, secret[40:80]) {
		t.Error("the backup holds the share as it is")
	}
	if _, err := UnsealShare(sealed, key, stranger); err == nil || !strings.Contains(err.Error(), "another key or passphrase") {
		t.Errorf("opened by a stranger: %v", err)
	}
	if _, err := UnsealShare(sealed, other, own); err == nil || !strings.Contains(err.Error(), "it is of another key") {
		t.Errorf("a share of another key: %v", err)
	}
	sealed[len(sealed)/2] ^= 1
	if _, err := UnsealShare(sealed, key, own); err == nil {
		t.Error("a damaged backup")
	}
	sealed, err = SealShare(shares[1], recipient)
	require.NoError(t, err)
	opens(sealed, passphrase)
	if _, _, err := Passphrase("short"); err == nil {
		t.Error("a short passphrase")
	}
}

func FuzzUnsealShare(f *testing.F) {
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(f, err)
	own, err := age.GenerateHybridIdentity()
	require.NoError(f, err)
	sealed, err := SealShare(shares[0], own.Recipient())
	require.NoError(f, err)
	f.Add(sealed)
	f.Add(EncodeShare(shares[0]))
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := UnsealShare(data, key, own); err == nil && s.Holder() != 1 {
			t.Error("another share")
		}
		if s, err := ParseShare(data, key); err == nil && s.Holder() != 1 {
			t.Error("another share")
		}
	})
}

// A copied file of a home tells nothing about the share: the home's own key does.
func TestHomeKeepsItsShareEncrypted(t *testing.T) {
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	home := t.TempDir()
	thief := t.TempDir()
	for _, h := range []string{home, thief} {
		if _, err := Generate(h); err != nil {
			t.Fatal(err)
		}
	}
	require.NoError(t, KeepShare(home, shares[1]))
	if back, err := LoadShare(home, key); err != nil || !bytes.Equal(back.Encode(), shares[1].Encode()) {
		t.Fatalf("%v", err)
	}
	data, err := os.ReadFile(filepath.Join(home, ShareFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(thief, ShareFile), data, 0o600))
	if _, err := LoadShare(thief, key); err == nil || !strings.Contains(err.Error(), "another identity.key") {
		t.Errorf("with the key of another home: %v", err)
	}
	if block, _ := pem.Decode(data); block == nil || bytes.Contains(block.Bytes, shares[1].Encode()) {
		t.Error("the share lies there as it is")
	}
}

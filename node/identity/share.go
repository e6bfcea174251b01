package identity

import (
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/paillier"
)

// ShareFile is where a home keeps its share of the federation's Paillier key.
const ShareFile = "paillier.share"

const (
	sharePEM  = "CONSILIUM PAILLIER KEY SHARE"           // in a backup, below its encryption
	atRestPEM = "CONSILIUM ENCRYPTED PAILLIER KEY SHARE" // in a home
)

// EncodeShare returns a share as unencrypted PEM, which SealShare encrypts for a backup. It is as secret as the share.
func EncodeShare(s *paillier.KeyShare) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: sharePEM, Bytes: s.Encode()})
}

var errNoShare = errors.New("holds no share of a Paillier key")

// ParseShare reads EncodeShare's text, and verifies the share against the public key.
func ParseShare(data []byte, key *paillier.ThresholdKey) (*paillier.KeyShare, error) {
	block, rest := pem.Decode(data)
	if block == nil || block.Type != sharePEM || len(rest) > 0 {
		return nil, errNoShare
	}
	share, err := key.DecodeKeyShare(block.Bytes)
	if err == nil {
		err = key.CheckShare(share)
	}
	return share, err
}

// LoadShare reads the share of a home, or returns nil if there is none.
func LoadShare(home string, key *paillier.ThresholdKey) (*paillier.KeyShare, error) {
	file := filepath.Join(home, ShareFile)
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return nil, err
	}
	block, rest := pem.Decode(data)
	if block == nil || block.Type != atRestPEM || len(rest) > 0 {
		return nil, fmt.Errorf("%s %w: restore it with `hospital-node keys restore`", file, errNoShare)
	}

	id, err := Load(home)
	if err != nil {
		return nil, err
	}
	plain, err := id.Decrypt(ShareFile, block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: restore it with `hospital-node keys restore`", file, err)
	}

	share, err := key.DecodeKeyShare(plain)
	if err == nil {
		err = key.CheckShare(share)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return share, nil
}

// KeepShare puts a share into a home, encrypted.
func KeepShare(home string, s *paillier.KeyShare) error {
	id, err := Load(home)
	if err != nil {
		return err
	}
	sealed, err := id.Encrypt(ShareFile, s.Encode())
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(home, ShareFile), pem.EncodeToMemory(&pem.Block{Type: atRestPEM, Bytes: sealed}), 0o600)
}

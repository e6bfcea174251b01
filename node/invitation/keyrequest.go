package invitation

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/ipc"
)

// This file holds the two files through which commands and a running node cooperate to make a Paillier key. Commands write
// the KeyRequest, which is this hospital's consent, and the node writes the KeyProgress. Each file has one writer, so neither needs a lock.
// Both name a roster and lose their meaning when the home has the next one. Neither contains a secret.

const requestFile = "keygen-request.json"

// Terms are what all members must agree on before a ceremony starts.
type Terms struct {
	Bits     int  `json:"bits"`
	Insecure bool `json:"insecure,omitempty"` // admits a length that is only fit for tests
}

// String describes the key, as the object of a sentence.
func (t Terms) String() string {
	if t.Insecure {
		return fmt.Sprintf("an insecure Paillier test key of %d bits", t.Bits)
	}
	return fmt.Sprintf("a Paillier key of %d bits", t.Bits)
}

// Command returns the command that consents to these terms.
func (t Terms) Command() string {
	command := fmt.Sprintf("hospital-node keys make --bits %d", t.Bits)
	if t.Insecure {
		command += " --insecure-test-key"
	}
	return command
}

// Digest identifies the terms under a roster. The code that people read to each other is derived from it.
func (t Terms) Digest(roster string) [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "consilium/key-request/1 %s %d %t", roster, t.Bits, t.Insecure))
}

// KeyRequest is a hospital's consent to make a key, or the withdrawal of that consent.
type KeyRequest struct {
	ID     string `json:"id"`     // random, so that the failure of one ceremony does not end a later request
	Roster string `json:"roster"` // hash
	Terms
	Withdrawn string `json:"withdrawn,omitempty"` // why, or empty
}

// NewKeyRequest returns a request with a fresh ID.
func NewKeyRequest(roster string, terms Terms) *KeyRequest {
	return &KeyRequest{ID: rand.Text(), Roster: roster, Terms: terms}
}

// ReadKeyRequest returns the home's request under a roster, or nil if there is none.
func ReadKeyRequest(home, roster string) (*KeyRequest, error) {
	r := &KeyRequest{}
	if err := readJSON(filepath.Join(home, requestFile), r); err != nil || r.Roster != roster {
		return nil, err
	}
	return r, nil
}

// Write replaces the home's request, and wakes its node.
func (r *KeyRequest) Write(home string) error {
	defer ipc.WakeNode(home)
	return durable.WriteJSON(filepath.Join(home, requestFile), r)
}

// readJSON leaves value as it is if the file does not exist.
func readJSON(file string, value any) error {
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return err
	}

	if err := json.Unmarshal(data, value); err != nil {
		return fmt.Errorf("%s is damaged: %w; delete it and repeat `hospital-node keys make`", file, err)
	}
	return nil
}

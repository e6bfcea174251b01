package roster

import "consilium/paillier/testkey"

// HasTestKey reports whether the federation's Paillier key protects nothing, because it is too short or because it is one of the
// keys whose factors package testkey publishes.
func (r *Roster) HasTestKey() bool {
	key, err := r.PaillierKey()
	if err != nil || key == nil {
		return false
	}
	if r.InsecureTestKey {
		return true
	}

	published, err := testkey.Private(key.Bits())
	return err == nil && published.Public().Equal(key.PublicKey)
}

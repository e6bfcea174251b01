package ceremony

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol/keygen"
)

// hospitals makes three hospitals with a signed roster.
func hospitals(t *testing.T) (homes []string, ids []*identity.Identity, r *roster.Roster) {
	t.Helper()
	var cards []roster.Card
	for _, name := range []string{"north", "south", "east"} {
		home := t.TempDir()
		id, err := identity.Generate(home)
		require.NoError(t, err)
		card, err := roster.NewCard(id, name, nil)
		require.NoError(t, err)
		homes = append(homes, home)
		ids = append(ids, id)
		cards = append(cards, card)
	}
	r, err := roster.New("heart", cards, 0, 1)
	require.NoError(t, err)
	for _, id := range ids {
		require.NoError(t, r.Sign(id))
	}
	return homes, ids, r
}

// successor returns the next epoch with the same members, signed.
func successor(t *testing.T, ids []*identity.Identity, r *roster.Roster) *roster.Roster {
	t.Helper()
	var cards []roster.Card
	for i, id := range ids {
		card, err := roster.NewCard(id, r.Members[i].Name, nil)
		require.NoError(t, err)
		cards = append(cards, card)
	}
	next, err := r.Successor(cards, 0, 1)
	require.NoError(t, err)
	for _, id := range ids {
		require.NoError(t, next.Consent(t.TempDir(), id))
		require.NoError(t, next.Sign(id))
	}
	return next
}

func open(t *testing.T, home string, id *identity.Identity, r *roster.Roster) *Ceremony {
	t.Helper()
	c, err := Open(home, id, r, 512, true)
	require.NoError(t, err)
	return c
}

// TestEndorsementsAreNotReplayed: an endorsement is valid for one key, one ceremony, one epoch and one hospital.
func TestEndorsementsAreNotReplayed(t *testing.T) {
	homes, ids, r := hospitals(t)
	key, _, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	c := open(t, homes[0], ids[0], r)
	endorsement, err := c.endorse(key, []byte("transcript"))
	require.NoError(t, err)
	require.NoError(t, c.verify(1, key, []byte("transcript"), endorsement))
	otherKey, _, err := testkey.Deal(1024, 3, 2)
	require.NoError(t, err)
	later := open(t, homes[0], ids[0], successor(t, ids, r))
	for name, err := range map[string]error{
		"another hospital":   c.verify(2, key, []byte("transcript"), endorsement),
		"nobody":             c.verify(4, key, []byte("transcript"), endorsement),
		"another transcript": c.verify(1, key, []byte("Transcript"), endorsement),
		"another key":        c.verify(1, otherKey, []byte("transcript"), endorsement),
		"another epoch":      later.verify(1, key, []byte("transcript"), endorsement),
		"thirds exchanged":   c.verify(1, key, []byte("transcript"), append(endorsement[64:192:192], endorsement[:64]...)),
		"without consent":    c.verify(1, key, []byte("transcript"), append(endorsement[:64:64], endorsement[128:]...)),
		"too short":          c.verify(1, key, []byte("transcript"), endorsement[:63]),
		"too long":           c.verify(1, key, []byte("transcript"), append(endorsement[:192:192], 0)),
		"another successor":  otherSuccessor(c, otherKey),
		"none":               c.verify(1, key, []byte("transcript"), nil),
	} {
		if err == nil {
			t.Errorf("%s: the endorsement is taken", name)
		}
	}
}

// otherSuccessor returns why a hospital endorses no second key in one epoch.
func otherSuccessor(c *Ceremony, key *paillier.ThresholdKey) error {
	_, err := c.endorse(key, nil)
	return err
}

// TestFinishReplacesTheShare: the new share replaces that of the epoch before, and all sign the roster.
func TestFinishReplacesTheShare(t *testing.T) {
	homes, ids, r := hospitals(t)
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	file := filepath.Join(homes[0], identity.ShareFile)
	require.NoError(t, os.WriteFile(file, []byte("the old share"), 0o600))
	result := &keygen.Result{Key: key, Share: shares[0], Transcript: []byte("transcript"), Endorsements: [][]byte{nil}}
	ceremonies := make([]*Ceremony, len(ids))
	for i := range ids {
		ceremonies[i] = open(t, homes[i], ids[i], r)
		e, err := ceremonies[i].endorse(key, result.Transcript)
		require.NoError(t, err)
		result.Endorsements = append(result.Endorsements, e)
	}
	next, err := ceremonies[0].Finish(result)
	require.NoError(t, err)
	if missing, err := next.Unsigned(); err != nil || len(missing) > 0 || next.Before.Hash() != r.Hash() || len(next.Consents) != 3 {
		t.Errorf("%v are missing, %v", missing, err)
	}
	entries, err := os.ReadDir(homes[0])
	require.NoError(t, err)
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(homes[0], e.Name()))
		if err != nil || bytes.Contains(data, []byte("the old share")) {
			t.Errorf("%s holds the old share, or cannot be read: %v", e.Name(), err)
		}
	}
	if back, err := identity.LoadShare(homes[0], key); err != nil || back.Holder() != 1 {
		t.Error(err)
	}
	// The checkpoint has no share, so a second Finish needs the one in the home.
	c := open(t, homes[0], ids[0], r)
	if made := c.Resumed().Made; made == nil || len(made.Share) > 0 {
		t.Errorf("the checkpoint is %+v", made)
	}
	result.Share = nil
	if _, err := c.Finish(result); err != nil {
		t.Error(err)
	}
	require.NoError(t, os.Remove(file))
	if _, err := c.Finish(result); err == nil || !strings.Contains(err.Error(), "keys restore") {
		t.Errorf("without the share: %v", err)
	}
}

// TestAdoptTakesTheShareOfACeremonyWithoutAnEnd: a hospital that lacks endorsements has its share in the checkpoint. When another
// one brings the signed roster, Adopt takes the share from there.
func TestAdoptTakesTheShareOfACeremonyWithoutAnEnd(t *testing.T) {
	homes, ids, r := hospitals(t)
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	other, _, err := testkey.Deal(1024, 3, 2)
	require.NoError(t, err)
	if adopted, err := Adopt(homes[0], ids[0], key); adopted || err != nil {
		t.Errorf("from a home without a checkpoint: %v, %v", adopted, err)
	}
	made := &keygen.Made{Key: key.Encode(), Share: shares[0].Encode(), Transcript: []byte("transcript")}
	require.NoError(t, open(t, homes[0], ids[0], r).save(keygen.Checkpoint{Made: made}))
	if adopted, err := Adopt(homes[0], ids[0], other); adopted || err != nil {
		t.Errorf("for another key: %v, %v", adopted, err)
	}
	if adopted, err := Adopt(homes[0], ids[0], key); !adopted || err != nil {
		t.Errorf("%v, %v", adopted, err)
	}
	if share, err := identity.LoadShare(homes[0], key); err != nil || share.Holder() != 1 {
		t.Error(err)
	}
}

// TestASecondCeremonyIsRefusedAtOnce: a hospital that has signed one successor can make no other key. The error comes before any
// computation.
func TestASecondCeremonyIsRefusedAtOnce(t *testing.T) {
	homes, ids, r := hospitals(t)
	key, shares, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	c := open(t, homes[0], ids[0], r)
	made := &keygen.Made{Key: key.Encode(), Share: shares[0].Encode(), Transcript: []byte("transcript")}
	require.NoError(t, c.save(keygen.Checkpoint{Made: made}))
	if _, err := c.endorse(key, made.Transcript); err != nil {
		t.Fatal(err)
	}
	if again := open(t, homes[0], ids[0], r); again.Resumed().Made == nil {
		t.Error("the ceremony that it has signed is not gone on with")
	}
	if _, err := Open(homes[0], ids[0], r, 640, true); err == nil || !strings.Contains(err.Error(), "another successor") {
		t.Errorf("another length: %v", err)
	}
	require.NoError(t, os.Remove(filepath.Join(homes[0], CheckpointFile)))
	if _, err := Open(homes[0], ids[0], r, 512, true); err == nil || !strings.Contains(err.Error(), "another successor") {
		t.Errorf("without its checkpoint: %v", err)
	}
}

// TestCheckpoints: a checkpoint is secret, and valid only for its roster and length. A damaged one is an error.
func TestCheckpoints(t *testing.T) {
	homes, ids, r := hospitals(t)
	c := open(t, homes[0], ids[0], r)
	require.NoError(t, c.Config(nil).Save(keygen.Checkpoint{Products: 7, Found: &keygen.Found{N: []byte{1}}}))
	file := filepath.Join(homes[0], CheckpointFile)
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if got := open(t, homes[0], ids[0], r).Resumed(); got.Products != 7 || got.Found == nil {
		t.Errorf("resumed with %+v", got)
	}
	if got := open(t, homes[0], ids[0], successor(t, ids, r)).Resumed(); got.Products != 0 || got.Found != nil {
		t.Error("a checkpoint of another roster is gone on with")
	}
	if longer, err := Open(homes[0], ids[0], r, 640, true); err != nil || longer.Resumed().Products != 0 {
		t.Errorf("a checkpoint of another length is gone on with, %v", err)
	}
	require.NoError(t, os.WriteFile(file, []byte("{"), 0o600))
	if _, err := Open(homes[0], ids[0], r, 512, true); err == nil || !strings.Contains(err.Error(), "delete it to start over") {
		t.Errorf("a damaged checkpoint: %v", err)
	}
}

func TestLengths(t *testing.T) {
	homes, ids, r := hospitals(t)
	for bits, ok := range map[int]bool{2048: true, 3072: true, 2100: false, 1024: false, 8320: false, 0: false} {
		if _, err := Open(homes[0], ids[0], r, bits, false); (err == nil) != ok {
			t.Errorf("%d bits: %v", bits, err)
		}
	}
}

func FuzzCheckpoint(f *testing.F) {
	f.Add([]byte(`{"Roster":"00","Bits":512,"State":{"Products":1,"Tested":1,"Found":{"Session":"AA==","Batch":0,"N":"AQ==","Seeds":[],"Hashes":[]}}}`))
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = decodeCheckpoint(data)
	})
}

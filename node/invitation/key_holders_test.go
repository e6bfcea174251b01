package invitation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol"
)

// largeFederation returns eighteen hospitals and their roster, which is in force at all of them.
func largeFederation(t *testing.T) (all []*hospital, r *roster.Roster) {
	var cards []roster.Card
	for i := range 18 {
		h := newHospital(t, fmt.Sprintf("h%02d", i+1))
		card, err := roster.NewCard(h.id, h.name, h.addresses())
		require.NoError(t, err)
		all = append(all, h)
		cards = append(cards, card)
	}

	r, err := roster.New("heart", cards, 0, 7)
	require.NoError(t, err)
	for _, h := range all {
		require.NoError(t, r.Sign(h.id))
	}
	text, err := r.Encode()
	require.NoError(t, err)
	for _, h := range all {
		require.NoError(t, os.WriteFile(filepath.Join(h.home, rosterFile), text, 0o600))
	}
	return all, r
}

func TestMembersAcceptAKeyOnlyFromAllHolders(t *testing.T) {
	all, current := largeFederation(t)
	key, _, err := testkey.Deal(paillier.InsecureTestBits, 16, 9)
	require.NoError(t, err)

	endorsed := func(holders, dropouts int) *roster.Roster {
		next, err := current.Rekeyed(key)
		require.NoError(t, err)
		next.Dropouts = dropouts
		for i, h := range all[:holders] {
			endorsement, err := next.Endorsement(h.home, h.id)
			require.NoError(t, err)
			require.NoError(t, next.AddEndorsement(protocol.Party(i+1), endorsement))
		}
		return next
	}
	bound := func(h *hospital) bool {
		consented, err := roster.Consented(h.home, current)
		require.NoError(t, err)
		return consented != ""
	}
	accepts := func(h *hospital, bits int, next *roster.Roster) bool {
		if bits > 0 {
			require.NoError(t, NewKeyRequest(current.Hash().String(), Terms{Bits: bits, Insecure: true}).Write(h.home))
		}
		m := &Message{}
		require.NoError(t, m.add(next))
		h.must(func(s *State) error { _, err := s.Hear(all[0].id.Public(), m); return err })
		h.settle()
		return bound(h)
	}

	member := all[16]
	if accepts(member, 512, endorsed(15, 7)) || bound(all[0]) {
		t.Fatal("somebody is bound to a key that one holder has not endorsed")
	}
	if accepts(member, 512, endorsed(16, 1)) {
		t.Fatal("the holders have changed the thresholds along with the key")
	}
	if accepts(member, 2048, endorsed(16, 7)) || accepts(all[17], 0, endorsed(16, 7)) {
		t.Fatal("a member accepts a key to which it has not agreed")
	}
	if line, err := all[17].state().Stand(); err != nil || !strings.Contains(line, "keys make --bits 512 --insecure-test-key") {
		t.Errorf("it reads %q, %v", line, err)
	}
	if !accepts(member, 512, endorsed(16, 7)) {
		t.Fatal("a member that has agreed refuses the key")
	}

	// Quorums of signatures and consents do not replace the one holder.
	next := endorsed(15, 7)
	for _, h := range all[:15] {
		require.NoError(t, next.Consent(h.home, h.id))
	}
	if missing, err := next.Unsigned(); err != nil || len(missing) != 1 || missing[0] != "h16" {
		t.Errorf("the roster waits for %v, %v", missing, err)
	}
}

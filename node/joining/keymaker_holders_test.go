//go:build long

package joining

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
)

// Sixteen of eighteen nodes make the key once all have agreed. All adopt its roster, and only the sixteen have shares.
func TestSixteenNodesMakeAKeyForAll(t *testing.T) {
	var all []*hospital
	var ids []*identity.Identity
	var cards []roster.Card
	for i := range 18 {
		h := newHospital(t, fmt.Sprintf("h%02d", i+1), true)
		id, err := identity.Load(h.home)
		require.NoError(t, err)
		card, err := roster.NewCard(id, h.settings.Name, h.settings.Addresses)
		require.NoError(t, err)
		all = append(all, h)
		ids = append(ids, id)
		cards = append(cards, card)
	}
	first, err := roster.New("heart", cards, 0, 7)
	require.NoError(t, err)
	for _, id := range ids {
		require.NoError(t, first.Sign(id))
	}
	text, err := first.Encode()
	require.NoError(t, err)

	var nodes []*running
	for _, h := range all {
		require.NoError(t, os.WriteFile(filepath.Join(h.home, node.RosterFile), text, 0o600))
		nodes = append(nodes, member(t, h))
	}
	for _, h := range all[:17] {
		h.requestKey(testTerms)
	}
	all[0].awaitKeyLine("bits: h18 has not agreed.")
	all[17].requestKey(testTerms)

	for i, h := range all {
		require.NoError(t, <-nodes[i].done)
		key, err := h.roster().PaillierKey()
		require.NoError(t, err)
		share, err := identity.LoadShare(h.home, key)
		if err != nil || (share != nil) != (i < 16) || key.Threshold() != 9 || h.roster().Hash() != all[0].roster().Hash() {
			t.Errorf("%s has a share: %v, %v", h.settings.Name, share != nil, err)
		}
	}
}

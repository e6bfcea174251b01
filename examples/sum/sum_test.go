package sum

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
)

func TestSecureSum(t *testing.T) {
	var homes []string
	var keys []*identity.Identity
	var cards []roster.Card
	host := long.Loopback(t)
	for i, name := range []string{"aachen", "bern", "chur"} {
		home, addresses := t.TempDir(), []string{fmt.Sprintf("/ip4/%s/tcp/%d", host, 12901+i)}
		require.NoError(t, node.Settings{Name: name, Listen: addresses, Addresses: addresses}.Write(home))
		key, err := identity.Generate(home)
		require.NoError(t, err)
		card, err := roster.NewCard(key, name, addresses)
		require.NoError(t, err)
		homes, keys, cards = append(homes, home), append(keys, key), append(cards, card)
	}

	members, err := roster.New("example", cards, 0, 0)
	require.NoError(t, err)
	for _, key := range keys {
		require.NoError(t, members.Sign(key))
	}
	text, err := members.Encode()
	require.NoError(t, err)

	ctx, cancel := await.Context(t)
	defer cancel()
	var all sync.WaitGroup
	for i, vector := range [][]int64{{1, 2}, {10, 20}, {100, 200}} {
		require.NoError(t, os.WriteFile(filepath.Join(homes[i], node.RosterFile), text, 0o600))
		all.Go(func() {
			if sum, included, err := secureSum(ctx, homes[i], vector); err != nil || !slices.Equal(sum, []int64{111, 222}) {
				t.Errorf("%v of %v: %v", sum, included, err)
			}
		})
	}
	all.Wait()
}

func TestSecureSumWithoutAHome(t *testing.T) {
	if _, _, err := secureSum(t.Context(), t.TempDir(), []int64{1}); err == nil {
		t.Error("an empty folder has opened")
	}
}

package node_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/frame"
	"consilium/node/nodetest"
	"consilium/node/roster"
)

// TestAddressAnnouncementsAreForwarded: hospital 1 learns the address of each other hospital, and passes it on. The others can then connect
// without hospital 1, and still know the addresses after a restart.
func TestAddressAnnouncementsAreForwarded(t *testing.T) {
	long.SkipIfShort(t)

	f := nodetest.Honest(t, 3)
	open := func(i int) *node.Hospital {
		o := f.Options(i)
		o.Dial = nil // only the addresses that the homes know
		h, err := f.Open(i, o)
		require.NoError(t, err)
		require.NoError(t, h.Listen())
		t.Cleanup(func() { _ = h.Close() })
		return h
	}
	second := open(1)
	third := open(2)
	for i, h := range []*node.Hospital{second, third} {
		require.NoError(t, node.KeepMove(h.Home, f.Roster, h.Addresses()))
		name := f.Roster.Members[i+1].Name + ".json"
		text, err := os.ReadFile(filepath.Join(h.Home, "addresses", name))
		require.NoError(t, err)
		require.NoError(t, os.MkdirAll(filepath.Join(f.Homes[0], "addresses"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "addresses", name), text, 0o600))
	}
	if second.IsConnected(3) {
		t.Fatal("they know each other already: the test shows nothing")
	}
	open(0)
	await.Until(t, "the others find hospital 3", func() bool { return second.IsConnected(3) && third.IsConnected(1) })
	await.Until(t, "hospital 2 keeps the address of hospital 3", func() bool { // hospital 3 may have dialled first
		there, err := node.AddressesIn(second.Home, f.Roster, 3)
		return err == nil && len(there) > 0
	})
}

// TestAnnouncementOfFormerMemberIsSkipped: while members change, a list may have the address of a hospital that one side has
// already removed. The other addresses in it count.
func TestAnnouncementOfFormerMemberIsSkipped(t *testing.T) {
	f := nodetest.Honest(t, 3)
	var running []*node.Hospital
	for i := range 2 {
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		require.NoError(t, h.Listen())
		t.Cleanup(func() { _ = h.Close() })
		running = append(running, h)
	}
	first := running[0]
	second := running[1]
	require.NoError(t, node.KeepMove(f.Homes[2], f.Roster, second.Addresses()))
	text, err := os.ReadFile(filepath.Join(f.Homes[2], "addresses", f.Roster.Members[2].Name+".json"))
	require.NoError(t, err)
	moved := &roster.Move{}
	require.NoError(t, json.Unmarshal(text, moved))
	list, err := json.Marshal([]*roster.Move{{Federation: f.Roster.Federation, Key: "of a former member"}, moved})
	require.NoError(t, err)

	await.Until(t, "the two connect", func() bool { return second.IsConnected(1) })
	s, err := second.NewStream(t.Context(), 1, "/consilium/addresses/1")
	require.NoError(t, err)
	require.NoError(t, frame.Write(s, list))
	_ = s.Close() // it fails if the other side has closed first
	await.Until(t, "hospital 1 keeps the new address", func() bool {
		there, err := node.AddressesIn(first.Home, f.Roster, 3)
		return err == nil && slices.Equal(there, second.Addresses())
	})
}

// The node reads a pasted announcement only at its next reload. An older one that arrives before that must not replace it.
func TestPastedAnnouncementOutlivesAnOlderOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		first := listen(t, f, 0, f.Options(0))
		second := listen(t, f, 1, f.Options(1))
		defer first.Close()
		defer second.Close()
		await.Until(t, "the two connect", func() bool { return second.IsConnected(1) })

		older, err := f.Roster.NewMove(f.Identities[2], 2, []string{"/ip4/127.0.0.1/udp/2/quic-v1"})
		require.NoError(t, err)
		pasted, err := f.Roster.NewMove(f.Identities[2], 3, []string{"/ip4/127.0.0.1/udp/3/quic-v1"})
		require.NoError(t, err)
		list, err := json.Marshal([]*roster.Move{older})
		require.NoError(t, err)

		s, err := second.NewStream(t.Context(), 1, "/consilium/addresses/1")
		require.NoError(t, err)
		require.NoError(t, roster.WriteMove(first.Home, first.Name(3), pasted))
		require.NoError(t, frame.Write(s, list))
		_ = s.Close() // it fails if the other side has closed first

		time.Sleep(5 * time.Second)
		if there, err := node.AddressesIn(first.Home, f.Roster, 3); err != nil || !slices.Equal(there, pasted.Addresses) {
			t.Errorf("hospital 3 is at %v (%v)", there, err)
		}
	})
}

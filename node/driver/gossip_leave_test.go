package driver

import (
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
)

// trackTopology may subscribe to a detour while the node is closing.
func TestAStudyRestartsAfterALateSubscription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3, plan{Rounds: 1})
		f.Simulate()
		n, err := f.start(f.config(0), 0)
		require.NoError(t, err)
		defer n.hospital.Close()

		n.tasks.Go(func() {
			<-n.life.Done()
			n.gossip.subscribeDetour(n.life, &n.gossip.detours[2])
		})
		require.NoError(t, n.Close())

		again, err := New(n.hospital, f.study, f.config(0).Config)
		require.NoError(t, err)
		require.NoError(t, again.Close())
	})
}

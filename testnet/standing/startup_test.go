package standing

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
)

// fakeNode connects to everybody a second after its start, unless it is deaf.
type fakeNode struct {
	deaf    bool
	failure error
	started atomic.Pointer[time.Time]
}

func (n *fakeNode) Start(context.Context) error {
	n.started.Store(new(time.Now()))
	return n.failure
}

func (n *fakeNode) connections() int {
	if at := n.started.Load(); n.deaf || at == nil || time.Since(*at) < time.Second {
		return 0
	}
	return 100
}

func TestManyNodesStartInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes []*fakeNode
		for i := range 12 {
			nodes = append(nodes, &fakeNode{deaf: i == 9})
		}

		began := time.Now()
		require.NoError(t, startInTurn(t.Context(), nodes))

		var seconds []int
		for _, n := range nodes {
			seconds = append(seconds, int(n.started.Load().Sub(began).Seconds()))
		}
		if want := []int{0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 7, 8}; !slices.Equal(seconds, want) {
			t.Errorf("the nodes start after %v seconds, want %v", seconds, want)
		}
	})
}

func TestAFailedStartEndsTheTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := errors.New("the port is taken")
		nodes := []*fakeNode{{failure: want}}
		for range 11 {
			nodes = append(nodes, &fakeNode{})
		}

		if err := startInTurn(t.Context(), nodes); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		if nodes[startAtOnce].started.Load() != nil {
			t.Error("a later node has started, want none")
		}
	})
}

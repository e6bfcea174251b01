package binding

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

var testStudy = protocol.Hash{1}

// openKeeper starts hospital i, which serves bindings until the test ends.
func openKeeper(t *testing.T, f *nodetest.Federation, i int) *node.Hospital {
	h, err := f.Open(i, f.Options(i))
	require.NoError(t, err)
	t.Cleanup(func() { _ = h.Close() })

	Handle(h, testStudy, h.StudyDir(testStudy))
	require.NoError(t, h.Listen())
	return h
}

func depositorOf(t *testing.T, h *node.Hospital, table string) *Depositor {
	d, err := NewDepositor(h, testStudy, []byte(table), Note{}, func() protocol.Set { return protocol.AllOf(h.Parties()) })
	require.NoError(t, err)
	return d
}

func TestALatecomerKeepsTheBindingToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 4)
		f.Simulate()
		d := depositorOf(t, openKeeper(t, f, 0), "right")
		openKeeper(t, f, 1)
		require.NoError(t, d.Deposit(t.Context(), false))
		go func() { _ = d.Spread(t.Context()) }()

		<-time.After(20 * time.Second)
		late := openKeeper(t, f, 2)
		<-time.After(5 * time.Second)
		if kept, err := keep(late.StudyDir(testStudy), 1, Binding{}); err != nil || Binding(kept) != d.own {
			t.Errorf("the latecomer keeps %x (%v), want the binding", kept, err)
		}
	})
}

func TestAWrongTableDoesNotBarTheRightOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 4)
		f.Simulate()
		h := openKeeper(t, f, 0)
		openKeeper(t, f, 1)
		require.NoError(t, depositorOf(t, h, "right").Deposit(t.Context(), false))

		openKeeper(t, f, 2) // which keeps nothing yet
		require.NoError(t, h.Connect(t.Context(), 3))
		if err := depositorOf(t, h, "wrong").Deposit(t.Context(), true); !errors.Is(err, ErrOtherTable) {
			t.Fatalf("with another table: got %v, want ErrOtherTable", err)
		}
		require.NoError(t, depositorOf(t, h, "right").Deposit(t.Context(), true))
	})
}

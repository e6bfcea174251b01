package invitation

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol/interactive"
	"consilium/protocol/keygen"
)

// interruptCeremony runs a key ceremony in memory, in which all hospitals but the first stop just before they endorse the key.
func interruptCeremony(t *testing.T, all []*hospital) {
	type delivery struct {
		to      int
		message interactive.Message
	}
	var queue []delivery
	send := func(from int, e interactive.Effects) {
		for _, m := range e.Send {
			to := m.Party
			m.Party = from
			queue = append(queue, delivery{to, m})
		}
	}

	machines := make([]*interactive.Machine, len(all)+1)
	for i, h := range all {
		current := h.state().Current
		c, err := ceremony.Open(h.home, h.id, current, paillier.InsecureTestBits, true)
		require.NoError(t, err)
		config := c.Config(nil)
		if i > 0 {
			config.Endorse = func(*paillier.ThresholdKey, []byte) ([]byte, error) { return nil, errors.New("killed") }
		}

		self, _ := current.Find(h.id.Public())
		machines[self], err = interactive.New(int(self), len(all), keygen.Program(config, &keygen.Result{}))
		require.NoError(t, err)
		defer machines[self].Stop()
		send(int(self), machines[self].Start())
	}

	for ; len(queue) > 0; queue = queue[1:] {
		e, err := machines[queue[0].to].Receive(queue[0].message)
		require.NoError(t, err)
		send(queue[0].to, e)
	}
}

// One hospital has endorsed a key, which binds it, and the others were killed before they could. The nodes complete the roster
// without another ceremony. A home that has only the signed file adopts it when it starts.
func TestAnEndorsedKeyComesIntoForce(t *testing.T) {
	long.SkipIfShort(t)

	all := inForce(t, "bern", "aachen", "chur")
	bern := all[0]
	aachen := all[1]
	chur := all[2]
	interruptCeremony(t, all)

	if bern.settle() != 1 || aachen.settle() != 1 {
		t.Fatal("a roster with one endorsement is in force")
	}
	if consented, err := roster.Consented(aachen.home, aachen.state().Current); err != nil || consented != "" {
		t.Fatalf("aachen has bound itself before it knew of an endorsement: %v", err)
	}
	code := bern.code()
	bern.tellAll(all...)
	if aachen.confirm(code) {
		t.Error("people can confirm a roster with a key")
	}

	chur.must(func(s *State) error { _, err := s.Settle(false); return err })
	aachen.settle()
	aachen.tellAll(bern)
	chur.tellAll(bern)
	bern.settle()

	signed, err := os.ReadFile(filepath.Join(bern.home, rosterFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(chur.home, "roster-2.toml"), signed, 0o600))
	chur.must(func(s *State) error { _, err := s.AdoptSuccessor(); return err })

	for _, h := range all {
		current := h.state().Current
		key, err := current.PaillierKey()
		if err != nil || key == nil || current.Hash() != bern.state().Current.Hash() {
			t.Fatalf("%s is in epoch %d: %v", h.name, current.Epoch, err)
		}
		if share, err := identity.LoadShare(h.home, key); err != nil || share == nil {
			t.Errorf("%s has no share: %v", h.name, err)
		}
	}
}

func TestAFounderChoosesWhatIsTolerated(t *testing.T) {
	all, _ := found(t, "bern", "aachen", "chur", "dresden", "erfurt")
	for _, c := range []struct{ liars, dropouts, want int }{{0, -1, 1}, {1, -1, 0}, {0, 2, 2}, {0, 0, 0}} {
		all[0].must(func(s *State) error { return s.Tolerate(c.liars, c.dropouts) })
		r, err := all[0].state().Own()
		require.NoError(t, err)
		if r.Liars != c.liars || r.Dropouts != c.want {
			t.Errorf("%+v: %d liars and %d dropouts", c, r.Liars, r.Dropouts)
		}
	}

	if all[0].update(func(s *State) error { return s.Tolerate(1, 1) }) == nil {
		t.Error("five hospitals tolerate a liar and a dropout")
	}
}

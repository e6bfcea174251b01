package protocoltest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestTheManualListsEveryException(t *testing.T) {
	manual, err := os.ReadFile(filepath.Join(module.Root(t), "docs", "reference", "absences.md"))
	require.NoError(t, err)

	for _, e := range []Exception{TooFew, HolderLeft, LostAfterVote, RestoreGuarded, TooManyLost} {
		if !strings.Contains(string(manual), "| "+string(e)+" |") {
			t.Errorf("docs/reference/absences.md lacks the exception %q", e)
		}
	}
}

func TestOnlyAQuorumOfPrevotesExcusesTheWaitForAHolder(t *testing.T) {
	o := NewOracle(protocol.Thresholds{Parties: 4, Dropouts: 1}, protocol.SchemeShamir)
	set := protocol.Hash{1}
	for i, want := range []Exception{NoException, NoException, HolderLeft, NoException} {
		o.Record(protocol.Message{From: protocol.Party(i + 1), Slot: protocol.Slot{Phase: protocol.Agree, Step: stepPrevote}, Payload: set[:]})
		if got := o.Excuse(protocol.NewSet(1, 2, 4)); got != want {
			t.Errorf("after %d prevotes: got %q, want %q", i+1, got, want)
		}
	}
}

// deals encodes a list of the deals of the first hospitals.
func deals(count byte) []byte {
	list := []byte{0, count}
	for p := range count {
		list = append(append(list, 0, p+1), make([]byte, len(protocol.Hash{}))...)
	}
	return list
}

func TestAHolderThatIsNotNeededExcusesNothing(t *testing.T) {
	attest := protocol.Slot{Phase: protocol.Attest}
	opening := protocol.Message{From: 3, Slot: protocol.Slot{Phase: protocol.Open}}
	for name, c := range map[string]struct {
		posted protocol.Message
		held   []protocol.Message
		want   Exception
	}{
		"its opening was lost":    {posted: opening, want: HolderLeft},
		"its opening has arrived": {posted: opening, held: []protocol.Message{opening}},
		"another lacks a deal":    {posted: protocol.Message{From: 4, Slot: attest, Payload: deals(2)}, want: HolderLeft},
		"another holds the deals": {posted: protocol.Message{From: 4, Slot: attest, Payload: deals(3)}},
	} {
		o := NewOracle(protocol.Thresholds{Parties: 4, Dropouts: 1}, protocol.SchemeShamir)
		o.Record(protocol.Message{From: 1, Slot: protocol.Slot{Phase: protocol.Agree}, Payload: append(make([]byte, 10), deals(3)...)})
		for _, p := range protocol.AllOf(3).Parties() {
			o.Record(protocol.Message{From: p, Slot: protocol.Slot{Phase: protocol.Agree, Step: stepPrevote}, Payload: []byte("a set")})
		}

		o.Record(c.posted)
		o.RecordHeld(c.held)
		if got := o.Excuse(protocol.NewSet(1, 2, 4)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheFastPathExcusesOnlyIfItBindsAHospitalThatRemembers(t *testing.T) {
	for _, c := range []struct {
		from  protocol.Party
		deals byte
		want  Exception
	}{{2, 5, LostAfterVote}, {2, 4, NoException}, {1, 5, NoException}, {5, 5, NoException}} {
		o := NewOracle(protocol.Thresholds{Parties: 5, Dropouts: 1}.WithSafeQuorum(), protocol.SchemeMasked)
		for _, p := range protocol.AllOf(5).Parties() {
			o.Record(protocol.Message{From: p, Slot: protocol.Slot{Phase: protocol.Deal}})
		}

		o.Record(protocol.Message{From: c.from, Slot: protocol.Slot{Phase: protocol.Attest}, Payload: deals(c.deals)})
		o.LoseLog(1)
		if got := o.Excuse(protocol.AllOf(4)); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestABroadcastAttestationNamesItsDealers(t *testing.T) {
	for _, count := range []byte{0, 1, 7, 8, 20} {
		full := protocol.Message{From: 1, Slot: protocol.Slot{Phase: protocol.Attest}, Payload: deals(count)}
		sent := full.Outlined(protocol.Thresholds{Parties: 20})
		if got := attestedDealers(sent); got != protocol.AllOf(int(count)) || sent.Payload != nil {
			t.Errorf("%d deals: got %v from a payload of %d bytes", count, got, len(sent.Payload))
		}
	}
}

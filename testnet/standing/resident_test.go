package standing

import (
	"fmt"
	"strings"
	"testing"

	"consilium/protocol"
)

func TestARefusedFaultNamesTheHospitalsState(t *testing.T) {
	for fault, want := range map[string]string{
		"slow": "west already has the fault slow",
		"":     "west is not running: start it first",
	} {
		west := &Resident{Name: "west", fault: fault}
		if err := west.Strike("kill"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the refusal is %v, and should say %q", err, want)
		}
	}
}

func TestALineIsCutAtBothEndsUntilAllItsFaultsAreHealed(t *testing.T) {
	f := &Federation{}
	for range 3 {
		f.members = append(f.members, &Resident{federation: f})
	}
	expect := func(want string) {
		t.Helper()
		if got := fmt.Sprint(f.members[0].cutOff.Parties(), f.members[1].cutOff.Parties(), f.members[2].cutOff.Parties()); got != want {
			t.Errorf("the hospitals block %s, want %s", got, want)
		}
	}

	f.members[0].separate(protocol.NewSet(2, 3))
	expect("[2 3] [1] [1]")
	f.members[1].separate(protocol.NewSet(1, 3))
	f.members[0].separate(protocol.Set{})
	expect("[2] [1 3] [2]")
	f.members[1].separate(protocol.Set{})
	expect("[] [] []")
}

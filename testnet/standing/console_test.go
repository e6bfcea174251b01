package standing

import (
	"testing"

	"consilium/protocol"
	"consilium/testnet/rig"
)

func TestAFaultAimedAtTheOpeningWaitsForAnAgreedSetWithItsHospital(t *testing.T) {
	f := newFederation("", "")
	f.members = []*Resident{{Name: "north"}, {Name: "south"}, {Name: "east"}, {Name: "west"}}
	c := f.console
	c.aims["west"] = Aim{Kind: "kill", Phase: protocol.Open}
	report := func(o rig.Observation) { c.handle(f.members[3], nil, rig.Message{Study: &rig.Study{}, Observed: &o}) }
	agree := func(parties ...protocol.Party) {
		report(rig.Observation{Entered: &rig.PhaseEntry{Phase: protocol.Open, Certified: protocol.NewSet(parties...)}})
	}

	agree(1, 2, 3)
	if c.takeFault("west", protocol.Open) != nil {
		t.Fatal("the fault is due in a round without West's update")
	}
	agree(1, 2, 3, 4)
	report(rig.Observation{Began: &rig.RoundStart{}})
	if c.takeFault("west", protocol.Open) != nil {
		t.Fatal("the fault is due by the set of an earlier round")
	}

	agree(2, 3, 4)
	if c.takeFault("west", protocol.Deal) != nil || c.takeFault("west", protocol.Open) == nil {
		t.Error("the fault is not due at the opening alone")
	}
	if _, armed := c.Aimed("west"); armed {
		t.Error("the fault is still armed")
	}
}

package proposal

import (
	"testing"
	"time"

	"consilium/protocol"
)

// Of twenty members the first sixteen hold the key, and nine of those decrypt. A quorum of eleven may have only seven.
func TestPaillierStudyNeedsItsHolders(t *testing.T) {
	w := newWorld(t, 1, protocol.Thresholds{Parties: 20, Dropouts: 7})
	self := w.hospitals[19]
	files := map[string][]byte{StudyFile: []byte("name = \"large\"\ntask = \"synthetic\"\nscheme = \"paillier\"\nneeds = 11\n")}
	w.say(self, Notice{Proposal: &Proposal{Place: 1, Number: 1, Time: time.Unix(1e9, 0).UTC(), Files: files}})
	s := self.book.Studies()[0]

	answer := func(stage Stage, from, to int) {
		for _, h := range w.hospitals[from-1 : to] {
			notice := h.book.Sign(Notice{By: h.self, Statement: &Statement{Study: s.ID, Stage: stage}}, h.id.Sign)
			if _, errs := self.book.Add(notice); len(errs) > 0 {
				t.Fatal(errs)
			}
		}
	}
	next := func(here protocol.Set) Move {
		return self.book.Next(self.self, Sight{Here: here, Waited: func(*Study) bool { return true }, Name: protocol.Party.String})
	}
	all := protocol.AllOf(20)

	answer(Yes, 9, 20)
	if next(all).Run != nil || s.State() != Asked {
		t.Errorf("with twelve approvals, eight of them by holders, it is %s", s.State())
	}
	answer(Yes, 8, 8)
	if next(all).Run == nil || next(all.Minus(protocol.NewSet(8))).Run != nil {
		t.Error("it must begin when the ninth holder is connected, and only then")
	}
	ninthIsOld := func(*Study) protocol.Set { return protocol.NewSet(8) }
	if self.book.Next(self.self, Sight{Here: all, Apart: ninthIsOld, Waited: func(*Study) bool { return true }}).Run != nil {
		t.Error("it begins although the ninth holder runs another version")
	}

	answer(No, 1, 7)
	if next(all).Run == nil {
		t.Error("nine holders remain, and it does not begin")
	}
	answer(No, 8, 8)
	if move := next(all); move.Run != nil || len(move.Say) != 1 || move.Say[0].Stage != No {
		t.Errorf("eight holders remain, and the move is %+v", move)
	}
}

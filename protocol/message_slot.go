package protocol

import "fmt"

// Phase is a step of the round, in the order of docs/design/protocol.md.
type Phase uint8

// The phases of a round. In Check, dealers answer complaints about missing or invalid shares. Only scheme masked uses Mask.
const (
	Describe Phase = iota
	Commit
	Deal
	Check
	Attest
	Mask
	Agree
	Open
	Combine
	Done // after the outcome; no messages are sent in it
)

var phaseNames = [...]string{"describe", "commit", "deal", "check", "attest", "mask", "agree", "open", "combine", "done"}

func (p Phase) String() string {
	if int(p) < len(phaseNames) {
		return phaseNames[p]
	}
	return fmt.Sprintf("phase %d", uint8(p))
}

// ParsePhase returns the phase with that name. Done has no name.
func ParsePhase(name string) (Phase, error) {
	for i, known := range phaseNames[:Done] {
		if known == name {
			return Phase(i), nil
		}
	}
	return 0, fmt.Errorf("unknown phase %q: the phases are describe, commit, deal, check, attest, mask, agree, open, combine", name)
}

// Slot identifies a message's position in a round. Two different signed messages of one hospital for one slot prove equivocation.
type Slot struct {
	Phase   Phase
	View    uint32 // of an agreement; the sequence number of an attestation, a box or an attempt; 0 elsewhere
	Step    uint8  // within the phase, see the constants beside the payloads
	Subject Party  // the hospital that the message is about, or 0
}

func (s Slot) String() string {
	text := s.Phase.String()
	if s.Step > 0 {
		text += fmt.Sprintf(".%d", s.Step)
	}
	if s.View > 0 {
		text += fmt.Sprintf(" view %d", s.View)
	}
	if s.Subject > 0 {
		text += fmt.Sprintf(" about %d", s.Subject)
	}
	return text
}

// key packs a slot into an integer for use as a map key. Keys sort in the order of the round.
func (s Slot) key() slotKey {
	return slotKey(s.Phase)<<56 | slotKey(s.View)<<24 | slotKey(s.Step)<<16 | slotKey(s.Subject)
}

type slotKey uint64

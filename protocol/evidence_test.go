package protocol

import "testing"

// TestWrongSharesConvict: shares are not on the published polynomials. All that see the answer notice, and the evidence file
// proves it.
func TestWrongSharesConvict(t *testing.T) {
	w := liarWorld(t)
	scheme := w.rounds[3].scheme
	w.rounds[3].scheme = crookedDealer{scheme}
	w.train()
	w.until(120, nil)
	w.finishedFor(t, 1, NewSet(1, 2, 4, 5, 6))
	w.convicted(t, "wrong share", 1, 3, InvalidAnswer)
	e := w.rounds[1].Evidence()[0]
	for other := Equivocation; other <= WrongResult; other++ {
		forged := e
		forged.Kind = other
		if other != InvalidAnswer && forged.Verify(testSigner{}.Verify, testSealer{}, scheme) == nil {
			t.Errorf("it convinces as %v", other)
		}
	}
}

// crookedDealer deals hospital 5 one share that is not on the polynomials.
type crookedDealer struct{ Scheme }

func (b crookedDealer) Deal(update Vector, seed Seed) (Body, error) {
	body, err := b.Scheme.Deal(update, seed)
	if err != nil {
		return body, err
	}
	part, err := ReadAll(body.Parts[5])
	if err != nil {
		return body, err
	}
	part[0] = append([]byte{}, part[0]...)
	part[0][0] ^= 1
	body.Parts[5] = part
	return body, nil
}

// TestWrongResultIsEvidence: a hospital that signs another result than f+1 others is named, even if its result comes late.
func TestWrongResultIsEvidence(t *testing.T) {
	for _, late := range []bool{false, true} {
		w := liarWorld(t)
		w.train()
		var held []Message
		w.until(20, func(to Party, m *Message) bool {
			if m.From == 6 && m.Slot.Phase == Combine {
				*m = w.message(6, m.Slot, resultPayload{Sum: Hash{1}}.encode())
				if late && to == 1 {
					held = append(held, *m)
					return false
				}
			}
			return true
		})
		if late {
			_ = w.step(1, Received{held[0]})
		}
		w.finishedFor(t, 1, AllOf(6))
		w.convicted(t, "wrong result", 1, 6, WrongResult)
		for _, e := range w.rounds[1].Evidence() {
			e.Messages = e.Messages[:len(e.Messages)-1]
			if e.Verify(testSigner{}.Verify, testSealer{}, w.rounds[1].scheme) == nil {
				t.Error("the word of f others convicts")
			}
			e.Messages = append(e.Messages, e.Messages[1])
			if e.Verify(testSigner{}.Verify, testSealer{}, w.rounds[1].scheme) == nil {
				t.Error("one other hospital counts twice")
			}
		}
	}
}

// TestUnjustifiedProposalIsEvidence: a proposal without the needed attestations is evidence against its leader.
func TestUnjustifiedProposalIsEvidence(t *testing.T) {
	w := liarWorld(t)
	w.run(Agree)
	r := w.rounds[1]
	c, ok := r.attests.candidate()
	if !ok {
		t.Fatal("nothing to propose")
	}
	p := r.attests.justify(c)
	p.Attests = p.Attests[1:]
	leader := r.agreement.leader(0)
	w.deliver(1, w.message(leader, Slot{Phase: Agree}, p.encode()))
	w.convicted(t, "unjustified", 1, leader, UnjustifiedProposal)
	good := Evidence{
		Kind:        UnjustifiedProposal,
		Liar:        leader,
		Description: w.d,
		Messages:    []Message{w.message(leader, Slot{Phase: Agree}, r.attests.justify(c).encode())},
	}
	if good.Verify(testSigner{}.Verify, testSealer{}, r.scheme) == nil {
		t.Error("a justified proposal convicts")
	}
}

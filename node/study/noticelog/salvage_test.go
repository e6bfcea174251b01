package noticelog

import (
	"bytes"
	"slices"
	"testing"

	"consilium/node/study/proposal"
	"consilium/protocol"
)

func TestNoticesAreSalvagedWhereverALineIsTorn(t *testing.T) {
	line := func(by protocol.Party) []byte {
		return encode([]*proposal.Notice{{By: by, Statement: &proposal.Statement{Stage: proposal.No, Reason: `{"by":7,"}`}}})
	}

	torn := line(12)
	for cut := 1; cut < len(torn)-1; cut++ {
		// The first notice has lost only its newline.
		notices, fragments := salvage(slices.Concat(bytes.TrimSpace(line(2)), torn[:cut], line(3), line(4), torn[:cut]))
		if got, want := encode(notices), slices.Concat(line(2), line(3), line(4)); !bytes.Equal(got, want) || len(fragments) != 2 {
			t.Fatalf("cut at %d: got %s and the fragments %v, want %s and two fragments", cut, got, fragments, want)
		}

		isAnonymous := cut < len(`{"by":12,`)
		if !fragments[0].mayBeOwn(12) || fragments[0].mayBeOwn(1) != isAnonymous {
			t.Errorf("%s is attributed to the wrong hospital", fragments[0].text)
		}
	}

	if zeroed := (fragment{text: append(torn[:40:40], make([]byte, 512)...)}); !zeroed.mayBeOwn(1) {
		t.Error("zeros may cover any notice, but are attributed to a peer")
	}
}

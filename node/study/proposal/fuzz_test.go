package proposal

import (
	"bytes"
	"testing"
	"time"

	"consilium/protocol"
)

// FuzzDecode: decoded notices have the canonical encoding, and can be added to a book without harm.
func FuzzDecode(f *testing.F) {
	at := time.Date(2026, 5, 2, 0, 0, 0, 0, time.UTC)
	for _, n := range []Notice{
		{By: 1, Proposal: &Proposal{
			Place:  1,
			Number: 1,
			Person: "L. Keller",
			Time:   at,
			Files:  map[string][]byte{StudyFile: []byte("name = \"a\"\ntask = \"synthetic\"\n")},
		}},
		{By: 2, Statement: &Statement{
			Study:  protocol.Hash{1},
			Stage:  No,
			Reason: "no vote",
			Begun:  true,
		}, Signature: make([]byte, 64)},
		{By: 3, Statement: &Statement{Study: protocol.Hash{1}, Stage: Ended, Result: protocol.Hash{2}}},
	} {
		f.Add(n.Encode())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		n, err := Decode(data)
		if err != nil {
			return
		}
		if !bytes.Equal(n.Encode(), data) {
			t.Errorf("%q is written as %q", data, n.Encode())
		}
		b := NewBook(protocol.Thresholds{Parties: 4, Dropouts: 1}, protocol.Hash{}, nil)
		if news, _ := b.Add(&n); len(news) > 0 {
			t.Errorf("a notice that nobody signed is news: %q", data)
		}
	})
}

package scheme

import (
	"testing"

	"consilium/protocol"
)

// A round asks for the shape of each deal at each event, so nothing is computed or allocated then.
func TestShapesAreMadeOnce(t *testing.T) {
	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		d := protocol.Description{
			Scheme:     name,
			Thresholds: protocol.Thresholds{Parties: 30, Dropouts: 14},
			Length:     10,
			Limit:      1 << 20,
			Packing:    1,
			Modulus:    32,
		}
		s, err := New(1, d, nil)
		if err != nil {
			t.Fatal(err)
		}
		for dealer := protocol.Party(1); dealer <= 30; dealer++ {
			if got := testing.AllocsPerRun(10, func() { s.Shape(dealer) }); !(got <= 0) {
				t.Fatalf("scheme %s allocates %v times for the shape of a deal", name, got)
			}
		}
	}
}

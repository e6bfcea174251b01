package scheme

import (
	"errors"

	"consilium/protocol"
)

func testDescription(n int) protocol.Description {
	return protocol.Description{
		Federation: "test",
		Epoch:      1,
		Round:      5,
		Scheme:     protocol.SchemeShamir,
		Length:     2,
		Limit:      1 << 40,
		Thresholds: protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)},
	}
}

// maskedDescription has updates of so many values, up to the edge of the ring.
func maskedDescription(n, f, length int, modulus uint32) protocol.Description {
	d := testDescription(n)
	d.Scheme = protocol.SchemeMasked
	d.Length = uint64(length)
	d.Modulus = modulus
	d.Limit = map[uint32]uint64{32: (1<<31 - 1) / uint64(n), 64: 1 << 50}[modulus]
	d.Thresholds = protocol.Thresholds{Parties: n, Liars: f, Dropouts: protocol.MostDropouts(n, f)}
	return d
}

func slicedDescription(n, f, c, length int, modulus uint32) protocol.Description {
	d := maskedDescription(n, f, length, modulus)
	d.Thresholds.Dropouts = c
	d.Sliced = true
	return d
}

func invalid(err error) bool { return errors.As(err, new(*protocol.Invalid)) }

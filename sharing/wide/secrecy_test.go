package wide

import (
	"encoding/binary"
	"fmt"
	"testing"

	"consilium/internal/test/secrecy"
)

// drawMixed draws from an expander in each of its ways, and beyond its buffer.
func drawMixed(x *Expander, count int) (drawn []byte) {
	for range 2 {
		elements := make([]Element, count)
		x.Fill(elements)
		drawn = Append(drawn, elements)

		words := make([]uint64, count|1)
		x.Words(words)
		for _, w := range words {
			drawn = binary.LittleEndian.AppendUint64(drawn, w)
		}
		drawn = Append(drawn, []Element{x.Element()})

		bytes := make([]byte, 24)
		x.Bytes(bytes)
		drawn = append(drawn, bytes...)
	}
	return drawn
}

func TestAnExpanderRepeatsNothingAndUsesItsWholeSeed(t *testing.T) {
	var pool secrecy.Pool
	for _, stream := range []uint64{0, 1, 2, 3, 1 << 8, 1 << 16, 1 << 32, 1 << 63} {
		pool.Add(t, fmt.Sprint("stream ", stream), drawMixed(NewExpander(secrecy.Seed(), stream), 600))
	}

	secrecy.DependsOnSeed(t, "a stream", func(seed [32]byte) []byte { return drawMixed(NewExpander(seed, 0), 2) })
}

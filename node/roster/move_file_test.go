package roster

import (
	"testing"

	"consilium/internal/test/require"
)

func TestOverlap(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"/ip4/10.0.0.1/tcp/443", "/ip4/10.0.0.1/udp/443/quic-v1", true},
		{"/dns4/Node.example./tcp/443", "/dns/node.example/tcp/443", true},
		{"/ip6/::1/tcp/443", "/ip6/0:0::1/tcp/443", true},
		{"/ip4/10.0.0.1/tcp/443", "/ip4/10.0.0.1/tcp/444", false},
		{"/ip4/10.0.0.1/tcp/443", "/ip4/10.0.0.2/tcp/443", false},
		{"", "", false},
	} {
		if got := AddressesOverlap([]string{c.a}, []string{c.b}); got != c.want {
			t.Errorf("Overlap(%s, %s) = %v", c.a, c.b, got)
		}
	}
}

// FuzzLine fuzzes the content behind the checksum, which random bytes would not pass.
func FuzzLine(f *testing.F) {
	line, err := MoveLine(&Move{Federation: "heart", Key: "AAAA", Number: 7, Addresses: []string{"/ip4/10.0.0.1/tcp/443"}})
	require.NoError(f, err)
	data, err := DecodeArmor(linePrefix, line)
	require.NoError(f, err)
	f.Add(data)

	f.Fuzz(func(t *testing.T, data []byte) {
		line := EncodeArmor(linePrefix, data)
		m, err := ParseMoveLine(line)
		if err != nil {
			return
		}
		if again, err := MoveLine(m); err != nil || again != line {
			t.Fatalf("%s is read, and written as %s: %v", line, again, err)
		}
	})
}

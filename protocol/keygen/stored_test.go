package keygen

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/protocoltest/interactivetest"
)

// recordMessages returns options for a run, and a function that then returns a digest of all its messages.
func recordMessages() (options interactivetest.Options, digest func() string) {
	var messages [][]byte
	options.Tamper = func(_, _, _ int, body []byte) ([]byte, bool) {
		messages = append(messages, body)
		return body, true
	}

	return options, func() string {
		h := sha256.New()
		for _, message := range messages {
			h.Write(message)
		}
		return fmt.Sprintf("%.8x", h.Sum(nil))
	}
}

// The parties recompute each other's messages, so honest members of two releases would accuse each other if a byte differed. The
// digests are those of release 0.10.0.
func TestMessagesAreThoseOfEarlierReleases(t *testing.T) {
	for _, c := range []struct {
		n, bits int
		want    string
	}{
		{4, 512, "e5c9628f0c70d160"},
		{5, 256, "be5607ce942de6ba"},
	} {
		options, digest := recordMessages()
		p := newParties(c.n, c.n/2+1, c.bits, 1, nil)
		require.NoError(t, interactivetest.Run(options, p.programs...).Err())

		if got := digest(); got != c.want {
			t.Errorf("%d parties, %d bits: the messages have the digest %s, want %s", c.n, c.bits, got, c.want)
		}
	}
}

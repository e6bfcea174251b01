package invitation

import (
	"crypto/sha256"
	"encoding/json"
	"slices"

	"consilium/internal/base/memo"
	"consilium/node/roster"
)

// A node reads its state anew for each message, and most messages repeat a roster that it has just seen. Among 100 members, parsing or
// encoding one takes milliseconds, so the process remembers the latest.
var (
	parsed  = memo.Table[[sha256.Size]byte, *roster.Roster]{Size: 8}
	encoded = memo.Table[[sha256.Size]byte, string]{Size: 4}
)

// parseRoster returns a roster whose signatures the caller may change.
func parseRoster(text string) (*roster.Roster, error) {
	shared, err := parsed.Get(sha256.Sum256([]byte(text)), func() (*roster.Roster, error) { return roster.Parse([]byte(text)) })
	if err != nil {
		return nil, err
	}

	r := *shared
	r.Members = slices.Clone(r.Members)
	r.Signatures = slices.Clone(r.Signatures)
	r.Consents = slices.Clone(r.Consents)
	return &r, nil
}

func encodeRoster(r *roster.Roster) (string, error) {
	// The hash covers all other fields.
	key, err := json.Marshal([]any{r.Hash(), r.Signatures, r.Consents, r.Past})
	if err != nil {
		return "", err
	}
	return encoded.Get(sha256.Sum256(key), func() (string, error) {
		text, err := r.Encode()
		return string(text), err
	})
}

package joining

import (
	"context"
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node"
	"consilium/node/streams"
	"consilium/protocol"
)

// rosterProtocol returns the SHA-256 of a member's roster file. A member offers the roster in force to each peer that connects, in
// case it has missed a change, and nearly all of them have it.
const rosterProtocol = "/consilium/roster/1"

func (m *Members) serveRosterDigest(stream network.Stream, _ streams.Caller) {
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(exchangeTimeout))

	// Without an answer the peer sends its roster.
	if text, err := os.ReadFile(filepath.Join(m.home, node.RosterFile)); err == nil {
		sum := sha256.Sum256(text)
		_, _ = stream.Write(sum[:])
	}
}

// hasInForce reports whether a member has a roster in force, with the same signatures. It reports false for one that does not
// answer.
func (m *Members) hasInForce(ctx context.Context, party protocol.Party, text string) bool {
	stream, err := m.hospital.NewStream(ctx, party, rosterProtocol)
	if err != nil {
		return false
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()

	var theirs digest
	_, err = io.ReadFull(stream, theirs[:])
	return err == nil && theirs == sha256.Sum256([]byte(text))
}

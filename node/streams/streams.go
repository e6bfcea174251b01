// Package streams registers a node's stream handlers, each with the audience that it answers. [Handle] resets the stream of any other
// peer before the handler sees it. internal/test/archtest refuses a handler that is registered elsewhere.
package streams

import (
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/protocol"
)

// requestTimeout limits the wait for the study that a request names.
const requestTimeout = 30 * time.Second

// Roster numbers the members of a federation, and returns 0 for any other peer.
type Roster interface {
	PartyOf(peer.ID) protocol.Party
}

// Caller is a peer that an audience has admitted.
type Caller struct {
	Party protocol.Party // 0 only for [Guests]
	Study protocol.Hash  // that it asks about; set only for [ParticipantsOfRequest]
}

// Audience decides whether the peer that opened a stream is answered.
type Audience func(network.Stream) (from Caller, admitted bool)

// Guests admits every peer that can connect: the members, and the holders of an invitation.
func Guests() Audience {
	return func(network.Stream) (Caller, bool) { return Caller{}, true }
}

// Members admits all members of the roster, whatever they have approved. What they get must not depend on any patient.
func Members(r Roster) Audience {
	return Participants(r, func(protocol.Party) bool { return true })
}

// Participants admits the members that take part in a study when they open the stream. A handler that serves a stream for long has
// to notice a withdrawal itself.
func Participants(r Roster, takesPart func(protocol.Party) bool) Audience {
	return func(s network.Stream) (Caller, bool) {
		party := r.PartyOf(s.Conn().RemotePeer())
		return Caller{Party: party}, party != 0 && takesPart(party)
	}
}

// ParticipantsOfRequest is [Participants] for a protocol whose requests begin with the ID of a study, which it consumes.
func ParticipantsOfRequest(r Roster, takesPart func(study protocol.Hash, p protocol.Party) bool) Audience {
	return func(s network.Stream) (Caller, bool) {
		from, isMember := Members(r)(s)
		if !isMember {
			return Caller{}, false
		}

		_ = s.SetReadDeadline(time.Now().Add(requestTimeout))
		_, err := io.ReadFull(s, from.Study[:])
		return from, err == nil && takesPart(from.Study, from.Party)
	}
}

// Handle lets serve answer the streams of a protocol that an audience opens. The host announces id, and also accepts its aliases.
// serve has to close or reset the stream.
func Handle(h host.Host, id libp2p.ID, to Audience, serve func(network.Stream, Caller), aliases ...libp2p.ID) {
	matches := func(asked libp2p.ID) bool { return asked == id || slices.Contains(aliases, asked) }
	h.SetStreamHandlerMatch(id, matches, func(s network.Stream) {
		from, admitted := to(s)
		if !admitted {
			_ = s.Reset()
			return
		}
		serve(s, from)
	})
}

package protocol

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// messageID identifies a message in anti-entropy. It is a hash truncated to 128 bits.
type messageID [16]byte

func compareIDs(a, b messageID) int { return bytes.Compare(a[:], b[:]) }

// postIndex orders the stored messages of a round by their IDs. Gossip does not retransmit what was lost or sent during a partition, so
// hospitals reconcile their messages by exchanging digests (anti-entropy). A hospital that returns does so with all others, which
// therefore must not sort the whole round for every query.
type postIndex struct {
	sorted []indexedPost
	fresh  []indexedPost // added since the last query
	ids    []byte        // the digest, or nil if a message was added since it was made
}

// indexedPost is an entry of a postIndex. It repeats the fields by which answers are filtered and sorted.
type indexedPost struct {
	id       messageID
	message  *Message
	from, to Party // to is 0 for a broadcast
	slot     slotKey
	rank     int // orders the messages of one sender for one slot
}

func (x *postIndex) add(p post, rank int) {
	m := p.message
	x.ids = nil
	x.fresh = append(x.fresh, indexedPost{id: p.id, message: &m, from: m.From, to: m.For(), slot: m.Slot.key(), rank: rank})
}

func (x *postIndex) len() int { return len(x.sorted) + len(x.fresh) }

// byID returns all entries in ascending order. It merges the fresh ones in from the back.
func (x *postIndex) byID() []indexedPost {
	slices.SortFunc(x.fresh, func(a, b indexedPost) int { return compareIDs(a.id, b.id) })

	end := len(x.sorted)
	x.sorted = append(x.sorted, x.fresh...)
	for before, p := range slices.Backward(x.fresh) {
		at, _ := slices.BinarySearchFunc(x.sorted[:end], p.id, func(e indexedPost, id messageID) int { return compareIDs(e.id, id) })
		copy(x.sorted[at+before+1:], x.sorted[at:end])
		x.sorted[at+before] = p
		end = at
	}

	x.fresh = x.fresh[:0]
	return x.sorted
}

// digest returns the sorted IDs of all messages. The caller must not modify them.
func (x *postIndex) digest() []byte {
	if x.ids != nil {
		return x.ids
	}

	posts := x.byID()
	x.ids = make([]byte, 0, len(posts)*len(messageID{}))
	for i := range posts {
		x.ids = append(x.ids, posts[i].id[:]...)
	}
	return x.ids
}

// missingFrom returns the messages whose IDs are not in a peer's digest, in the order of parties and slots. It omits private ones
// for others than the recipients. If the digest is not sorted, it returns more than the peer lacks.
func (x *postIndex) missingFrom(digest []byte, recipients Set) ([]Message, error) {
	const size = len(messageID{})
	if len(digest)%size != 0 {
		return nil, fmt.Errorf("the digest has %d bytes, which is not a multiple of %d", len(digest), size)
	}

	if x.ids != nil && bytes.Equal(digest, x.ids) { // as it mostly is while a round waits
		return nil, nil
	}

	var lacked []indexedPost
	for _, p := range x.byID() {
		for len(digest) > 0 && messageID(digest) != p.id && compareIDs(messageID(digest), p.id) < 0 {
			digest = digest[size:]
		}
		if len(digest) > 0 && messageID(digest) == p.id {
			digest = digest[size:]
		} else if p.to == 0 || recipients.Has(p.to) {
			lacked = append(lacked, p)
		}
	}
	return inSlotOrder(lacked), nil
}

// descriptions returns the messages of phase describe, in the order of parties.
func (x *postIndex) descriptions() []Message {
	var found []indexedPost
	for _, p := range x.byID() {
		if p.message.Slot == (Slot{Phase: Describe}) {
			found = append(found, p)
		}
	}
	return inSlotOrder(found)
}

// inSlotOrder sorts posts by party and slot, and returns their messages.
func inSlotOrder(posts []indexedPost) []Message {
	slices.SortFunc(posts, func(a, b indexedPost) int {
		if a.from != b.from {
			return cmp.Compare(a.from, b.from)
		}
		return cmp.Or(cmp.Compare(a.slot, b.slot), cmp.Compare(a.rank, b.rank))
	})

	messages := slices.Grow([]Message(nil), len(posts))
	for _, p := range posts {
		messages = append(messages, *p.message)
	}
	return messages
}

// Posts lists the messages that this hospital holds, in the order of parties and slots.
func (r *Round) Posts() []Message { return inSlotOrder(slices.Concat(r.index.sorted, r.index.fresh)) }

// postsOf returns the stored messages of a hospital in the order of their slots. Conflicting messages follow the first of their
// slot, so that relaying them spreads the evidence.
func (r *Round) postsOf(p Party) []post {
	posts := make([]post, 0, len(r.peers[p].posts)+len(r.peers[p].conflicts))
	for _, held := range r.peers[p].posts {
		posts = append(posts, held)
	}
	for _, s := range r.peers[p].conflicts {
		posts = append(posts, s.post)
	}

	slices.SortStableFunc(posts, func(a, b post) int {
		return cmp.Compare(a.message.Slot.key(), b.message.Slot.key())
	})
	return posts
}

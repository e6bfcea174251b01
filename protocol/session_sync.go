package protocol

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// messageID identifies a message in anti-entropy. It is a hash truncated to 128 bits.
type messageID [16]byte

// digest returns the sorted IDs of all stored messages of the round. Gossip does not retransmit what was lost or sent during a
// partition, so hospitals reconcile their messages by exchanging digests (anti-entropy).
func (r *Round) digest() []byte {
	var ids []messageID
	for _, peer := range r.peers {
		for _, p := range peer.posts {
			ids = append(ids, p.id)
		}
		for _, s := range peer.conflicts {
			ids = append(ids, s.id)
		}
	}

	slices.SortFunc(ids, func(a, b messageID) int { return bytes.Compare(a[:], b[:]) })
	out := make([]byte, 0, len(ids)*len(messageID{}))
	for _, id := range ids {
		out = append(out, id[:]...)
	}
	return out
}

// Posts lists the messages that this hospital holds, in the order of parties and slots.
func (r *Round) Posts() []Message {
	var all []Message
	for _, held := range r.allPosts() {
		all = append(all, held.message)
	}
	return all
}

func (r *Round) allPosts() []post {
	var all []post
	for p := range r.peers {
		all = append(all, r.postsOf(Party(p))...)
	}
	return all
}

// missingFrom returns the posts whose IDs are not in a peer's digest.
func missingFrom(posts []post, digest []byte) ([]Message, error) {
	size := len(messageID{})
	if len(digest)%size != 0 {
		return nil, fmt.Errorf("the digest has %d bytes, which is no multiple of %d", len(digest), size)
	}

	theirs := make(map[messageID]bool, len(digest)/size)
	for ; len(digest) > 0; digest = digest[size:] {
		theirs[messageID(digest)] = true
	}

	var lacked []Message
	for _, held := range posts {
		if !theirs[held.id] {
			lacked = append(lacked, held.message)
		}
	}
	return lacked, nil
}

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

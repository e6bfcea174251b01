package driver

import (
	"errors"
	"io/fs"

	"consilium/internal/base/durable"
	"consilium/node/store"
)

// postsFile returns the file that preserves the round's messages and small parts. A slower hospital may need them after this one
// has restarted, and may get them from nobody else.
func (n *Node) postsFile() (durable.File, error) {
	posts := store.Posts{Messages: n.session.Round().Posts()}
	for root, round := range n.partRounds {
		if round != n.round {
			continue
		}

		part, err := n.parts.Open(root)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return durable.File{}, err
		}
		if small := part.InMemory(); small != nil {
			posts.Parts = append(posts.Parts, small)
		}
		if err := part.Close(); err != nil {
			return durable.File{}, err
		}
	}
	return posts.File(n.dir, n.round)
}

// loadPosts reloads the messages of the previous round after a restart. Only other hospitals need them, so a damaged file is
// skipped.
func (n *Node) loadPosts(before uint64) error {
	posts, err := store.ReadPosts(n.dir, before)
	if damaged := (*store.DamagedError)(nil); errors.As(err, &damaged) {
		n.hospital.Logger.Warn("cannot help others with the round before", "round", before, "why", damaged)
		return nil
	}
	if err != nil {
		return err
	}

	n.session.Recall(before, posts.Messages)
	for _, part := range posts.Parts {
		if _, err := n.putPart(part, before); err != nil {
			return err
		}
	}
	return nil
}

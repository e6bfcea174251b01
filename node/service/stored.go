package service

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/strict"
	"consilium/internal/core/books"
	"consilium/node"
	"consilium/node/roster"
	"consilium/node/study"
)

// StoredStudy finds a proposed study in a home, by its name or the beginning of its hash, and returns it with the roster under which
// it was proposed. Of several it returns the latest. It only reads, and the node need not run.
func StoredStudy(home, name string) (*study.Study, *roster.Roster, error) {
	members, err := roster.Read(filepath.Join(home, node.RosterFile))
	if err != nil {
		return nil, nil, err
	}

	var names []string
	for ; members != nil; members = members.Before {
		members = members.Settled()
		book, err := books.Read(home, members)
		if err != nil {
			return nil, nil, err
		}

		for _, p := range slices.Backward(book.Studies()) {
			if p.Name == name || len(name) >= 12 && strings.HasPrefix(p.ID.String(), name) { // as in find
				return p.Spec, members, nil
			}
			names = append(names, p.Name)
		}
	}
	return nil, nil, &NotFoundError{fmt.Sprintf("no study %q%s", name, strict.DidYouMean(name, names))}
}

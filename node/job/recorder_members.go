package job

import (
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/record"
	"consilium/node/roster"
)

// MemberChanges returns a line for each change of members between the roster that a record names last and the current one, the oldest
// first. A roster that only brings a key or new addresses gets none.
func MemberChanges(past []record.Event, current *roster.Roster) (changes []record.Event) {
	recorded := ""
	for _, e := range past {
		if e.Kind == record.Started || e.Kind == record.Members {
			recorded = e.Roster
		}
	}

	for r := current; r != nil; r = r.Before {
		if r.Hash().String() == recorded {
			slices.Reverse(changes)
			return changes
		}
		if what := describeChange(r); what != "" {
			changes = append(changes, record.Event{Kind: record.Members, Roster: r.Hash().String(), What: what, Count: len(r.Members)})
		}
	}
	return nil // the record begins with this roster
}

// describeChange returns a text such as "Erfurt joined; Chur left", or "" if a roster has the members of the one before.
func describeChange(r *roster.Roster) string {
	if r.Before == nil {
		return ""
	}

	var parts []string
	if joined := onlyIn(r, r.Before); joined != nil {
		parts = append(parts, words.And(joined)+" joined")
	}
	if left := onlyIn(r.Before, r); left != nil {
		parts = append(parts, words.And(left)+" left")
	}
	return strings.Join(parts, "; ")
}

func onlyIn(r, other *roster.Roster) (names []string) {
	for _, m := range r.Members {
		if _, found := other.Find(m.PublicKey()); !found {
			names = append(names, words.Name(m.Name))
		}
	}
	return names
}

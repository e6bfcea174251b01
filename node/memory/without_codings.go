package memory

import (
	"os"
	"path/filepath"
	"slices"

	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/store"
)

// This file reads the memory of studies that stored no codings of their inputs, or no patients at all.

// askedFile is what release 0.1.0 kept, with sums of random numbers that do not show which patients were used.
const askedFile = "asked.jsonl"

// Unknown returns a note if all earlier studies ran under release 0.1.0, so that their patients are not known, and otherwise "".
func (m *Memory) Unknown() string {
	if _, err := os.Stat(filepath.Join(m.home, askedFile)); err != nil || len(m.before) > 0 {
		return ""
	}
	return "This version cannot read which patients earlier studies used. It starts a new list with the next study."
}

// wasBegunWithoutListings reports whether a study has stored its groups, but no levels of its inputs. It is then no network that
// simplifies, or a release up to 0.13.0 has begun it, and a policy must not refuse it halfway for a warning that is new.
func (m *Memory) wasBegunWithoutListings(hash string) bool {
	isOwn := func(u store.Used) bool { return u.Hash == hash }
	isOwnListing := func(u store.Used) bool { return isOwn(u) && analysis.IsListing(u.Condition) }
	return slices.ContainsFunc(m.before, isOwn) && !slices.ContainsFunc(m.before, isOwnListing)
}

// withoutLateCodings keeps such a study recognisable. Nor does a study that release 0.14.0 has begun gain the groups of unlisted values.
func (m *Memory) withoutLateCodings(hash string, groups []Group) []Group {
	if m.wasBegunWithoutListings(hash) {
		return slices.DeleteFunc(slices.Clone(groups), func(g Group) bool { return analysis.IsRecoding(g.Condition) })
	}

	stored := slices.DeleteFunc(slices.Clone(m.before), func(u store.Used) bool { return u.Hash != hash })
	return slices.DeleteFunc(slices.Clone(groups), func(g Group) bool {
		_, isRare := analysis.CutRare(g.Condition)
		isSame := func(u store.Used) bool {
			return u.Condition == g.Condition && slices.Equal(u.Patients, m.bitmapOf(g.Patients))
		}
		return isRare && len(stored) > 0 && !slices.ContainsFunc(stored, isSame)
	})
}

// withReleasedCodings adds the groups that the networks of those releases would store today, if they share patients with a network of
// the new study. They stored no levels, no sides of their small groups, and only the exceptions to relations that the table showed.
func (m *Memory) withReleasedCodings(groups []store.Used) []store.Used {
	var current [][]byte
	for _, u := range groups {
		if u.Hash == "" && table.IsRecorded(u.Condition) {
			current = append(current, u.Patients)
		}
	}

	var hashes []string
	for _, u := range groups {
		isShared := func(patients []byte) bool {
			return slices.ContainsFunc(intersect(u.Patients, patients), func(b byte) bool { return b != 0 })
		}
		if u.Hash != "" && table.IsRecorded(u.Condition) && !slices.Contains(hashes, u.Hash) && slices.ContainsFunc(current, isShared) {
			hashes = append(hashes, u.Hash)
		}
	}
	hashes = slices.DeleteFunc(hashes, func(hash string) bool { return !m.wasBegunWithoutListings(hash) })

	// A question that the rules have refused has stored nothing, and stays forgotten.
	for hash, recollected := range recollectCodings(m.home, hashes) {
		for _, g := range recollected {
			if at := slices.IndexFunc(m.before, func(u store.Used) bool { return u.Hash == hash && u.Question == g.Question }); at >= 0 {
				u := m.before[at]
				u.Condition = g.Condition
				u.Patients = m.bitmapOf(g.Patients)
				groups = append(groups, u)
			}
		}
	}
	return groups
}

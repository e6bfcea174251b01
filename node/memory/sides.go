package memory

import (
	"slices"

	"consilium/model/holdout"
	"consilium/node/policy"
	"consilium/node/store"
)

// A network sums its training and its test patients separately. Two studies that differ by 15 patients may thus differ by 5 in one of
// these sums, so each side is a group of its own, and is compared with the same side of earlier networks.

// withoutLateSides returns the groups without their sides if a release that stored none has begun the study. A policy must not refuse
// it halfway.
func (m *Memory) withoutLateSides(hash string, groups []Group) []Group {
	isOwn := func(u store.Used) bool { return u.Hash == hash }
	isOwnSide := func(u store.Used) bool { return isOwn(u) && holdout.IsSide(u.Condition) }
	if !slices.ContainsFunc(m.before, isOwn) || slices.ContainsFunc(m.before, isOwnSide) {
		return groups
	}
	return slices.DeleteFunc(slices.Clone(groups), func(g Group) bool { return holdout.IsSide(g.Condition) })
}

// releasedSides returns the sides of the networks that releases up to 0.11.0 have stored without them, if a new study has sides to
// compare. Such a network shows only by its filled gaps, and is assumed to have had test patients.
func (m *Memory) releasedSides(before []store.Used, groups []Group, imputing map[questionID]bool) (sides []store.Used) {
	current := map[uint64]bool{}
	for _, g := range groups {
		if holdout.IsSide(g.Condition) {
			for _, number := range g.Patients {
				current[number] = true
			}
		}
	}
	hasSides := map[string]bool{}
	for _, u := range before {
		hasSides[u.Hash] = hasSides[u.Hash] || holdout.IsSide(u.Condition)
	}

	for _, u := range before {
		if len(current) > 0 && u.Condition == "" && imputing[questionID{u.Hash, u.Question}] && !hasSides[u.Hash] {
			sides = append(sides, m.divide(u, current)...)
		}
	}
	return sides
}

// divide repeats the draw of such a network. Its bitmap has one bit for all equal rows, so their number is taken from the current ones.
func (m *Memory) divide(u store.Used, current map[uint64]bool) (sides []store.Used) {
	secrets, err := policy.Secrets(m.home)
	if err != nil { // the new study's own draw has reported that
		return nil
	}

	patients := map[string][]uint64{}
	for place, number := range m.numbers[:min(len(m.numbers), 8*len(u.Patients))] {
		if u.Patients[place/8]&(1<<(place%8)) == 0 {
			continue
		}

		drawn := number
		if owner, known := m.owners[number]; known {
			drawn = owner
		}
		side := holdout.Side(secrets.HeldBack(drawn))
		patients[side] = append(patients[side], number)
		for n := uint64(1); current[holdout.Repetition(number, n)]; n++ {
			patients[side] = append(patients[side], holdout.Repetition(number, n))
		}
	}

	for _, isTest := range []bool{false, true} {
		if u.Condition = holdout.Side(isTest); patients[u.Condition] != nil {
			u.Patients = m.bitmapOf(patients[u.Condition])
			sides = append(sides, u)
		}
	}
	return sides
}

package memory

import "math/bits"

// Identify gives the patient of each row, by the numbers in [Group.Patients], for a table in which patients have several rows. Groups are
// still stored and compared by rows, but [Memory.Compare] then counts the patients to whom the differing rows belong.
func (m *Memory) Identify(owners map[uint64]uint64) { m.owners = owners }

// countDifferingPatients counts the patients with a row that is only in the bitmap before, and the others with one that is only in now.
// It may stop counting at Few. A row that the table no longer has counts as a patient of its own.
func (m *Memory) countDifferingPatients(before, now []byte) (fewer, more int) {
	if m.owners == nil {
		return countDifferences(before, now)
	}

	counted := map[uint64]bool{}
	fewer = m.countOwners(before, now, counted)
	more = m.countOwners(now, before, counted)
	return fewer, more
}

// countOwners counts the patients with a row that is in one bitmap and not in another. It skips those in counted, and adds the others.
func (m *Memory) countOwners(in, notIn []byte, counted map[uint64]bool) (patients int) {
	for i, rows := range in {
		if i < len(notIn) {
			rows &^= notIn[i]
		}

		for ; rows != 0 && patients < Few; rows &= rows - 1 {
			owner, known := m.ownerAt(8*i + bits.TrailingZeros8(rows))
			switch {
			case !known:
				patients++
			case !counted[owner]:
				counted[owner] = true
				patients++
			}
		}
	}
	return patients
}

// ownerAt returns the patient whose row has a bit.
func (m *Memory) ownerAt(place int) (owner uint64, known bool) {
	if place < len(m.numbers) { // else patientsFile has been lost
		owner, known = m.owners[m.numbers[place]]
	}
	return owner, known
}

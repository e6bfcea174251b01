package rounds

import (
	"encoding/binary"
	"errors"
	"slices"

	"consilium/protocol"
)

// Absence is a run of consecutive rounds whose aggregates lack one hospital's update. All hospitals agree on the absences of a
// study, including the hospital that was offline.
type Absence struct {
	Party protocol.Party
	From  uint64 // the first of these rounds
	To    uint64 // the last
}

// absencesAfter returns the absences once the position's round has been aggregated without the missing hospitals. Rounds
// without an aggregate do not interrupt a run.
func (p position) absencesAfter(missing protocol.Set) []Absence {
	all := slices.Clone(p.absences)
	for _, party := range missing.Parties() {
		continued := slices.IndexFunc(all, func(a Absence) bool { return a.Party == party && a.To+uint64(p.tries)+1 == p.round })
		if continued >= 0 {
			all[continued].To = p.round
		} else {
			all = append(all, Absence{Party: party, From: p.round, To: p.round})
		}
	}
	return all
}

const absenceSize = 2 + 8 + 8

func appendAbsences(b []byte, all []Absence) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(all)))
	for _, a := range all {
		b = binary.BigEndian.AppendUint16(b, uint16(a.Party))
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, a.From), a.To)
	}
	return b
}

// cutAbsences decodes what appendAbsences wrote for a list that is not empty, and returns the bytes after it.
func cutAbsences(data []byte) (all []Absence, rest []byte, err error) {
	invalid := errors.New("a state with an invalid list of absences")
	if len(data) < 4 {
		return nil, nil, invalid
	}
	count, rest := uint64(binary.BigEndian.Uint32(data)), data[4:]
	if count == 0 || count*absenceSize > uint64(len(rest)) {
		return nil, nil, invalid
	}

	for ; count > 0; count, rest = count-1, rest[absenceSize:] {
		party := protocol.Party(binary.BigEndian.Uint16(rest))
		all = append(all, Absence{Party: party, From: binary.BigEndian.Uint64(rest[2:]), To: binary.BigEndian.Uint64(rest[10:])})
	}
	return all, rest, nil
}

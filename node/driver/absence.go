package driver

import (
	"cmp"
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// Absence is a run of consecutive rounds whose aggregates lack one hospital's update. All hospitals agree on the absences of a
// study, including the hospital that was offline. The exception is a study of a task, where each knows only what it has witnessed.
type Absence struct {
	Party protocol.Party
	From  uint64 // the first of these rounds
	To    uint64 // the last

	// FirstTrained and LastTrained are the rounds of a training among them, in its own numbering. They are 0 if there are none.
	FirstTrained, LastTrained int
}

// absencesAfter returns the absences once the position's round has been aggregated without the missing hospitals. Rounds
// without an aggregate do not interrupt a run. trained is Step.Trains of the round.
func (p position) absencesAfter(missing protocol.Set, trained int) []Absence {
	all := slices.Clone(p.absences)
	for _, party := range missing.Parties() {
		continued := slices.IndexFunc(all, func(a Absence) bool { return a.Party == party && p.continues(a) })
		if continued < 0 {
			continued = len(all)
			all = append(all, Absence{Party: party, From: p.round})
		}

		run := &all[continued]
		run.To = p.round
		run.FirstTrained = cmp.Or(run.FirstTrained, trained)
		run.LastTrained = max(run.LastTrained, trained)
	}
	return all
}

// continues reports whether an absence includes the latest sum, which was tries + 1 rounds before this position.
func (p position) continues(a Absence) bool { return a.To+uint64(p.tries)+1 == p.round }

// stillAbsent returns the hospitals that were missing from the latest sum.
func (p position) stillAbsent() (set protocol.Set) {
	for _, a := range p.absences {
		if p.continues(a) {
			set.Add(a.Party)
		}
	}
	return set
}

// missingFrom returns the hospitals that count as absent from an optional sum. To abstain is not to be absent, but it does not end an
// absence either.
func (s Step) missingFrom(o protocol.Outcome, p position) protocol.Set {
	if o.Unopened != "" {
		return p.stillAbsent()
	}
	if s.Voluntary {
		return p.stillAbsent().Minus(protocol.NewSet(o.Included...))
	}
	return p.stillAbsent().Or(s.Contributors).Minus(protocol.NewSet(o.Included...))
}

// finalAbsences returns the absences of a study that has finished.
func (n *Node) finalAbsences() []Absence {
	if !n.study.Released.LocalAbsences {
		return n.absences
	}

	history, err := durable.ReadFile(filepath.Join(n.dir, historyFile))
	if err != nil {
		n.hospital.Logger.Error("read who was in which round", "error", err)
	}
	return witnessedAbsences(history, n.hospital.Self, n.hospital.Parties())
}

const absenceSize = 2 + 8 + 8 + 4 + 4

func appendAbsences(b []byte, all []Absence) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(all)))
	for _, a := range all {
		b = binary.BigEndian.AppendUint16(b, uint16(a.Party))
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, a.From), a.To)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, uint32(a.FirstTrained)), uint32(a.LastTrained))
	}
	return b
}

// cutAbsences decodes a non-empty list that appendAbsences wrote, and returns the remaining bytes.
func cutAbsences(data []byte) (all []Absence, rest []byte, err error) {
	invalid := errors.New("the saved state has an invalid list of absences")
	if len(data) < 4 {
		return nil, nil, invalid
	}
	count := uint64(binary.BigEndian.Uint32(data))
	rest = data[4:]
	if count == 0 || count*absenceSize > uint64(len(rest)) {
		return nil, nil, invalid
	}

	for ; count > 0; count, rest = count-1, rest[absenceSize:] {
		all = append(all, Absence{
			Party:        protocol.Party(binary.BigEndian.Uint16(rest)),
			From:         binary.BigEndian.Uint64(rest[2:]),
			To:           binary.BigEndian.Uint64(rest[10:]),
			FirstTrained: int(binary.BigEndian.Uint32(rest[18:])),
			LastTrained:  int(binary.BigEndian.Uint32(rest[22:])),
		})
	}
	return all, rest, nil
}

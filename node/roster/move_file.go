package roster

import (
	"encoding/json"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// This file stores and encodes a roster.Move, a member's signed announcement of new addresses. Each home keeps the latest move
// of each member in addresses/NAME.json. Package node gossips them.

// MoveFile returns where a home keeps the latest move of a member.
func MoveFile(home, name string) string { return filepath.Join(home, "addresses", name+".json") }

// WriteMove saves a verified move of a member.
func WriteMove(home, name string, m *Move) error {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}

	file := MoveFile(home, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(file, append(text, '\n'), 0o600)
}

// ReadMove returns the latest move of a member, or nil. It ignores moves of a former hospital with that name, and those that a newer
// roster replaces.
func ReadMove(home string, r *Roster, p protocol.Party) (*Move, error) {
	data, err := durable.ReadFile(MoveFile(home, r.Name(p)))
	if data == nil || err != nil {
		return nil, err
	}

	m := &Move{}
	if json.Unmarshal(data, m) != nil { // the others will send the move again
		return nil, nil
	}
	if of, err := r.CheckMove(m); err != nil || of != p || !r.Holds(p, m) {
		return nil, nil
	}
	return m, nil
}

// ReadMoves returns the latest move of each member that has one.
func ReadMoves(home string, r *Roster) (all []*Move, err error) {
	for _, p := range protocol.AllOf(len(r.Members)).Parties() {
		m, err := ReadMove(home, r, p)
		if err != nil {
			return nil, err
		}
		if m != nil {
			all = append(all, m)
		}
	}
	return all, nil
}

// WriteValidMoves saves those of a peer's moves that a member has signed, and that supersede the known ones. It ignores the others.
func WriteValidMoves(home string, r *Roster, received []*Move) error {
	for _, m := range received[:min(len(received), protocol.MaxParties)] {
		if m == nil {
			continue
		}
		p, err := r.CheckMove(m)
		if err != nil {
			continue
		}

		known, err := ReadMove(home, r, p)
		if err == nil && Supersedes(r, p, m, known) {
			err = WriteMove(home, r.Name(p), m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// LatestAddresses returns a member's current addresses as a home knows them: those of its latest move, or else those of the roster.
func LatestAddresses(home string, r *Roster, p protocol.Party) ([]string, error) {
	m, err := ReadMove(home, r, p)
	if err != nil || m == nil {
		return r.Members[p-1].Addresses, err
	}
	return m.Addresses, nil
}

// Supersedes reports whether a verified move of a member replaces the known one, which may be nil. The signature alone does not
// decide that, since anybody can replay an old move.
func Supersedes(r *Roster, p protocol.Party, m, known *Move) bool {
	return r.Holds(p, m) && (known == nil || known.Number < m.Number)
}

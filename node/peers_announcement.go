package node

import (
	"fmt"

	"consilium/node/roster"
	"consilium/protocol"
)

// Announcement returns a member's latest signed addresses (its roster.Move) as a line that operators send by mail, and paste into
// AcceptAnnouncement. The line is not secret. Moves normally spread over connections (peers_addresses.go), which fails for a member
// that accepts none and knows only addresses that are out of date.
func Announcement(home string, r *roster.Roster, p protocol.Party) (string, error) {
	m, err := roster.ReadMove(home, r, p)
	if err != nil {
		return "", err
	}
	if m == nil {
		return "", fmt.Errorf("%s has announced no address other than the roster's", r.Name(p))
	}
	return roster.MoveLine(m)
}

// AcceptAnnouncement verifies a pasted Announcement as it would one from the network, saves it in the home, and returns the member
// that has moved. A running node notices the file, dials the new address and tells the others. Accepting a line twice is no error,
// but one that a later announcement or roster has replaced is.
func AcceptAnnouncement(home string, r *roster.Roster, line string) (protocol.Party, error) {
	m, err := roster.ParseMoveLine(line)
	if err != nil {
		return 0, err
	}
	p, err := r.CheckMove(m)
	if err != nil {
		return 0, fmt.Errorf("this announcement is refused: %w", err)
	}
	known, err := roster.ReadMove(home, r, p)
	if err != nil {
		return 0, err
	}

	switch {
	case roster.Supersedes(r, p, m, known):
		return p, roster.WriteMove(home, r.Name(p), m)
	case known != nil && known.Signature == m.Signature:
		return p, nil
	}
	return 0, fmt.Errorf("this announcement of %s is out of date, or belongs to another roster than this home's. If %[1]s cannot be "+
		"reached, ask it to run `hospital-node address` again, and to send the new line", r.Name(p))
}

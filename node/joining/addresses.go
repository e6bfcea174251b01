package joining

import (
	"encoding/json"
	"io"

	"consilium/node/frame"
	"consilium/node/invitation"
	"consilium/node/roster"
)

// A roster keeps the addresses with which its members joined, and members learn later ones from each other. A new member may reach
// nobody at the old addresses, so its inviter adds the moves that it knows to each reply with a roster. They follow in a frame of their
// own, which a reply may lack.

// writeMoves sends the known moves after an encoded reply, if that has a roster. A guest that is refused learns no address.
func (j *joiner) writeMoves(w io.Writer, reply []byte) error {
	if j.inForce == nil {
		return nil
	}
	known, err := roster.ReadMoves(j.home, j.inForce)
	if err != nil || len(known) == 0 {
		return err
	}
	if m, err := invitation.DecodeMessage(reply); err != nil || len(m.Rosters) == 0 {
		return err
	}

	data, err := json.Marshal(known)
	if err != nil {
		return err
	}
	return frame.Write(w, data)
}

// readMoves remembers the moves that follow the inviter's reply. They cannot be verified before there is a roster.
func (j *joiner) readMoves(r io.Reader) {
	var received []*roster.Move
	if data, err := frame.Read(r, invitation.MaxMessage); err == nil && json.Unmarshal(data, &received) == nil {
		j.inviterMoves = received
	}
}

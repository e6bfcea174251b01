package invitation

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

// File, in a home, has the changes of membership that are under way: what its operators have requested, and what other hospitals have
// proposed. It contains the secret of the home's own invitation.
const File = "joining.json"

var fingerprint = regexp.MustCompile(`^[a-z2-7-]{1,64}$`)

// State is the decoded File, with the data of its home. Commands and the running node both change it, one at a time: see Update.
type State struct {
	saved
	Name    string         // of this hospital
	Current *roster.Roster // in force, or nil

	home string
	id   *identity.Identity
	card roster.Card

	withdrawals withdrawals
}

// stored is the content of File.
type stored struct {
	*saved
	*withdrawals
}

func (s *State) stored() *stored { return &stored{&s.saved, &s.withdrawals} }

// saved has the exported fields of State that File holds.
type saved struct {
	Invitation string     `json:"invitation,omitempty"` // this home's own, until it is a member
	Refused    *Refused   `json:"refused,omitempty"`    // and why it is not accepted
	Waiting    []string   `json:"waiting,omitempty"`    // hospitals that the inviting hospital waits for
	Federation string     `json:"federation,omitempty"` // federation that this home founds
	Faults     *faults    `json:"faults,omitempty"`     // that it is to tolerate; nil: nobody malicious, and DefaultDropouts
	Invited    []*Invited `json:"invited,omitempty"`    // by this hospital
	Voided     []voided   `json:"voided,omitempty"`     // earlier invitations by this hospital
	Removed    []string   `json:"removed,omitempty"`    // members that are to leave
	// Offers are rosters that are not in force here, by the hospital that proposes them.
	Offers    map[string]string `json:"offers,omitempty"`
	Confirmed string            `json:"confirmed,omitempty"` // hash of the offer that people here have confirmed
}

// faults are the founder's choice of what a federation tolerates.
type faults struct {
	Liars    int `json:"liars"`
	Dropouts int `json:"dropouts"` // negative: DefaultDropouts
}

// thresholds applies the choice to a number of hospitals.
func (f *faults) thresholds(parties int) protocol.Thresholds {
	if f == nil {
		f = &faults{Dropouts: -1}
	}

	t := protocol.Thresholds{Parties: parties, Liars: f.Liars, Dropouts: f.Dropouts}
	if t.Dropouts < 0 {
		t.Dropouts = DefaultDropouts(parties, t.Liars)
	}
	return t
}

// DefaultDropouts returns the c of a federation of n members that has not chosen one: the largest that leaves the safe quorum
// beside f Byzantine members.
func DefaultDropouts(n, f int) int {
	most := protocol.Thresholds{Parties: n, Liars: f, Dropouts: max(0, protocol.MostDropouts(n, f))}
	return most.WithSafeQuorum().Dropouts
}

// Invited is a hospital that this one has invited.
type Invited struct {
	Name  string            `json:"name"`
	Key   ed25519.PublicKey `json:"key"` // of the invitation
	Until time.Time         `json:"until"`
	Card  *roster.Card      `json:"card,omitempty"` // of the hospital that has used it
	Used  time.Time         `json:"used,omitzero"`
}

// voided is an invitation that can no longer be used. Its key may connect until the invitation would have expired, and learns
// why: a connection that is merely closed looks the same as a fault of the network.
type voided struct {
	Key     ed25519.PublicKey `json:"key"`
	Until   time.Time         `json:"until"`
	Refused Refused           `json:"refused"`
}

// Read reads the state of a home. name and addresses come from its settings.
func Read(home, name string, addresses []string) (*State, error) {
	s := &State{home: home, Name: name}
	err := durable.ReadJSON(filepath.Join(home, File), s.stored())
	if err != nil {
		return nil, fmt.Errorf("%s: %w; remove it, and start over with `hospital-node invite` or `join`", filepath.Join(home, File), err)
	}

	if s.id, err = identity.Load(home); err != nil {
		return nil, err
	}
	if s.card, err = roster.NewCard(s.id, name, addresses); err != nil {
		return nil, fmt.Errorf("%s: %w; if the file is truncated, restore it from your backup", filepath.Join(home, "config.toml"), err)
	}

	s.Voided = slices.DeleteFunc(s.Voided, func(v voided) bool { return time.Now().After(v.Until) })
	if s.Offers == nil {
		s.Offers = map[string]string{}
	}

	current := filepath.Join(home, rosterFile)
	text, err := os.ReadFile(current)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if s.Current, err = parseRoster(string(text)); err != nil {
		return nil, fmt.Errorf("%s: %w", current, err)
	}
	s.dropObsolete()
	return s, nil
}

const rosterFile = "roster.toml"

// Update lets f change the state of a home, and excludes other changes meanwhile. If f returns an error, the state stays as it
// was.
func Update(home, name string, addresses []string, f func(*State) error) error {
	if _, err := identity.Load(home); err != nil { // before the lock file is created, perhaps in an empty mount point
		return err
	}

	release, err := durable.OpenLocked(filepath.Join(home, "joining.lock"), os.O_CREATE|os.O_RDWR, durable.Exclusive)
	if err != nil {
		return err
	}
	defer release()

	s, err := Read(home, name, addresses)
	if err != nil {
		return err
	}
	before, err := json.Marshal(s.stored())
	if err != nil {
		return err
	}
	if err := f(s); err != nil {
		return err
	}

	// An unchanged state is not written: the node calls Update at every poll, and watches the file's modification time.
	if compact, err := json.Marshal(s.stored()); err != nil || string(compact) == string(before) {
		return err
	}
	after, err := json.MarshalIndent(s.stored(), "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(home, File), append(after, '\n'), 0o600)
}

// Begun reports whether a home has founded or joined a federation.
func Begun(home string) bool {
	_, err := os.Stat(filepath.Join(home, File))
	return err == nil
}

// Invitee returns this home's own invitation, or nil.
func (s *State) Invitee() (*Invitation, error) {
	if s.Invitation == "" {
		return nil, nil
	}
	return Decode(s.Invitation)
}

// Missing returns the invited hospitals that have not joined. A change that somebody has signed waits for none of them.
func (s *State) Missing() []string {
	if len(s.Invited) == 0 || s.finalOffer() != nil {
		return nil
	}

	var names []string
	for _, i := range s.Invited {
		if i.Card == nil {
			names = append(names, i.Name)
		}
	}
	return names
}

// Guests returns the keys of this hospital's invitations. Used, expired and withdrawn ones are among them, so that their hospitals
// can connect and read why they are refused.
func (s *State) Guests() []ed25519.PublicKey {
	var keys []ed25519.PublicKey
	for _, i := range s.Invited {
		keys = append(keys, i.Key)
	}
	for _, v := range s.Voided {
		keys = append(keys, v.Key)
	}
	return keys
}

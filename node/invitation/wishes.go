package invitation

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/node/roster"
)

// This file drops the invitations and removals that a backup would revive. An operator may have taken them back since, or a roster
// may have carried them out, and the restored home cannot know.
//
// Those of a signed offer stay. They can no longer be taken back, and package invitation ends them together with that offer.

// WishesFile, in a restored home, has the Report of its restore if the backup had any wish.
const WishesFile = "restored-wishes.json"

// Wishes names the hospitals that a home wants to admit or to remove.
type Wishes struct {
	Invitations []string `json:"invitations,omitempty"`
	Removals    []string `json:"removals,omitempty"`
}

// IsEmpty reports whether there is no wish.
func (w Wishes) IsEmpty() bool { return len(w.Invitations)+len(w.Removals) == 0 }

// WishesOf returns the wishes of a home. The invitation of a hospital that is a member by now is none.
func WishesOf(s *State) Wishes {
	w := Wishes{Removals: slices.Clone(s.Removed)}
	for _, i := range s.Invited {
		if !has(s.Current, i.Name) {
			w.Invitations = append(w.Invitations, i.Name)
		}
	}
	return w
}

func has(r *roster.Roster, name string) bool {
	return r != nil && slices.Contains(Names(r), name)
}

// WishesReport says what a restore has done with the wishes in its backup.
type WishesReport struct {
	Dropped Wishes `json:"dropped,omitzero"`
	Signed  Wishes `json:"signed,omitzero"`
}

// ReadWishesReport returns the report of a home's latest restore.
func ReadWishesReport(home string) (r WishesReport, err error) {
	err = durable.ReadJSON(filepath.Join(home, WishesFile), &r)
	return r, err
}

// DropUnsigned drops the unsigned wishes of a home that has just been unpacked, and writes File. It composes no roster.
func DropUnsigned(home string) error {
	name, isLegible := readName(home)
	if !isLegible { // no node starts from such files, and the operator needs the rest of the backup all the more
		return nil
	}

	var report WishesReport
	err := Update(home, name, nil, func(s *State) (err error) {
		report, err = drop(home, s)
		return err
	})
	if err != nil || report.Dropped.IsEmpty() && report.Signed.IsEmpty() {
		return err
	}

	text, err := json.Marshal(report)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(home, WishesFile), append(text, '\n'), 0o600)
}

// readName returns a hospital's name, and reports whether its home has a legible state of invitations.
func readName(home string) (name string, isLegible bool) {
	var settings struct{ Name string } // package node, which has the others, imports this one
	if _, err := toml.DecodeFile(filepath.Join(home, "config.toml"), &settings); err != nil || !Begun(home) {
		return "", false
	}

	s, err := Read(home, settings.Name, nil)
	if err == nil {
		_, err = s.Own()
	}
	return settings.Name, err == nil
}

func drop(home string, s *State) (WishesReport, error) {
	own, err := s.Own()
	if err != nil {
		return WishesReport{}, err
	}
	consented := ""
	if s.Current != nil {
		consented, _ = roster.Consented(home, s.Current) // the node reports a damaged file
	}

	// The signatures of a founding are not final, so only this hospital's own shows that its people still want it.
	signed := own
	if own != nil && len(own.Consents) == 0 && consented != own.Hash().String() &&
		!slices.ContainsFunc(own.Signatures, func(g roster.Signature) bool { return g.Member == s.Name }) {
		signed = nil
	}

	// The invitations are forgotten, and not refused as withdrawn, which would end their guests' nodes. A guest may be a member by now,
	// and its node then fetches the roster under its own key.
	before := WishesOf(s)
	s.Invited = slices.DeleteFunc(s.Invited, func(i *Invited) bool { return !has(signed, i.Name) || has(s.Current, i.Name) })
	s.Removed = slices.DeleteFunc(s.Removed, func(name string) bool { return signed == nil || has(signed, name) })
	kept := WishesOf(s)
	report := WishesReport{Signed: kept, Dropped: Wishes{without(before.Invitations, kept.Invitations), without(before.Removals, kept.Removals)}}

	if s.Current != nil {
		dropUnsignedOffers(s, consented)
	}
	switch {
	case own == nil || signed != nil:
	case consented != "": // to another member's offer
		delete(s.Offers, s.Name)
	default: // the offer is withdrawn as by an operator, so it returns if a member has signed it since the backup
		_, err = s.Invite(nil)
	}
	return report, err
}

// dropUnsignedOffers drops the offers of other members that nobody has signed. The node would sign one that was confirmed before the
// backup, although it may have been cancelled since. A member that still makes its offer sends it again.
func dropUnsignedOffers(s *State, consented string) {
	maps.DeleteFunc(s.Offers, func(by, text string) bool {
		r, err := roster.Parse([]byte(text))
		return by != s.Name && err == nil && len(r.Consents) == 0 && r.Hash().String() != consented
	})
}

func without(names, others []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(others, name) })
}

package invitation

import (
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/roster"
)

// Stand returns one line for the operator about a change of membership: what the home waits for, and the next command. It returns ""
// if a roster is in force and no other is proposed.
func (s *State) Stand() (string, error) {
	if missing := s.Missing(); len(missing) > 0 {
		return fmt.Sprintf("Waiting for %s to join. They need this node: let it run.", words.And(missing)), nil
	}

	if s.lacksFounders() {
		return fmt.Sprintf("%s has too few hospitals to be founded. Invite the others: hospital-node invite NAME", s.Federation), nil
	}

	// Once a quorum has consented to another change than this hospital, only that one matters.
	proposers := slices.Sorted(maps.Keys(s.Offers))
	own, err := s.Own()
	if err != nil {
		return "", err
	}
	if by, r := s.findOffer(s.isOvertakenBy); r != nil {
		proposers, own = []string{by}, nil
	}

	if own != nil && !bringsKey(own) && own.Hash().String() != s.Confirmed {
		if others := confirmedBy(own); len(others) > 0 { // so the call has taken place
			return fmt.Sprintf("%s %s confirmed %s, and this hospital has not. Type the code here, too: hospital-node confirm CODE "+
				"(`hospital-node code` shows it)", words.And(others), words.Plural(len(others), "has", "have"), own.Federation), nil
		}
		return fmt.Sprintf("%s: %s. Call all of them together, and read them the code: hospital-node code", own.Federation,
			words.And(Names(own))), nil
	}

	for _, by := range proposers {
		r, err := s.offer(by)
		switch {
		case err != nil:
			return "", err
		case bringsKey(r):
			return s.describeKeyOffer(r)
		case r.Hash().String() != s.Confirmed:
			return fmt.Sprintf("%s proposes %s: %s. It reads out a code in a call with everybody: hospital-node confirm CODE", by,
				r.Federation, words.And(Names(r))), nil
		default:
			missing, err := r.Unsigned()
			if err == nil && len(missing) == 0 {
				return fmt.Sprintf("Enough members have confirmed: %s will consist of %s as soon as no study runs here.", r.Federation,
					words.And(Names(r))), nil
			}
			return s.describeUnsigned(r, missing), err
		}
	}

	if unheard := s.withdrawals.Unheard; len(unheard) > 0 && len(s.joined())+len(s.Removed) > 0 {
		return fmt.Sprintf("Waiting to hear from %s, since a member may have signed the change that was taken back. Let this node run: "+
			"the next change is proposed when enough members have answered.", words.And(unheard)), nil
	}

	// Without any offer, a home that has joined can only say whom its inviter still waits for.
	i, err := s.Invitee()
	if err != nil || i == nil || len(s.Waiting) == 0 {
		return "", err
	}
	return fmt.Sprintf("This hospital has joined. %s waits for %s.", i.By, words.And(s.Waiting)), nil
}

// describeUnsigned says whose signatures a roster that was confirmed here still needs.
func (s *State) describeUnsigned(r *roster.Roster, missing []string) string {
	if s.Current != nil && slices.Contains(missing, s.Name) {
		return "Confirmed here. This hospital signs as soon as its current study has ended."
	}

	// A member that leaves is needed only if those that stay are too few for the old quorum, which shows once they have all signed.
	leaves := func(name string) bool { return !slices.Contains(Names(r), name) }
	if staying := slices.DeleteFunc(slices.Clone(missing), leaves); len(staying) > 0 {
		missing = staying
	}
	return fmt.Sprintf("Confirmed here. Waiting for %s to do so, too.", words.And(missing))
}

// Names returns the names of the members.
func Names(r *roster.Roster) []string {
	names := make([]string, len(r.Members))
	for i, m := range r.Members {
		names[i] = m.Name
	}
	return names
}

// Confirmations returns how many members have confirmed a roster, and how many are asked to.
func Confirmations(r *roster.Roster) (have, of int) {
	asked := map[string]bool{}
	for _, name := range Names(r) {
		asked[name] = true
	}
	if r.Before != nil {
		for _, name := range Names(r.Before) {
			asked[name] = true
		}
	}
	return len(confirmedBy(r)), len(asked)
}

// confirmedBy returns the sorted names of the hospitals that have signed a roster, as its members or as those of the one before.
func confirmedBy(r *roster.Roster) []string {
	confirmed := map[string]bool{}
	for _, g := range slices.Concat(r.Signatures, r.Consents) {
		confirmed[g.Member] = true
	}
	return slices.Sorted(maps.Keys(confirmed))
}

// Signed returns how many hospitals have confirmed a roster, as far as this one knows. of is how many are asked to. Signed
// returns 0 until this hospital has signed. When the roster is in force, it counts all that had to sign.
func (s *State) Signed(hash string) (have, of int, err error) {
	if s.Current != nil && s.Current.Hash().String() == hash {
		have, of = Confirmations(s.Current)
		return have, of, nil
	}
	for by := range s.Offers {
		r, err := s.offer(by)
		if err != nil {
			return 0, 0, err
		}
		if r.Hash().String() == hash && s.signed(r) {
			have, of = Confirmations(r)
			return have, of, nil
		}
	}
	return 0, 0, nil
}

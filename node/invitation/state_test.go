package invitation

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/roster"
)

// hospital is a home, without a network.
type hospital struct {
	address string // by default one after its name
	t       *testing.T
	home    string
	name    string
	id      *identity.Identity
}

func newHospital(t *testing.T, name string) *hospital {
	t.Helper()
	home := t.TempDir()
	id, err := identity.Generate(home)
	require.NoError(t, err)
	return &hospital{t: t, home: home, name: name, id: id}
}

func (h *hospital) addresses() []string {
	return []string{cmp.Or(h.address, "/dns4/"+h.name+".example/tcp/443")}
}

func (h *hospital) update(f func(*State) error) error {
	return Update(h.home, h.name, h.addresses(), f)
}

func (h *hospital) must(f func(*State) error) {
	h.t.Helper()
	require.NoError(h.t, h.update(f))
}

func (h *hospital) state() *State {
	h.t.Helper()
	s, err := Read(h.home, h.name, h.addresses())
	require.NoError(h.t, err)
	return s
}

// tell sends a hospital's message under a key of its own, and takes in the answer.
func (h *hospital) tell(key ed25519.PublicKey, to *hospital) error {
	var m *Message
	h.must(func(s *State) (err error) { m, err = s.Say(to.id.Public()); return err })
	return h.send(key, to, m)
}

func (h *hospital) send(key ed25519.PublicKey, to *hospital, m *Message) error {
	data, err := m.Encode()
	require.NoError(h.t, err)
	if m, err = DecodeMessage(data); err != nil {
		return err
	}
	answer := &Message{}
	if err := to.update(func(s *State) (err error) {
		if answer.Refused, err = s.Hear(key, m); err == nil && answer.Refused == nil {
			answer, err = s.Say(key)
		}
		return err
	}); err != nil {
		return err
	}
	return h.update(func(s *State) error { _, err := s.Hear(to.id.Public(), answer); return err })
}

// join uses an invitation. It returns why the invitation is refused.
func (h *hospital) join(i *Invitation, by *hospital) error {
	h.must(func(s *State) error { return s.Join(i) })
	if err := h.tell(i.Public(), by); err != nil {
		return err
	}
	return h.state().NotIn(i)
}

// found returns a federation of hospitals that have joined, and their invitations.
func found(t *testing.T, names ...string) (all []*hospital, invitations []*Invitation) {
	t.Helper()
	for _, name := range names {
		all = append(all, newHospital(t, name))
	}
	all[0].must(func(s *State) (err error) { invitations, err = s.Found("heart", names[1:]); return err })
	for i, h := range all[1:] {
		require.NoError(t, h.join(invitations[i], all[0]))
	}
	for i, h := range all[1:] { // hospitals that confirmed early have the roster now, too
		require.NoError(t, h.tell(invitations[i].Public(), all[0]))
	}
	return all, invitations
}

func (h *hospital) code() string {
	h.t.Helper()
	own, err := h.state().Own()
	require.NoError(h.t, err)
	if own == nil {
		h.t.Fatalf("%s proposes nothing: %v", h.name, h.state().Missing())
	}
	code, err := Code(own.Hash())
	require.NoError(h.t, err)
	return code
}

// confirm types a code, and reports whether a roster has it.
func (h *hospital) confirm(code string) bool {
	h.t.Helper()
	r, _, err := h.state().Find(code)
	require.NoError(h.t, err)
	if r == nil {
		return false
	}
	h.must(func(s *State) error {
		if err := s.Confirm(r); err != nil {
			return err
		}
		_, err := s.Settle(false)
		return err
	})
	return true
}

// settle puts a roster into force if it can, and returns the epoch.
func (h *hospital) settle() (epoch uint64) {
	h.t.Helper()
	h.must(func(s *State) error {
		r, err := s.Settle(false)
		if err != nil || r == nil {
			return err
		}
		return s.Adopt(r)
	})
	if current := h.state().Current; current != nil {
		return current.Epoch
	}
	return 0
}

func TestAFederationBeginsWhenAllHaveConfirmed(t *testing.T) {
	all, invitations := found(t, "bern", "aachen", "chur")
	code := all[0].code()
	for i, h := range all {
		if h.settle() != 0 {
			t.Fatalf("a roster is in force after %d of 3 have confirmed it", i)
		}
		if !h.confirm(code) {
			t.Fatalf("%s has another roster", h.name)
		}
		if i > 0 {
			require.NoError(t, h.tell(invitations[i-1].Public(), all[0]))
		}
	}
	require.NoError(t, all[1].tell(invitations[0].Public(), all[0]))
	for _, h := range all {
		if h.settle() != 1 {
			t.Errorf("%s has no roster", h.name)
		}
		if s := h.state(); s.Invitation != "" || len(s.Offers) > 0 {
			t.Errorf("%s keeps %+v", h.name, s.saved)
		}
	}
	if names, want := strings.Join(Names(all[2].state().Current), " "), "aachen bern chur"; names != want {
		t.Errorf("got %q, want %q", names, want)
	}
}

func TestAnInvitationWorksOnce(t *testing.T) {
	all, invitations := found(t, "bern", "aachen", "chur")
	thief := newHospital(t, "aachen")
	err := thief.join(invitations[0], all[0])
	if err == nil || !strings.Contains(err.Error(), "somebody has used this invitation of bern already") ||
		!strings.Contains(err.Error(), identity.Fingerprint(all[1].id.Public())) {
		t.Errorf("a used invitation: %v", err)
	}
	if len(thief.state().Offers) > 0 {
		t.Error("a thief sees the roster")
	}
	if err := all[1].join(invitations[0], all[0]); err != nil {
		t.Errorf("the same hospital again: %v", err)
	}
}

func TestWhoDoesNotGetIn(t *testing.T) {
	bern := newHospital(t, "bern")
	var invitations []*Invitation
	bern.must(func(s *State) (err error) {
		invitations, err = s.Found("heart", []string{"aachen", "chur"})
		return err
	})
	aachen := newHospital(t, "aachen")
	chur := newHospital(t, "chur")
	require.NoError(t, aachen.join(invitations[0], bern))

	if err := aachen.join(invitations[1], bern); err == nil || !strings.Contains(err.Error(), "this home is another hospital's") {
		t.Errorf("aachen as chur: %v", err)
	}
	twin := *aachen
	twin.name = "chur"
	if err := twin.join(invitations[1], bern); err == nil || !strings.Contains(err.Error(), "knows this home's key already") {
		t.Errorf("one key twice: %v", err)
	}
	// This message uses the card of another hospital, which any hospital may have seen.
	m, err := chur.state().Say(bern.id.Public())
	if err == nil {
		t.Errorf("who is not invited says %+v", m)
	}
	card, err := roster.NewCard(chur.id, "chur", nil)
	require.NoError(t, err)
	thief := newHospital(t, "chur")
	thief.must(func(s *State) error { return s.Join(invitations[1]) })
	require.NoError(t, thief.send(invitations[1].Public(), bern, &Message{Card: &card, Proof: prove(thief.id, invitations[1].Public())}))
	if err := thief.state().NotIn(invitations[1]); err == nil || !strings.Contains(err.Error(), "another hospital's") {
		t.Errorf("another's card: %v", err)
	}
	bern.must(func(s *State) error { s.invited("chur").Until = time.Now().Add(-time.Hour); return nil })
	if err := chur.join(invitations[1], bern); err == nil || !strings.Contains(err.Error(), "was valid until") ||
		!strings.Contains(err.Error(), "hospital-node invite chur") {
		t.Errorf("an old invitation: %v", err)
	}
	if missing := bern.state().Missing(); len(missing) != 1 {
		t.Errorf("missing: %v", missing)
	}
}

// TestASwappedInvitationShowsInTheCode: an attacker who reads the mail replaces dresden's invitation by one of his own. He plays
// bern to dresden, and dresden to bern. The code that bern reads out is not the one that dresden has.
func TestASwappedInvitationShowsInTheCode(t *testing.T) {
	bern := newHospital(t, "bern")
	aachen := newHospital(t, "aachen")
	dresden := newHospital(t, "dresden")
	var sent []*Invitation
	bern.must(func(s *State) (err error) { sent, err = s.Found("heart", []string{"aachen", "dresden"}); return err })
	require.NoError(t, aachen.join(sent[0], bern))
	asDresden := newHospital(t, "dresden")
	require.NoError(t, asDresden.join(sent[1], bern))

	asBern := newHospital(t, "bern")
	asAachen := newHospital(t, "aachen")
	var swapped []*Invitation
	asBern.must(func(s *State) (err error) { swapped, err = s.Found("heart", []string{"aachen", "dresden"}); return err })
	require.NoError(t, asAachen.join(swapped[0], asBern))
	require.NoError(t, dresden.join(swapped[1], asBern))

	code := bern.code()
	if dresden.confirm(code) {
		t.Fatal("dresden confirms a roster that is not bern's")
	}
	if _, others, err := dresden.state().Find(code); err != nil || len(others) != 1 {
		t.Errorf("dresden has %d rosters, %v", len(others), err)
	}
	if !aachen.confirm(code) && aachen.tell(sent[0].Public(), bern) == nil && !aachen.confirm(code) {
		t.Error("aachen has another roster than bern")
	}
}

// inForce returns a federation whose first roster is in force.
func inForce(t *testing.T, names ...string) []*hospital {
	t.Helper()
	all, _ := found(t, names...)
	r, err := all[0].state().Own()
	require.NoError(t, err)
	for _, h := range all {
		require.NoError(t, r.Sign(h.id))
	}
	for _, h := range all {
		h.must(func(s *State) error { return s.Adopt(r) })
	}
	return all
}

func (h *hospital) tellAll(all ...*hospital) {
	h.t.Helper()
	for _, to := range all {
		if to != h {
			require.NoError(h.t, h.tell(h.id.Public(), to))
		}
	}
}

// TestMembersComeWhenMostHaveConfirmed: a fifth hospital joins, and a quorum confirms that. An offline member keeps the old
// roster until its own people have confirmed, too.
func TestMembersComeWhenMostHaveConfirmed(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden")
	bern := all[0]
	dresden := all[3]
	erfurt := newHospital(t, "erfurt")
	var i []*Invitation
	bern.must(func(s *State) (err error) { i, err = s.Invite([]string{"erfurt"}); return err })
	require.NoError(t, erfurt.join(i[0], bern))
	bern.tellAll(all...)
	code := bern.code()
	for _, h := range []*hospital{all[1], all[2], erfurt} {
		if !h.confirm(code) {
			t.Fatalf("%s does not know the code", h.name)
		}
		if bern.settle() != 1 {
			t.Fatal("it is in force before a quorum has confirmed it")
		}
	}
	for _, h := range all[1:3] {
		h.tellAll(bern)
	}
	require.NoError(t, erfurt.tell(i[0].Public(), bern))
	if err := bern.update(func(s *State) error { _, err := s.Remove("chur"); return err }); err == nil ||
		!strings.Contains(err.Error(), "is being confirmed") {
		t.Errorf("a change of what others have confirmed: %v", err)
	}
	if !bern.confirm(code) || bern.settle() != 2 {
		t.Fatal("it is not in force at bern")
	}
	bern.tellAll(all...)
	if all[1].settle() != 2 || dresden.settle() != 1 {
		t.Error("a roster is in force where people have not confirmed it, or not where they have")
	}
	require.NoError(t, erfurt.tell(i[0].Public(), bern))
	if erfurt.settle() != 2 || !dresden.confirm(code) || dresden.settle() != 2 {
		t.Error("who was late does not get it")
	}
}

// The inviter is restored to a time before its guest joined.
func TestAnInvitationOfAMemberHoldsUpNoChange(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden")
	bern, erfurt := all[0], newHospital(t, "erfurt")
	var i []*Invitation
	bern.must(func(s *State) (err error) { i, err = s.Invite([]string{"erfurt"}); return err })
	backup, err := os.ReadFile(filepath.Join(bern.home, File))
	require.NoError(t, err)

	require.NoError(t, erfurt.join(i[0], bern))
	bern.tellAll(all...)
	code := bern.code()
	for _, h := range append(slices.Clone(all), erfurt) {
		h.confirm(code)
	}
	bern.tellAll(all...)
	require.NoError(t, erfurt.tell(i[0].Public(), bern))
	if bern.settle() != 2 {
		t.Fatal("erfurt is no member: the test shows nothing")
	}
	require.NoError(t, os.WriteFile(filepath.Join(bern.home, File), backup, 0o600))

	bern.must(func(s *State) error { _, err := s.Remove("chur"); return err })
	if own, err := bern.state().Own(); own == nil {
		t.Errorf("bern proposes nothing, and waits for %v: %v", bern.state().Missing(), err)
	}

	// A guest that reads its own key in this refusal fetches the roster as a member.
	refused, _ := errors.AsType[*RefusedError](erfurt.join(i[0], bern))
	if refused == nil || refused.Why != Used || refused.Key != identity.Fingerprint(erfurt.id.Public()) {
		t.Errorf("the answer to the invitation is %v, want that erfurt has used it", refused)
	}
}

// TestARestoredHomeFollowsWhatItsPeopleConfirmed: dresden confirms a change that is already in force, and then loses its disk.
// Its backup is an epoch older. The confirmation comes back from the other hospitals, and people need not type a code again.
func TestARestoredHomeFollowsWhatItsPeopleConfirmed(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden", "erfurt")
	bern := all[0]
	dresden := all[3]
	backup, err := os.ReadFile(filepath.Join(dresden.home, rosterFile))
	require.NoError(t, err)
	bern.must(func(s *State) error { _, err := s.Remove("chur"); return err })
	bern.tellAll(all...)
	code := bern.code()
	for _, h := range []*hospital{bern, all[1], all[4], dresden} {
		if !h.confirm(code) {
			t.Fatalf("%s does not know the code", h.name)
		}
		if h != dresden {
			h.tellAll(bern)
		}
	}
	if bern.settle() != 2 {
		t.Fatal("it is not in force before dresden has told anybody: the test shows nothing")
	}
	dresden.tellAll(bern)
	if dresden.settle() != 2 || bern.settle() != 2 {
		t.Fatal("it is not in force")
	}
	for _, file := range []string{File, "successor-of-" + bern.state().Current.Before.Hash().Short()} {
		if err := os.Remove(filepath.Join(dresden.home, file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	require.NoError(t, os.WriteFile(filepath.Join(dresden.home, rosterFile), backup, 0o600))
	if dresden.settle() != 1 {
		t.Fatal("the backup is of the new epoch: the test shows nothing")
	}
	bern.tellAll(dresden)
	if dresden.settle() != 2 {
		t.Error("dresden waits for a code that it has confirmed")
	}
}

// TestMembersGoWithoutTheirYes: the others can continue without a member, which need not agree.
func TestMembersGoWithoutTheirYes(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden")
	all[0].must(func(s *State) error { _, err := s.Remove("chur"); return err })
	all[0].tellAll(all...)
	code := all[0].code()
	for _, h := range []*hospital{all[0], all[1], all[3]} {
		if !h.confirm(code) {
			t.Fatalf("%s does not know the code", h.name)
		}
		h.tellAll(all[0])
	}
	all[0].tellAll(all[2])
	all[2].must(func(s *State) error {
		r, err := s.Settle(false)
		if r == nil || s.containsSelf(r) {
			t.Errorf("chur does not know that it is out: %v", r)
		}
		return err
	})
	if all[0].settle() != 2 {
		t.Error("the others do not go on")
	}
	all[0].must(func(s *State) error { // two hospitals can form a federation
		_, err := s.Remove("aachen")
		return err
	})
}

// TestTheSecondChangeWaits: two members propose a change each. People who have confirmed one read that the other comes later. The
// node continues, whatever its files say.
func TestTheSecondChangeWaits(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden")
	all[0].must(func(s *State) error { _, err := s.Remove("chur"); return err })
	all[1].must(func(s *State) error { _, err := s.Remove("bern"); return err })
	all[0].tellAll(all...)
	all[1].tellAll(all...)
	dresden := all[3]
	if !dresden.confirm(all[0].code()) {
		t.Fatal("dresden does not know the code")
	}
	second, _, err := dresden.state().Find(all[1].code())
	require.NoError(t, err)
	if err := dresden.update(func(s *State) error { return s.Confirm(second) }); err == nil ||
		!strings.Contains(err.Error(), "has confirmed another change") {
		t.Errorf("both are confirmed: %v", err)
	}
	dresden.must(func(s *State) error { s.Confirmed = second.Hash().String(); return nil }) // like earlier versions
	if dresden.settle() != 1 {
		t.Error("there is a roster that most have not confirmed")
	}
}

// TestFalseRostersAreRefused: a roster that a member has forged is refused.
func TestFalseRostersAreRefused(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur")
	strangers := inForce(t, "bern", "aachen", "chur")
	other, err := strangers[0].state().Current.Encode()
	require.NoError(t, err)
	next, err := all[0].state().Current.SuccessorOf(all[0].state().Current.Members[:3], 0, 0)
	require.NoError(t, err)
	require.NoError(t, next.Sign(all[0].id))
	forged := *next
	forged.Signatures = []roster.Signature{{Member: "chur", Signature: next.Signatures[0].Signature}}
	text, err := forged.Encode()
	require.NoError(t, err)
	for name, c := range map[string]struct {
		text string
		err  string
	}{
		"of another federation":  {string(other), ""},
		"with a false signature": {string(text), "the signature of chur does not verify"},
		"no roster":              {"federation = 3", "the proposed roster"},
	} {
		err := all[0].send(all[0].id.Public(), all[1], &Message{Rosters: []string{c.text}})
		if c.err == "" && err != nil || c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)) {
			t.Errorf("%s: %v", name, err)
		}
		if n := len(all[1].state().Offers); n > 0 {
			t.Errorf("%s: it is offered", name)
		}
	}
	if err := all[0].send(strangers[0].id.Public(), all[1], &Message{}); err == nil {
		t.Error("a stranger is heard")
	}
}

func (s *State) invited(name string) *Invited {
	at := slices.IndexFunc(s.Invited, func(i *Invited) bool { return i.Name == name })
	if at < 0 {
		return nil
	}
	return s.Invited[at]
}

// invite founds a federation at bern, which nobody has joined yet.
func invite(t *testing.T, names ...string) (bern *hospital, invitations []*Invitation) {
	bern = newHospital(t, "bern")
	bern.must(func(s *State) (err error) {
		invitations, err = s.Found("heart", names)
		return err
	})
	return bern, invitations
}

// TestOneAddressForTwoIsRefused: the inviter refuses an address of its own or of an earlier guest, and the invitation stays valid.
func TestOneAddressForTwoIsRefused(t *testing.T) {
	bern, invitations := invite(t, "aachen", "chur")
	aachen := newHospital(t, "aachen")
	chur := newHospital(t, "chur")
	require.NoError(t, aachen.join(invitations[0], bern))

	for _, holder := range []*hospital{bern, aachen} {
		chur.address = "/dns/" + holder.name + ".example/udp/443/quic-v1"
		if err := chur.join(invitations[1], bern); err == nil || !strings.Contains(err.Error(), holder.name+" already has the address") {
			t.Errorf("with the address of %s: %v", holder.name, err)
		}
	}
	chur.address = "/dns4/aachen.example/tcp/444"
	require.NoError(t, chur.join(invitations[1], bern))
}

// TestVoidInvitationsAreAnswered: whoever holds a withdrawn or replaced invitation may connect, gets a refusal, and does not join.
func TestVoidInvitationsAreAnswered(t *testing.T) {
	for name, void := range map[string]func(*State) error{
		"remove": func(s *State) error { _, err := s.Remove("aachen"); return err },
		"invite": func(s *State) error { _, err := s.Invite([]string{"aachen"}); return err },
		"found":  func(s *State) error { _, err := s.Found("heart", []string{"aachen", "chur"}); return err },
	} {
		bern, invitations := invite(t, "aachen", "chur", "dresden")
		aachen := newHospital(t, "aachen")
		bern.must(void)

		if !slices.ContainsFunc(bern.state().Guests(), func(key ed25519.PublicKey) bool { return key.Equal(invitations[0].Public()) }) {
			t.Errorf("after %s, the invitation cannot connect", name)
		}
		if err := aachen.join(invitations[0], bern); err == nil || !strings.Contains(err.Error(), "bern has withdrawn this invitation") {
			t.Errorf("after %s: %v", name, err)
		}
		if slices.ContainsFunc(bern.state().Invited, func(i *Invited) bool { return i.Card != nil }) {
			t.Errorf("after %s, it has joined", name)
		}
	}
}

func TestARemovalDoesNotWaitForTheRemovedMember(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur", "dresden")
	bern := all[0]
	bern.must(func(s *State) error { _, err := s.Remove("chur"); return err })
	r, _, err := bern.state().Find(bern.code())
	require.NoError(t, err)
	bern.must(func(s *State) error { return s.Confirm(r) })

	expect := func(studying bool, want string) {
		bern.must(func(s *State) error { _, err := s.Settle(studying); return err })
		if got, err := bern.state().Stand(); err != nil || got != want {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
	expect(true, "Confirmed here. This hospital signs as soon as its current study has ended.")
	expect(false, "Confirmed here. Waiting for aachen and dresden to do so, too.")
}

// TestAHomeCatchesUpThroughTheRosterThatItConsentedTo: erfurt confirms a change, and is offline until the others have made a second
// one. It may sign no other successor of its roster, and the others offer only their latest.
func TestAHomeCatchesUpThroughTheRosterThatItConsentedTo(t *testing.T) {
	long.SkipIfShort(t)

	all := inForce(t, "bern", "aachen", "chur", "dresden", "erfurt", "fulda", "gera")
	bern, erfurt := all[0], all[4]
	remove := func(name string, confirming ...*hospital) (code string) {
		bern.must(func(s *State) error { _, err := s.Remove(name); return err })
		code = bern.code()
		bern.tellAll(confirming...)
		for _, h := range confirming {
			h.confirm(code)
		}
		for _, h := range all[:4] {
			h.tellAll(bern)
		}
		bern.settle()
		for _, h := range all[:4] {
			bern.tellAll(h)
			h.settle()
		}
		return code
	}
	remove("gera", all[:5]...)
	code := remove("fulda", all[:4]...)
	if bern.settle() != 3 || erfurt.settle() != 1 {
		t.Fatal("erfurt is not two epochs behind: the test shows nothing")
	}

	bern.tellAll(erfurt)
	if epoch := erfurt.settle(); epoch != 2 {
		t.Fatalf("erfurt is in epoch %d, want the second, which its people have confirmed", epoch)
	}
	bern.tellAll(erfurt)
	if !erfurt.confirm(code) || erfurt.settle() != 3 {
		t.Error("erfurt cannot confirm the third")
	}
}

// The inviter's backup has the invitation of a hospital that has since come and gone.
func TestARestoredInviterDoesNotBringBackARemovedMember(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur")
	bern, erfurt := all[0], newHospital(t, "erfurt")
	var list []*Invitation
	bern.must(func(s *State) (err error) { list, err = s.Invite([]string{"erfurt"}); return err })
	require.NoError(t, erfurt.join(list[0], bern))

	with, err := bern.state().Own()
	require.NoError(t, err)
	for _, h := range append(all, erfurt) {
		require.NoError(t, h.state().sign(with))
	}
	without, err := with.SuccessorOf(with.Before.Members, 0, 0)
	require.NoError(t, err)

	bern.must(func(s *State) error { return s.Adopt(without) })
	if own, err := bern.state().Own(); own != nil || err != nil {
		t.Errorf("bern proposes another roster (%v), want none", err)
	}
}

func TestALateConsentDoesNotReviveAWithdrawnInvitation(t *testing.T) {
	all := inForce(t, "bern", "aachen", "chur")
	bern, aachen, erfurt := all[0], all[1], newHospital(t, "erfurt")
	var list []*Invitation
	bern.must(func(s *State) (err error) { list, err = s.Invite([]string{"erfurt"}); return err })
	require.NoError(t, erfurt.join(list[0], bern))
	bern.tellAll(aachen)

	if !aachen.confirm(bern.code()) {
		t.Fatal("aachen does not know the code")
	}
	bern.must(func(s *State) error { _, err := s.Remove("erfurt"); return err })
	aachen.tellAll(bern)

	if own, err := bern.state().Own(); own != nil || err != nil {
		t.Errorf("bern proposes a roster again (%v), want none", err)
	}
}

package joining

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/ipc"
	"consilium/node/nodetest"
	"consilium/node/roster"
	"consilium/testnet/rig"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// hospital is a home on this machine.
type hospital struct {
	t        *testing.T
	home     string
	settings node.Settings
	told     lines
}

// lines collects what people of a hospital read.
type lines struct {
	mu   sync.Mutex
	all  []string
	more chan struct{} // closed when the next line comes
}

func (l *lines) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, line)
	if l.more != nil {
		close(l.more)
		l.more = nil
	}
}

// next returns a channel that is closed when another line comes.
func (l *lines) next() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.more == nil {
		l.more = make(chan struct{})
	}
	return l.more
}

// tell is the Tell option of this hospital's node.
func (h *hospital) tell(line string) {
	h.t.Log(h.settings.Name + ": " + line)
	h.told.add(line)
}

// wait waits for a line.
func (h *hospital) wait(line <-chan struct{}) {
	h.t.Helper()
	ctx, cancel := await.Context(h.t)
	defer cancel()
	select {
	case <-line:
	case <-ctx.Done():
		h.t.Fatalf("people of %s are told nothing more", h.settings.Name)
	}
}

// newHospital makes a home that others can reach, or one that accepts no connections.
func newHospital(t *testing.T, name string, reachable bool) *hospital {
	t.Helper()
	h := &hospital{t: t, home: t.TempDir()}
	h.settings = node.Settings{Name: name, Listen: []string{}, Addresses: []string{}, Relay: reachable}
	if reachable {
		free, err := rig.FreePorts(1)
		require.NoError(t, err)
		h.settings.Listen = []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", free[0])}
		h.settings.Addresses = h.settings.Listen
	}
	_, err := identity.Generate(h.home)
	require.NoError(t, err)
	require.NoError(t, h.settings.Write(h.home))
	return h
}

func (h *hospital) update(f func(*invitation.State) error) {
	h.t.Helper()
	require.NoError(h.t, invitation.Update(h.home, h.settings.Name, h.settings.Addresses, f))
	ipc.WakeNode(h.home)
}

func (h *hospital) join(i *invitation.Invitation) error {
	h.update(func(s *invitation.State) error { return s.Join(i) })
	return Join(h.t.Context(), h.home, Options{})
}

// confirm waits until a roster is proposed here, and confirms it.
func (h *hospital) confirm() {
	h.t.Helper()
	for done := false; !done; {
		told := h.told.next()
		h.update(func(s *invitation.State) error {
			for _, text := range s.Offers {
				r, err := roster.Parse([]byte(text))
				if err != nil {
					return err
				}
				s.Confirmed = r.Hash().String()
				done = true
			}
			return nil
		})
		if !done {
			h.wait(told)
		}
	}
}

func (h *hospital) roster() *roster.Roster {
	h.t.Helper()
	r, err := roster.Read(filepath.Join(h.home, node.RosterFile))
	require.NoError(h.t, err)
	return r
}

// begin lets three hospitals join the first, and returns when all have the roster.
func begin(t *testing.T, names ...string) []*hospital {
	t.Helper()
	var all []*hospital
	for i, name := range names {
		all = append(all, newHospital(t, name, i == 0))
	}
	var invitations []*invitation.Invitation
	all[0].update(func(s *invitation.State) (err error) { invitations, err = s.Found("heart", names[1:]); return err })
	if err := all[1].join(invitations[0]); err == nil || !strings.Contains(err.Error(), "bern cannot be reached: connection refused") {
		t.Errorf("before bern's node runs: %v", err)
	}
	var nodes sync.WaitGroup
	run := func(h *hospital) (ended chan struct{}) {
		ended = make(chan struct{})
		nodes.Go(func() {
			defer close(ended)
			if err := Wait(t.Context(), h.home, Options{Tell: h.tell}); err != nil {
				t.Errorf("%s: %v", h.settings.Name, err)
			}
		})
		return ended
	}
	listens := all[0].told.next()
	founder := run(all[0])
	all[0].wait(listens)
	for i, h := range all[1:] {
		require.NoError(t, h.join(invitations[i]))
		run(h)
	}
	for _, h := range all {
		h.confirm()
	}
	// The founder's lobby closes when it has all signatures. The founder continues as a member, and the others get the roster
	// from there.
	<-founder
	m := member(t, all[0])
	nodes.Wait()
	m.stop()
	return all
}

// running is a node with a roster.
type running struct {
	*node.Hospital
	stop func()
	done chan error
}

// member runs the node of a home until it has another roster, or is stopped.
func member(t *testing.T, h *hospital) *running {
	t.Helper()
	o, err := node.Open(h.home, node.Options{})
	require.NoError(t, err)
	members, err := Open(o, Options{Tell: h.tell})
	require.NoError(t, err)
	require.NoError(t, o.Listen())
	ctx, cancel := context.WithCancel(t.Context())
	r := &running{Hospital: o, done: make(chan error, 1)}
	go func() {
		_, err := members.Run(ctx)
		r.done <- errors.Join(err, o.Close())
	}()
	r.stop = func() { cancel(); require.NoError(t, <-r.done) }
	return r
}

// TestHospitalsJoinAndLeave covers everything over real connections: three hospitals join, all confirm, a fourth comes, and one
// leaves.
func TestHospitalsJoinAndLeave(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	all := begin(t, "bern", "aachen", "chur", "dresden")
	for _, h := range all {
		if h.roster().Hash() != all[0].roster().Hash() {
			t.Fatalf("%s has another roster", h.settings.Name)
		}
	}
	var nodes []*running
	for _, h := range all {
		nodes = append(nodes, member(t, h))
	}
	all[0].update(func(s *invitation.State) error { _, err := s.Remove("chur"); return err })
	for _, h := range all {
		if h.settings.Name != "chur" {
			h.confirm()
		}
	}
	for i, n := range nodes {
		err := <-n.done
		if refused := (*node.NotAdmittedError)(nil); errors.As(err, &refused) != (i == 2) {
			t.Errorf("%s ends with %v", all[i].settings.Name, err)
		}
	}
	for i, h := range all {
		if epoch := h.roster().Epoch; i != 2 && epoch != 2 || i == 2 && epoch != 1 {
			t.Errorf("%s is in epoch %d", h.settings.Name, epoch)
		}
	}
}

func TestANewMemberLearnsThatItsInviterHasMoved(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	all := begin(t, "bern", "aachen", "chur")
	bern := all[0]
	bern.settings = newHospital(t, "bern", true).settings
	require.NoError(t, errors.Join(bern.settings.Write(bern.home), node.KeepMove(bern.home, bern.roster(), bern.settings.Addresses)))
	line, err := node.Announcement(bern.home, bern.roster(), 2)
	require.NoError(t, err)
	for _, h := range all[1:] {
		_, err := node.AcceptAnnouncement(h.home, h.roster(), line)
		require.NoError(t, err)
	}
	nodes := []*running{member(t, bern), member(t, all[1]), member(t, all[2])}

	dresden := newHospital(t, "dresden", false)
	var invitations []*invitation.Invitation
	bern.update(func(s *invitation.State) (err error) { invitations, err = s.Invite([]string{"dresden"}); return err })
	dresden.update(func(s *invitation.State) error { return s.Join(invitations[0]) })
	joined := make(chan error, 1)
	go func() { joined <- Wait(t.Context(), dresden.home, Options{Tell: dresden.tell}) }()
	for _, h := range append(all, dresden) {
		h.confirm()
	}
	for _, n := range nodes {
		require.NoError(t, <-n.done)
	}
	defer member(t, bern).stop()
	require.NoError(t, <-joined)

	if got, err := node.AddressesIn(dresden.home, dresden.roster(), 2); err != nil || !slices.Equal(got, bern.settings.Addresses) {
		t.Errorf("dresden dials bern at %q, %v; want %q", got, err, bern.settings.Addresses)
	}
}

// The others have put a roster with the guest into force, and the inviter has lost the invitation to a restore.
func TestAGuestWhoseInvitationIsForgottenFetchesItsRoster(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	all := []*hospital{newHospital(t, "bern", true), newHospital(t, "aachen", false), newHospital(t, "chur", false), newHospital(t, "dresden", false)}
	bern, guest := all[0], all[3]
	bern.settings.Listen = node.BothKinds(bern.settings.Listen) // it refuses at once on both
	require.NoError(t, bern.settings.Write(bern.home))

	var ids []*identity.Identity
	var cards []roster.Card
	for _, h := range all {
		id, err := identity.Load(h.home)
		require.NoError(t, err)
		card, err := roster.NewCard(id, h.settings.Name, h.settings.Addresses)
		require.NoError(t, err)
		ids = append(ids, id)
		cards = append(cards, card)
	}

	first, err := roster.New("heart", cards[:3], 0, 0)
	require.NoError(t, err)
	for _, id := range ids[:3] {
		require.NoError(t, first.Sign(id))
	}
	next, err := first.Successor(cards, 0, 1)
	require.NoError(t, err)
	for i, id := range ids[:3] {
		require.NoError(t, errors.Join(next.Consent(all[i].home, id), next.Sign(id)))
	}
	bern.update(func(s *invitation.State) error { return s.Adopt(next) })
	defer member(t, bern).stop()

	forgotten, err := invitation.New("bern", ids[0].Public(), bern.settings.Addresses[0], "dresden", time.Now().Add(invitation.Valid))
	require.NoError(t, err)
	guest.update(func(s *invitation.State) error { return s.Join(forgotten) })
	ended := make(chan error, 1)
	go func() { ended <- Wait(t.Context(), guest.home, Options{Tell: guest.tell}) }()

	guest.confirm()
	require.NoError(t, <-ended)
	if guest.roster().Hash() != next.Hash() {
		t.Error("the guest has another roster")
	}
}

// TestTwoWithOneInvitation: two homes use one invitation at the same time. One of them joins, and the other reads why it cannot.
func TestTwoWithOneInvitation(t *testing.T) {
	bern := newHospital(t, "bern", true)
	var invitations []*invitation.Invitation
	bern.update(func(s *invitation.State) (err error) {
		invitations, err = s.Found("heart", []string{"aachen", "chur"})
		return err
	})
	stop := bern.receive()
	errs := make([]error, 2)
	var both sync.WaitGroup
	for i := range errs {
		h := newHospital(t, "aachen", false)
		both.Go(func() { errs[i] = h.join(invitations[0]) })
	}
	both.Wait()
	refused := 0
	for _, err := range errs {
		if used := (*invitation.RefusedError)(nil); errors.As(err, &used) && used.Why == invitation.Used {
			refused++
		} else if err != nil {
			t.Error(err)
		}
	}
	if refused != 1 {
		t.Errorf("%d were refused: %v", refused, errs)
	}
	stop()
}

// receive runs the node of a hospital that has founded a federation, and returns when it listens.
func (h *hospital) receive() (stop func()) {
	h.t.Helper()
	ctx, cancel := context.WithCancel(h.t.Context())
	ended := make(chan error, 1)
	listens := h.told.next()
	go func() { ended <- Wait(ctx, h.home, Options{Tell: h.tell}) }()
	h.wait(listens)
	return func() { cancel(); require.NoError(h.t, <-ended) }
}

// TestWithdrawnAfterJoining: a hospital has joined, and waits for days. Meanwhile its invitation was withdrawn. Its node stops,
// and says why.
func TestWithdrawnAfterJoining(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	bern := newHospital(t, "bern", true)
	bern.settings.Listen = node.BothKinds(bern.settings.Listen) // it refuses at once on both
	require.NoError(t, bern.settings.Write(bern.home))
	var invitations []*invitation.Invitation
	bern.update(func(s *invitation.State) (err error) {
		invitations, err = s.Found("heart", []string{"aachen", "chur"})
		return err
	})
	aachen := newHospital(t, "aachen", false)
	stop := bern.receive()
	require.NoError(t, aachen.join(invitations[0]))
	bern.update(func(s *invitation.State) error { _, err := s.Remove("aachen"); return err })
	for err := error(nil); err == nil; { // until bern's node has read the change
		err = Join(t.Context(), aachen.home, Options{})
	}

	err := Wait(t.Context(), aachen.home, Options{})
	if refused := (*node.NotAdmittedError)(nil); !errors.As(err, &refused) || !strings.Contains(err.Error(), "bern has withdrawn") {
		t.Errorf("its node ends with %v", err)
	}
	stop()
}

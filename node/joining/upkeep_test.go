package joining

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/ipc"
	"consilium/node/nodetest"
	"consilium/node/roster/removal"
)

// runIdleMembers runs n members in virtual time, and returns when their loops have just begun to wait for a wake-up.
func runIdleMembers(t *testing.T, n int) (all []*Members) {
	f := nodetest.Honest(t, n)
	f.Simulate()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup

	text, err := f.Roster.Encode()
	require.NoError(t, err)
	for i, home := range f.Homes {
		require.NoError(t, os.WriteFile(filepath.Join(home, node.RosterFile), text, 0o600))
		member := f.Roster.Members[i]
		require.NoError(t, node.Settings{Name: member.Name, Addresses: member.Addresses}.Write(home))
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		m, err := Open(h, Options{})
		require.NoError(t, err)
		require.NoError(t, h.Listen())
		all = append(all, m)
	}
	for _, m := range all {
		await.Until(t, "all are connected", func() bool { return len(m.hospital.Connected()) == n-1 })
	}

	for _, m := range all {
		running.Go(func() {
			defer m.hospital.Close()
			if _, err := m.Run(ctx); err != nil && !errors.As(err, new(*node.RemovedError)) {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() { cancel(); running.Wait() })
	time.Sleep(3*pollInterval + tick/2)
	return all
}

func TestAChangeOfMembersIsNoticed(t *testing.T) {
	for name, woken := range map[string]bool{"at once": true, "although the wake-up is lost": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := runIdleMembers(t, 3)
				require.NoError(t, all[0].update(func(s *invitation.State) error { _, err := s.Remove(all[0].hospital.Name(3)); return err }))
				if woken {
					ipc.WakeNode(all[0].home)
				}

				time.Sleep(idleInterval / 3)
				if got := invitation.Begun(all[1].home); got != woken {
					t.Errorf("the offer has reached a peer early: %v, want %v", got, woken)
				}
				time.Sleep(idleInterval)
				if !invitation.Begun(all[1].home) {
					t.Error("the offer has not reached a peer")
				}
			})
		})
	}
}

func TestOnlyAQuorumProvesARemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := runIdleMembers(t, 4)
		leaving := all[3]
		var hash string
		require.NoError(t, all[0].update(func(s *invitation.State) error {
			_, err := s.Remove(leaving.hospital.Name(4))
			require.NoError(t, err)
			next, err := s.Own()
			require.NoError(t, err)
			hash = next.Hash().String()
			return nil
		}))

		for confirmed, m := range all[:3] {
			time.Sleep(2 * idleInterval)
			if notice := removal.Notice(leaving.home); notice != "" || !invitation.Begun(leaving.home) {
				t.Fatalf("after %d confirmations: got %q, want an offer and no notice", confirmed, notice)
			}
			require.NoError(t, m.update(func(s *invitation.State) error { s.Confirmed = hash; return nil }))
		}

		await.Until(t, "h4 has the proof", func() bool { return strings.Contains(removal.Notice(leaving.home), "was removed") })
		for _, m := range all[:3] {
			if notice := removal.Notice(m.home); notice != "" {
				t.Errorf("a remaining member reads %q", notice)
			}
		}
	})
}

func TestARequestForAKeyWakesAllMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := runIdleMembers(t, 3)
		hash := all[0].keys.roster
		require.NoError(t, invitation.NewKeyRequest(hash, testTerms).Write(all[0].home))

		time.Sleep(idleInterval / 3)
		if p, err := invitation.ReadKeyProgress(all[1].home, hash); err != nil || len(p.Proposals) != 1 {
			t.Errorf("a peer reports %+v, %v; want the proposal", p, err)
		}
	})
}

func TestARosterInForceIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := runIdleMembers(t, 3)
		text, err := os.ReadFile(filepath.Join(all[1].home, node.RosterFile))
		require.NoError(t, err)
		all[1].hospital.Host.RemoveStreamHandler(node.JoinProtocol) // so that sending fails

		for roster, wantSent := range map[string]bool{string(text): false, string(text) + "\n": true} {
			err := all[0].exchange(t.Context(), 2, &invitation.Message{Rosters: []string{roster}})
			if sent := err != nil; sent != wantSent {
				t.Errorf("sent: %v (%v), want %v", sent, err, wantSent)
			}
		}
	})
}

// While the identity key is away the state cannot be read, so any reply comes from memory.
func TestARepeatedRequestIsAnsweredFromMemory(t *testing.T) {
	bern := newHospital(t, "bern", true)
	aachen := newHospital(t, "aachen", false)
	var invitations []*invitation.Invitation
	bern.update(func(s *invitation.State) (err error) {
		invitations, err = s.Found("heart", []string{"aachen", "chur", "dresden"})
		return err
	})
	var m *invitation.Message
	aachen.update(func(s *invitation.State) (err error) {
		require.NoError(t, s.Join(invitations[0]))
		m, err = s.Say(invitations[0].ByKey)
		return err
	})
	request, err := m.Encode()
	require.NoError(t, err)

	j, err := newJoiner(bern.home, Options{})
	require.NoError(t, err)
	ask := func() []byte {
		t.Helper()
		data, err := j.replyTo(invitations[0].Public(), request)
		require.NoError(t, err)
		return data
	}
	ask() // changes the state
	want := ask()

	key := filepath.Join(bern.home, identity.KeyFile)
	require.NoError(t, os.Rename(key, key+".away"))
	if got := ask(); !bytes.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if data, err := j.replyTo(invitations[1].Public(), request); err == nil {
		t.Errorf("another peer gets %s from memory", data)
	}
	require.NoError(t, os.Rename(key+".away", key))

	bern.update(func(s *invitation.State) error { _, err := s.Remove("aachen"); return err })
	if got := ask(); !bytes.Contains(got, []byte("withdrawn")) {
		t.Errorf("after the invitation was withdrawn: %s", got)
	}
}

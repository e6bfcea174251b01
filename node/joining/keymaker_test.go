package joining

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/mpc"
	"consilium/paillier"
)

var testTerms = invitation.Terms{Bits: paillier.InsecureTestBits, Insecure: true}

func (h *hospital) requestKey(terms invitation.Terms) *invitation.KeyRequest {
	r := invitation.NewKeyRequest(h.roster().Hash().String(), terms)
	require.NoError(h.t, r.Write(h.home))
	return r
}

// awaitKeyLine waits until the node has read the last request and reports something.
func (h *hospital) awaitKeyLine(want string) {
	h.t.Helper()
	hash := h.roster().Hash().String()
	await.State(h.t, h.settings.Name+" reports "+want, func() (string, bool) {
		p, err := invitation.ReadKeyProgress(h.home, hash)
		require.NoError(h.t, err)
		r, err := invitation.ReadKeyRequest(h.home, hash)
		require.NoError(h.t, err)
		return p.Line, (r == nil || r.ID == p.Request) && strings.Contains(p.Line, want)
	})
}

// TestRunningNodesMakeAKey: no ceremony starts without everybody's consent or during a study. One that is cancelled or fails ends
// everywhere and changes nothing. The next one succeeds, also with a member that runs the ceremony in place of its node.
func TestRunningNodesMakeAKey(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	all := begin(t, "bern", "aachen", "chur")
	bern := all[0]
	aachen := all[1]
	chur := all[2]
	nodes := []*running{member(t, bern), member(t, aachen), member(t, chur)}
	unchanged := func(why string) {
		t.Helper()
		for i, h := range all {
			h.awaitKeyLine(why)
			require.NoError(t, nodes[i].MayStudy())
			await.Until(t, "the hospital is free for studies", func() bool { return !nodes[i].Studying() })
		}
	}

	bern.requestKey(testTerms)
	chur.awaitKeyLine("bern proposes an insecure Paillier test key of 512 bits")
	aachen.requestKey(invitation.Terms{Bits: 640, Insecure: true})
	bern.awaitKeyLine("aachen asks for an insecure Paillier test key of 640 bits instead and chur has not agreed")
	await.Until(t, "chur knows both proposals", func() bool {
		p, err := invitation.ReadKeyProgress(chur.home, chur.roster().Hash().String())
		return err == nil && len(p.Proposals) == 2
	})
	rejection := invitation.NewKeyRequest(chur.roster().Hash().String(), invitation.Terms{})
	rejection.Withdrawn = "not today"
	require.NoError(t, rejection.Write(chur.home))
	unchanged("not today")

	checkpoint := filepath.Join(chur.home, ceremony.CheckpointFile)
	require.NoError(t, os.WriteFile(checkpoint, []byte("damaged"), 0o600))
	require.NoError(t, nodes[1].Study(func(*node.Status) {}))
	for _, h := range all {
		h.requestKey(testTerms)
	}
	bern.awaitKeyLine("bits: aachen finishes a study first.")
	chur.awaitKeyLine("bits: aachen finishes a study first.")
	nodes[1].EndStudy()
	unchanged(ceremony.CheckpointFile)

	require.NoError(t, os.Remove(checkpoint))
	nodes[2].stop()
	bern.requestKey(testTerms)
	aachen.requestKey(testTerms)
	next := makeKeyAlone(t, chur)
	for i, h := range all[:2] {
		require.NoError(t, <-nodes[i].done)
		key, err := h.roster().PaillierKey()
		require.NoError(t, err)
		if share, err := identity.LoadShare(h.home, key); err != nil || share == nil || h.roster().Hash().String() != next {
			t.Errorf("%s has no share of the key: %v", h.settings.Name, err)
		}
	}
}

// makeKeyAlone does what `cluster keygen` does where no node runs, and returns the hash of the next roster.
func makeKeyAlone(t *testing.T, h *hospital) string {
	id, err := identity.Load(h.home)
	require.NoError(t, err)
	c, err := ceremony.Open(h.home, id, h.roster(), testTerms.Bits, testTerms.Insecure)
	require.NoError(t, err)
	open, err := node.Open(h.home, node.Options{})
	require.NoError(t, err)
	defer open.Close()
	mesh := mpc.New(open)
	defer mesh.Close()
	require.NoError(t, open.Listen())

	ctx, cancel := await.Context(t)
	defer cancel()
	next, _, err := mesh.MakeKey(ctx, c, nil, func(error) {})
	require.NoError(t, err)
	return next.Hash().String()
}

func TestHostileKeyNotices(t *testing.T) {
	for _, text := range []string{
		`{`, `[]`, `{"request":{"bits":-1}}`, `{"request":{"bits":1000000}}`, `{"request":{"bits":2048,"id":"` + strings.Repeat("x", 99) + `"}}`,
	} {
		if _, err := decodeKeyNotice([]byte(text)); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}

	n, err := decodeKeyNotice([]byte(`{"failure":{"why":"a\u001b[2J\nb"}}`))
	if err != nil || n.Failure.Why != "a [2J b" {
		t.Errorf("%+v, %v", n.Failure, err)
	}
}

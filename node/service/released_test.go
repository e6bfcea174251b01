package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// announce leaves a version at one hospital as identify would, on behalf of another that has been stopped.
func (f *federation) announce(at, from int, version string) {
	time.Sleep(time.Second) // its real announcement may still be on its way
	h := f.services[at].hospital
	require.NoError(f.t, h.Host.Peerstore().Put(h.PeerID(protocol.Party(from+1)), "AgentVersion", "hospital-node/"+version))
}

func TestTheReleaseOfAnOfflineMemberOutlastsARestart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const key = "quorum = \"safe\"\n"
		f := newFederation(t, 4)
		name := f.propose(0, key+small)
		f.end(3)
		f.announce(0, 3, "0.5.0")
		f.end(0)
		f.start(0)

		const want = "H4 cannot read this study with version 0.5.0"
		if now := f.wait(0, name, proposal.Asked).Now; !strings.Contains(now, want) || strings.Count(now, "cannot read") != 1 {
			t.Errorf("the open study says %q, want only %q", now, want)
		}
		files := map[string][]byte{proposal.StudyFile: []byte("name = \"second\"\n" + key + small)}
		_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files})
		if err == nil || !strings.Contains(err.Error(), "H4 runs a version that does not know quorum") {
			t.Errorf("got %v, want a refusal that names H4", err)
		}

		f.start(3)
		f.until(0, name, "notices the upgrade", func(l Listed) bool { return !strings.Contains(l.Now, "cannot read") })
	})
}

func TestARunningStudyNamesTheMemberThatCannotReadIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, "quorum = \"safe\"\nneeds = 3\n"+small)
		f.end(3)
		f.announce(0, 3, "0.5.0")
		f.slowDown(1, time.Minute)
		f.answerAll(name, 1, 2)

		const want = "H4 cannot read this study with version 0.5.0"
		if now := f.wait(0, name, proposal.Running).Now; !strings.Contains(now, want) {
			t.Errorf("got %q, want %q", now, want)
		}
	})
}

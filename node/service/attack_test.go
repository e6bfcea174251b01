package service

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node"
	"consilium/node/frame"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// stranger speaks for a member that does not follow the protocol: hospital i, from 0, whose
// service has ended.
type stranger struct {
	f *federation
	i int
	s *Service // what the program would say
}

func (f *federation) badMember(i int) *stranger {
	f.t.Helper()
	f.end(i)
	h, err := f.Open(i, f.Options(i))
	require.NoError(f.t, err)
	s, err := New(h, Options{})
	require.NoError(f.t, err)
	require.NoError(f.t, h.Listen())
	f.stop[i] = func() {
		if err := h.Close(); err != nil {
			f.t.Error(err)
		}
		if err := s.record.Close(); err != nil {
			f.t.Error(err)
		}
		if err := s.notices.Close(); err != nil {
			f.t.Error(err)
		}
	}
	return &stranger{f, i, s}
}

// send hands notices to hospital to, whatever they are.
func (b *stranger) send(to protocol.Party, notices ...[]byte) error {
	await.Until(b.f.t, "the bad member is connected", func() bool { return b.s.hospital.IsConnected(to) })
	stream, err := b.s.hospital.NewStream(b.f.t.Context(), to, noticesProtocol)
	if err != nil {
		return err
	}
	defer stream.Close()
	greeting, err := json.Marshal(hello{Digest: protocol.Hash{1}, Roster: b.s.hospital.Roster.Settled().Hash()})
	if err != nil {
		return err
	}
	for _, data := range [][]byte{greeting, nil} { // a hello, and that it holds nothing
		if err := frame.Write(stream, data); err != nil {
			return err
		}
	}
	if _, err := frame.Read(stream, maxHello); err != nil {
		return err
	}
	for { // what it lacks
		data, err := frame.Read(stream, proposal.MaxNotice)
		if err != nil {
			return err
		}
		if len(data) == 0 {
			break
		}
	}
	if _, err := frame.Read(stream, maxIDs); err != nil {
		return err
	}
	for _, data := range append(slices.Clone(notices), nil) {
		if err := frame.Write(stream, data); err != nil {
			return err
		}
	}
	_, _ = frame.Read(stream, 1) // until it has closed
	return nil
}

func (b *stranger) sign(n proposal.Notice) []byte {
	return b.s.book.Sign(n, b.s.hospital.Sign).Encode()
}

// study is a proposal with whatever files.
func (b *stranger) study(place int, number uint64, text string, change func(*proposal.Proposal)) []byte {
	p := &proposal.Proposal{
		Place:  place,
		Number: number,
		Time:   time.Now().UTC().Truncate(time.Second),
		Files:  map[string][]byte{proposal.StudyFile: []byte(text)},
	}
	if change != nil {
		change(p)
	}
	return b.sign(proposal.Notice{By: protocol.Party(b.i + 1), Proposal: p})
}

// Bad proposals are refused and counted, and a good one of the same member is taken.
func TestBadProposalsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		bad := f.badMember(3)
		good := "name = \"good\"\n" + small
		cases := map[string][]byte{
			"too large":             bad.study(1, 1, good+strings.Repeat("#", 1<<20), nil),
			"misses a file":         bad.study(1, 1, "name = \"x\"\ntask = \"other.toml\"\n", nil),
			"no study":              bad.study(1, 1, good, func(p *proposal.Proposal) { p.Files = map[string][]byte{"other.toml": nil} }),
			"path as file":          bad.study(1, 1, good, func(p *proposal.Proposal) { p.Files["../x.toml"] = nil }),
			"path as name":          bad.study(1, 1, "name = \"../x\"\n"+small, nil),
			"two lines":             bad.study(1, 1, "purpose = \"a\\nb\"\n"+good, nil),
			"two lines of a person": bad.study(1, 1, good, func(p *proposal.Proposal) { p.Person = "a\x1b[2J" }),
			"place":                 bad.study(proposal.Places+1, 1, good, nil),
			"of another": bad.sign(proposal.Notice{
				By:        1,
				Statement: &proposal.Statement{Stage: proposal.Yes},
				Signature: nil,
			}),
			"of a stranger": bad.sign(proposal.Notice{
				By: 9,
				Proposal: &proposal.Proposal{
					Place: 1,
					Time:  time.Now().UTC(),
					Files: map[string][]byte{proposal.StudyFile: []byte(good)},
				},
			}),
			"no JSON":    []byte("{"),
			"other JSON": append(bad.study(1, 1, good, nil), ' '),
		}
		for name, notice := range cases {
			before := f.refused(0, "h4")
			_ = bad.send(1, notice)
			if all, err := f.services[0].List(t.Context()); err != nil || len(all) > 0 {
				t.Fatalf("%s: taken as %+v, %v", name, all, err)
			}
			if name != "of another" && f.refused(0, "h4") == before { // that one is about no study
				t.Errorf("%s: not counted", name)
			}
		}
		require.NoError(t, bad.send(1, bad.study(1, 1, good, nil)))
		f.wait(1, "good", proposal.Asked)
	})
}

func (f *federation) refused(i int, name string) int { return f.Hospital(i).Refusals()[name] }

// Ten thousand proposals of one member cost the others next to nothing, and a study that
// runs goes on.
func TestAFloodOfProposals(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		bad := f.badMember(3)
		name := f.propose(0, "name = \"calm\"\nneeds = 3\nwait = \"1s\"\n"+strings.Replace(small, "3", "40", 1))
		f.answerAll(name, 1, 2)
		f.wait(0, name, proposal.Running)
		var flood [][]byte
		for i := range 10_000 {
			flood = append(flood, bad.study(1+i%proposal.Places, uint64(i), fmt.Sprintf("name = \"flood-%d\"\n%s", i, small), nil))
		}
		for part := range 10 {
			_ = bad.send(1, flood[1000*part:1000*(part+1)]...)
		}
		all, err := f.services[0].List(t.Context())
		if err != nil || len(all) > 1+proposal.Places {
			t.Errorf("%d studies, %v", len(all), err)
		}
		if f.refused(0, "h4") < 9000 {
			t.Errorf("%d refused", f.refused(0, "h4"))
		}
		for i := range 3 {
			f.wait(i, name, proposal.Finished)
		}
		f.sameResults(name, 0, 1, 2)
	})
}

// An answer is to the study that was read, also when somebody takes its name meanwhile.
func TestANameIsTakenBetweenShowAndApprove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.propose(0, "name = \"pilot\"\n"+small)
		f.wait(1, "pilot", proposal.Asked)
		client := NewClient(f.Homes[1])
		_, err := client.Show(t.Context(), "pilot", "")
		require.NoError(t, err)
		_, err = client.Answer(t.Context(), "pilot", Reply{Reason: "no"})
		require.NoError(t, err)
		f.wait(2, "pilot", proposal.Over)
		f.wait(1, "pilot", proposal.Over)
		f.propose(2, "name = \"pilot\"\npurpose = \"another one\"\n"+small)
		await.Until(t, "the new study has arrived, unread", func() bool {
			all, err := client.List(t.Context())
			require.NoError(t, err)
			return len(all) == 2
		})
		if _, err := client.Answer(t.Context(), "pilot", Reply{Approve: true, Accept: exactly}); err == nil ||
			!strings.Contains(err.Error(), "there is a new study called pilot") {
			t.Errorf("approved without reading: %v", err)
		}
	})
}

// A command that is given twice proposes one study. Two of one name are told apart by their hashes, with which a no
// needs no reading.
func TestStudiesOfOneName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		client := NewClient(f.Homes[0])
		for range 2 {
			f.propose(0, "name = \"pilot\"\n"+small)
		}
		all, err := client.List(t.Context())
		require.NoError(t, err)
		if len(all) != 1 {
			t.Fatalf("one study that is proposed twice is %d", len(all))
		}
		f.propose(0, "name = \"pilot\"\npurpose = \"another one\"\n"+small)
		_, err = client.Answer(t.Context(), all[0].Hash, Reply{Approve: true, Accept: exactly})
		if unread := (*UnreadError)(nil); !errors.As(err, &unread) || unread.Other || unread.Study != all[0].Hash {
			t.Errorf("approved by its hash without reading: %v", err)
		}
		listed, err := client.Answer(t.Context(), all[0].Hash, Reply{})
		require.NoError(t, err)
		if listed.Mine != "no" || strings.Contains(listed.Now, "Waiting for") {
			t.Errorf("after a no: %+v", listed)
		}
	})
}

// An answer that is refused is none: the record does not have it, and a study that runs goes on.
func TestARefusedAnswerLeavesNoTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.propose(0, "name = \"pilot\"\n"+small)
		client := NewClient(f.Homes[0])
		before, err := os.ReadFile(filepath.Join(f.Homes[0], record.File))
		require.NoError(t, err)
		for _, reply := range []Reply{{Reason: strings.Repeat("x", 201)}, {Reason: "two\nlines"}, {Person: "A\nB"}} {
			if _, err := client.Answer(t.Context(), "pilot", reply); err == nil {
				t.Errorf("%+v is taken", reply)
			}
		}
		after, err := os.ReadFile(filepath.Join(f.Homes[0], record.File))
		require.NoError(t, err)
		if !bytes.Equal(before, after) {
			t.Errorf("the record has\n%s", after[len(before):])
		}
	})
}

// A study over invented rows, as people read when they approve it, does not use a table that happens to have its columns.
func TestInventedRowsAreNoPatients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(0)
		rows, err := model.SyntheticTable(7, 0, 4)
		require.NoError(t, err)
		file := filepath.Join(t.TempDir(), "patients.csv")
		require.NoError(t, os.WriteFile(file, rows, 0o600))
		require.NoError(t, node.Settings{Name: "h1", Data: file}.Write(f.Homes[0]))
		_, err = tables.Add(t.Context(), f.Homes[0], file)
		require.NoError(t, err)
		s, err := study.Parse([]byte("name = \"pilot\"\n"+small), nil)
		require.NoError(t, err)
		part, err := job.New(t.Context(), job.Place{Home: f.Homes[0], Roster: f.Roster, Self: 1}, s, "")
		require.NoError(t, err)
		if part.Table.Hash != "" || part.Rows != 0 {
			t.Errorf("%d rows of %s are used", part.Rows, part.Table.Rows())
		}
	})
}

package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// importWard imports 400 patients, of whom half are in a ward. mapping has further lines of table.toml.
func (f *federation) importWard(i int, ward, mapping string) {
	f.t.Helper()
	rows := "annex,ward,died\n"
	for row := range 400 {
		rows += fmt.Sprintf("%s,%s,%s\n", []string{"east", "harbour"}[row%2], []string{"east", ward}[row%2],
			[]string{"no", "yes"}[min(1, row%2*(row%3)+row%5/4)])
	}
	require.NoError(f.t, os.WriteFile(filepath.Join(f.Homes[i], "rows.csv"), []byte(rows), 0o600))
	require.NoError(f.t, os.WriteFile(filepath.Join(f.Homes[i], "table.toml"), []byte("file = 'rows.csv'\n"+mapping), 0o600))
	_, err := tables.Add(f.t.Context(), f.Homes[i], "")
	require.NoError(f.t, err)
}

// proposeWards has the first of three hospitals propose a study whose dictionary lists all their wards, and returns its hash.
func proposeWards(t *testing.T, isDraft bool) (*federation, string) {
	f := newFederation(t, 3)
	f.realResults = true
	for i := range f.Homes {
		f.end(i)
		f.importWard(i, "west", "")
		f.start(i)
	}

	shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Draft: isDraft, Files: map[string][]byte{
		proposal.StudyFile: []byte("name = 'net'\ndictionary = 'd.toml'\ntick = '20ms'\n[privacy]\nepsilon = 3\n[analysis]\n" +
			"Q = 'nnet(died ~ ward, adaptive = TRUE, revision = 6)'\n"),
		"d.toml": []byte("[variable]\nward = { levels = ['east', 'west', 'south'] }\ndied = { levels = ['no', 'yes'] }\n"),
	}})
	require.NoError(t, err)
	return f, shown.Hash
}

// expectUnseen approves by the text with a hash, as the page does, or without one by the text that was last shown.
func (f *federation) expectUnseen(when string, i int, hash, text string) {
	f.t.Helper()
	if _, err := f.services[i].Answer(f.t.Context(), hash, Reply{Approve: true, Hash: hash, Text: text}); !errors.Is(err, ErrUnseenTexts) {
		f.t.Fatalf("%s, the approval gives %v, want %v", when, err, ErrUnseenTexts)
	}
}

func TestAnApprovalIsRefusedIfItsListHasGainedAText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, hash := proposeWards(t, true)
		_, err := f.services[0].Show(t.Context(), hash, "")
		require.NoError(t, err)
		f.importWard(0, "north", "")
		f.expectUnseen("for a draft", 0, hash, "")
		f.wait(0, "net", Draft)
		f.answer(0, hash, true)

		page := f.read(1, hash).TextHash()
		f.importWard(1, "north", "")
		f.expectUnseen("after an import", 1, hash, page)

		page = f.read(1, hash).TextHash()
		f.importWard(1, "west", "column.ward = 'annex'")
		_, err = f.services[1].Show(t.Context(), hash, "")
		require.NoError(t, err)
		f.expectUnseen("after another person has read the new mapping's list", 1, hash, page)

		page = f.read(1, hash).TextHash()
		f.importWard(1, "cellar", "")
		f.end(1)
		f.start(1)
		f.expectUnseen("after a restart", 1, hash, page)
		f.expectUnseen("at a terminal after a restart", 1, hash, "")

		// A list that has only lost a text needs no reading.
		f.importWard(1, "west", "")
		l, err := f.services[1].Answer(t.Context(), hash, Reply{Approve: true, Hash: hash})
		if err != nil || l.Mine != "yes" || l.Held {
			t.Errorf("the approval gives %+v and %v, want a plain yes", l, err)
		}
	})
}

func TestANewTextHoldsAnApprovedStudyUntilItHasBegun(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f, hash := proposeWards(t, false)
		expectHold := func(when string, stage proposal.Stage) {
			t.Helper()
			time.Sleep(time.Minute)
			l := f.look(1, hash, func(*Listed) bool { return true })
			if !l.Held || !l.AwaitsDecision() || strings.Contains(l.Now, "secret") || l.Outside().Held {
				t.Fatalf("%s, want a hold that quotes no text, and that no ssh user sees: %+v", when, l)
			}

			peer := f.look(0, hash, func(*Listed) bool { return true })
			failing := f.services[0].peers.presence.failing(f.read(0, hash).Provenance.Entry.Study.ID, f.services[0].hospital.Others())
			if peer.Decisions[1].Stage != stage || failing.Len() > 0 && stage == proposal.Yes || len(peer.Included) > 0 {
				t.Fatalf("%s, a peer sees the failure of %v and %+v, want only the stage %s", when, failing.Parties(), peer, stage)
			}
		}

		f.read(1, hash)
		restore := f.backUp(1)
		f.answer(1, hash, true)
		f.importWard(1, "north", "")
		expectHold("after an import", proposal.Yes)
		f.expectUnseen("without reading again", 1, hash, "")

		study := f.read(0, hash).Provenance.Entry.Study
		said := func() (latest *proposal.Statement) {
			require.NoError(t, f.services[0].inspect(t.Context(), func() error { latest = study.Said(2); return nil }))
			return latest
		}
		before := said()
		f.answer(1, hash, true)
		time.Sleep(time.Minute)
		if l := f.read(1, hash); l.Held || said() != before {
			t.Fatalf("want no hold and no new notice after the second approval: %s", l.Now)
		}

		restore()
		f.importWard(1, "north", "")
		expectHold("after a restore has erased the approvals", proposal.Yes)
		f.answer(1, hash, true)

		// The others begin while the hospital is off, and it finds its table changed.
		f.end(1)
		f.importWard(1, "secret", "")
		f.answer(2, hash, true)
		f.start(1)
		expectHold("after a restart", proposal.Yes)

		// An import may also come between the last look at the table and the start.
		s := f.services[1]
		require.NoError(t, s.call(t.Context(), func() error {
			s.lifeOf(s.book.Studies()[0]).nominations.latest = job.Nominations{}
			return nil
		}))
		expectHold("after an import at the last moment", proposal.Began)

		f.end(2)
		f.importWard(1, "harbour", "")
		f.answer(1, hash, true)
		f.look(1, hash, func(*Listed) bool { return tables.Begun(s.hospital.StudyDir(study.Hash)) })
		f.importWard(1, "secret", "")
		f.end(1)
		f.start(1)
		f.start(2)

		if text := f.resultsAt(0, "net").Text; !strings.Contains(text, "[ward = harbour]") || strings.Contains(text, "secret") {
			t.Errorf("want the ward with which the hospital began, and no other:\n%s", text)
		}
		if lines, err := os.ReadFile(filepath.Join(f.Homes[1], record.File)); err != nil || strings.Contains(string(lines), "north") {
			t.Errorf("the record cannot be read (%v), or has a cell of the table", err)
		}
	})
}

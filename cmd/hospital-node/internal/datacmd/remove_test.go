package datacmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

func TestSnapshotStaysWhileAStudyNeedsIt(t *testing.T) {
	asked := record.Event{Kind: record.Asked, Hospital: "south"}
	yes := record.Event{Kind: record.Answered, Hospital: "north", Answer: "yes"}
	no := record.Event{Kind: record.Answered, Hospital: "north", Answer: "no"}
	began := record.Event{Kind: record.Began}
	ended := record.Event{Kind: record.Ended}

	for _, c := range []struct {
		name            string
		events          []record.Event
		abandon, needed bool
	}{
		{"undecided", []record.Event{asked}, false, false},
		{"proposed here", []record.Event{{Kind: record.Asked, Hospital: "north"}}, false, true},
		{"approved", []record.Event{asked, yes}, false, true},
		{"running", []record.Event{asked, yes, began}, true, true},
		{"withdrawn", []record.Event{asked, yes, began, no}, false, false},
		{"finished", []record.Event{asked, yes, began, ended}, false, false},
		{"interrupted by hand", []record.Event{yes, began}, false, true},
		{"abandoned", []record.Event{yes, began}, true, false},
	} {
		dir := t.TempDir()
		file := filepath.Join(t.TempDir(), "export.csv")
		require.NoError(t, os.WriteFile(filepath.Join(dir, "config.toml"), []byte("name = \"north\"\n"), 0o600))
		require.NoError(t, os.WriteFile(file, []byte("age,sex\n50,f\n"), 0o600))
		added, err := tables.Add(t.Context(), dir, file)
		require.NoError(t, err)

		hash := protocol.Hash{1}
		shares := filepath.Join(node.StudyDir(dir, hash), "shares", "last")
		require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(shares), 0o700), os.WriteFile(shares, nil, 0o600)))

		r, err := record.Open(dir)
		require.NoError(t, err)
		for _, e := range c.events {
			e.Study = "stroke"
			e.Hash = hash.String()
			e.Table = added.Table.Hash
			require.NoError(t, r.Append(e))
		}
		require.NoError(t, r.Close())

		removal := home.Removal{Names: []string{added.Table.Hash[:home.ShortHash]}}
		if c.abandon {
			removal.Abandon = []string{"stroke"}
		}
		_, err = home.RemoveData(t.Context(), dir, removal)
		_, gone := os.Stat(added.Table.Folder)
		if (gone == nil) != c.needed || (err != nil) != c.needed || c.needed && !strings.Contains(err.Error(), "needed by stroke") {
			t.Errorf("%s: %v, %v", c.name, err, gone)
		}
		if want := c.name != "abandoned"; exists(shares) != want {
			t.Errorf("%s: the shares exist: want %v", c.name, want)
		}
	}
}

func TestRemovingAllDataErasesTheWorkingFoldersOfPastStudies(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.toml"), []byte("name = \"north\"\n"), 0o600))
	r, err := record.Open(dir)
	require.NoError(t, err)

	past, open := protocol.Hash{1}, protocol.Hash{2}
	cache := func(study protocol.Hash) string { return filepath.Join(node.StudyDir(dir, study), "program", "cache") }
	for _, study := range []protocol.Hash{past, open} {
		require.NoError(t, os.MkdirAll(cache(study), 0o700))
		require.NoError(t, r.Append(record.Event{Kind: record.Began, Study: "scans", Hash: study.String()}))
	}
	require.NoError(t, errors.Join(r.Append(record.Event{Kind: record.Ended, Study: "scans", Hash: past.String()}), r.Close()))

	for _, all := range []bool{false, true} {
		var out strings.Builder
		printf := func(format string, args ...any) { fmt.Fprintf(&out, format, args...) }
		_, err = home.RemoveData(t.Context(), dir, home.Removal{All: all, Printf: printf})
		require.NoError(t, err)
		if exists(cache(past)) == all || !exists(cache(open)) || strings.Contains(out.String(), "Erasing the working folder") != all {
			t.Errorf("--all=%v: the caches exist: %v and %v. It says: %s", all, exists(cache(past)), exists(cache(open)), &out)
		}
	}

	scratch := t.TempDir()
	require.NoError(t, os.Symlink(scratch, filepath.Dir(cache(past))))
	var out strings.Builder
	done, err := home.RemoveData(t.Context(), dir, home.Removal{All: true, Printf: func(format string, args ...any) { fmt.Fprintf(&out, format, args...) }})
	if err != nil || len(done.Erased) > 0 || len(done.Spared) != 1 || !strings.Contains(out.String(), scratch+" are not erased") {
		t.Errorf("a linked folder: got %+v, %v, want its target to be named. It says: %s", done, err, &out)
	}
}

func TestRemovingAllDataErasesCopiesThatNoSnapshotLeadsTo(t *testing.T) {
	asked := record.Event{Kind: record.Asked, Hospital: "h2"}
	began := record.Event{Kind: record.Began, Table: protocol.Hash{9}.String()}
	no := record.Event{Kind: record.Answered, Hospital: "h1", Answer: "no"}

	for file, events := range map[string][]record.Event{
		"trials-123/cache": {asked, no},        // the program was only tried
		"shares/last":      {asked, began, no}, // the snapshot was removed earlier
	} {
		f := nodetest.Honest(t, 3)
		dir := f.Homes[0]
		require.NoError(t, os.WriteFile(filepath.Join(dir, "config.toml"), []byte("name = \"h1\"\n"), 0o600))
		members, err := f.Roster.Encode()
		require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(dir, node.RosterFile), members, 0o600)))

		id, err := identity.Load(f.Homes[1])
		require.NoError(t, err)
		book, err := noticelog.Read(dir, f.Roster)
		require.NoError(t, err)

		files := map[string][]byte{proposal.StudyFile: []byte("name = 'stroke'\ntask = 'synthetic'\n")}
		notice := book.Sign(proposal.Notice{By: 2, Proposal: &proposal.Proposal{Place: 1, Number: 1, Time: time.Now().UTC(), Files: files}}, id.Sign)
		_, errs := book.Add(notice)
		require.NoError(t, errors.Join(errs...))
		study := book.Proposed(notice)
		left := book.Sign(proposal.Notice{By: 1, Statement: &proposal.Statement{Study: study.ID, Stage: proposal.No}}, f.Identities[0].Sign)
		require.NoError(t, os.WriteFile(noticelog.File(dir, f.Roster), fmt.Appendf(nil, "%s\n%s\n", notice.Encode(), left.Encode()), 0o600))

		r, err := record.Open(dir)
		require.NoError(t, err)
		for _, e := range events {
			e.Study = study.Name
			e.Hash = study.ID.String()
			require.NoError(t, r.Append(e))
		}
		path := filepath.Join(node.StudyDir(dir, study.Hash), file)
		require.NoError(t, errors.Join(r.Close(), os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)))

		_, err = home.RemoveData(t.Context(), dir, home.Removal{All: true, Printf: t.Logf})
		if err != nil || exists(path) {
			t.Errorf("%s has not been erased: %v", file, err)
		}
	}
}

func exists(path string) bool { return home.Has(filepath.Split(path)) }

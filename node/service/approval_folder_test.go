package service

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
	"consilium/node/trainer/trainertest"
)

// folderStudy returns a study whose program copies ../data/name, and a folder for each hospital in which that file has its own path.
func (f *federation) folderStudy() (files map[string][]byte, folders []string) {
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: f.t.TempDir()}
	require.NoError(f.t, trainer.Inspect(f.t.Context(), cfg, bundle, trainer.Start{}))
	bundle.Reads = &reads.Spec{Path: "../data"}
	bundle.Run = append([]string{"-c", `cp ../data/name "$(cat ../data/name).seen" && exec "$0" "$@"`}, trainertest.Command()...)

	for _, home := range f.Homes {
		folder := f.t.TempDir()
		folders = append(folders, folder)
		require.NoError(f.t, os.WriteFile(filepath.Join(folder, "name"), []byte(folder), 0o600))
		require.NoError(f.t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = \"x\"\nprogram = \"sh\"\n"), 0o600))
	}
	text := "name = \"ecg\"\nrounds = 1\ntick = \"20ms\"\n[program]\nfile = \"program.toml\"\n"
	return map[string][]byte{proposal.StudyFile: []byte(text), "program.toml": bundle.Encode()}, folders
}

func TestAHospitalNamesItsFolderForOneStudy(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	expect := func(got any, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Fatalf("got %v, want %q", got, want)
		}
	}
	approve := func(i int, hash, folder string) error {
		f.look(i, hash, func(*Listed) bool { return true })
		_, err := f.services[i].Answer(t.Context(), hash, Reply{Approve: true, Hash: hash, Folder: folder, Accept: exactly})
		return err
	}

	_, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	expect(err, "--folder DIR")
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	expect(approve(1, shown.Hash, ""), "--folder DIR")
	expect(approve(1, shown.Hash, f.Homes[1]), "overlaps the node's home")
	expect(f.read(1, shown.Hash).Text, "No dictionary or disclosure rule applies")
	expect(f.read(1, shown.Hash).Text, "can overwrite or delete")

	// The second hospital's first folder is gone when it restarts, so it names another while the study runs.
	require.NoError(t, os.CopyFS(folders[1]+"-old", os.DirFS(folders[1])))
	require.NoError(t, approve(1, shown.Hash, folders[1]+"-old"))
	f.end(1)
	require.NoError(t, os.RemoveAll(folders[1]+"-old"))
	f.start(1)
	expect(f.read(1, shown.Hash).Text, folders[1]+"-old")
	require.NoError(t, approve(2, shown.Hash, folders[2]))
	f.wait(2, "ecg", proposal.Running)
	expect(approve(2, shown.Hash, folders[0]), "is running on")
	require.NoError(t, approve(1, shown.Hash, folders[1]))
	f.end(1) // in place of waiting for its next attempt
	f.start(1)

	for i, folder := range folders {
		f.wait(i, "ecg", proposal.Finished)
		expect(readResult(t, "/", folder+".seen"), folder)
	}

	// A study of the same name and files inherits nothing.
	again, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	expect(approve(1, again.Hash, ""), "--folder DIR")
}

// The study reads no folder, and the archive is listed between this hospital's approval and the start.
func TestAStudyWaitsForAnApprovalThatNamesTheArchive(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	files, _ := f.folderStudy()
	bundle, err := trainer.ParseBundle(files["program.toml"])
	require.NoError(t, err)
	bundle.Reads = nil
	files["program.toml"] = bundle.Encode()
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(t, err)

	settings := "name = 'x'\nprogram = 'unix:/no/sandbox'\narchives = ['/srv/ct']\n"
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "config.toml"), []byte(settings), 0o600))
	if text := f.read(0, shown.Hash).Text; !strings.Contains(text, "can read everything in /srv/ct") {
		t.Errorf("approvers do not read of the archive:\n%s", text)
	}
	f.answerAll("ecg", 1, 2)
	f.look(0, shown.Hash, func(l *Listed) bool { return strings.Contains(l.Now, "whole archive /srv/ct") })

	_, err = f.services[0].Show(t.Context(), shown.Hash, "")
	require.NoError(t, err)
	for range 2 { // the second allows nothing new
		listed, err := f.services[0].Answer(t.Context(), shown.Hash, Reply{Approve: true, Hash: shown.Hash, Person: "Anna Weber", Accept: exactly})
		require.NoError(t, err)
		if strings.Contains(listed.Now, "whole archive") {
			t.Errorf("the approval is answered with the error that it has mended: %s", listed.Now)
		}
	}
	events, err := record.Read(f.Homes[0])
	require.NoError(t, err)
	events = slices.DeleteFunc(events, func(e record.Event) bool { return e.Person != "Anna Weber" })
	if len(events) != 1 || events[0].Hash != shown.Hash || !strings.Contains(events[0].Sentence(), "whole archive /srv/ct") {
		t.Errorf("the record has %+v, want one line with the consent", events)
	}

	site := reads.NewSite(f.Homes[0], "unix:/no/sandbox", []string{"/srv/ct"})
	require.NoError(t, site.CheckApproval(node.StudyDir(f.Homes[0], shown.Spec.Hash())))
}

func TestAStudyThatIsHeldAtItsStartGivesWayAfterAnotherHasWaited(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		files, folders := f.folderStudy()
		shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
		require.NoError(t, err)
		for i, folder := range folders { // each loses its folder after its approval
			f.look(i, shown.Hash, func(*Listed) bool { return true })
			if i == 2 {
				f.end(0) // so that the study does not start yet
			}
			_, err := f.services[i].Answer(t.Context(), shown.Hash, Reply{Approve: true, Hash: shown.Hash, Folder: folder, Accept: exactly})
			require.NoError(t, err)
			require.NoError(t, os.RemoveAll(folder))
		}
		f.start(0)

		time.Sleep(16 * time.Minute)
		next := f.propose(0, "name = \"next\"\n"+small)
		f.answerAll(next, 1, 2)
		time.Sleep(13 * time.Minute)
		if l := f.read(0, next); l.State != proposal.Waiting || !strings.Contains(l.Now, "15 minutes") {
			t.Fatalf("the next study is %s, and should wait and name the limit: %s", l.State, l.Now)
		}

		time.Sleep(2 * time.Minute)
		f.wait(0, next, proposal.Finished)
	})
}

func TestAnApprovalWalksAnArchiveOnce(t *testing.T) {
	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	settings := fmt.Sprintf("name = 'x'\nprogram = 'unix:/no/sandbox'\narchives = [%q]\n", folders[0])
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "config.toml"), []byte(settings), 0o600))

	s := f.services[0]
	choice := folderChoice{s.place(), shown.Spec}
	walked, err := choice.check(folders[0])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(folders[0], "later"), nil, 0o600)) // a second walk would count it
	require.NoError(t, s.grant(choice, folders[0], walked))
	if size := f.read(0, shown.Hash).Provenance.FolderSize; !strings.Contains(size, "has 1 file ") {
		t.Errorf("got %q, want the one file of the first walk", size)
	}
}

func TestTheConsentToAnArchiveForALastRunIsRecorded(t *testing.T) {
	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	settings := "name = 'x'\nprogram = 'unix:/no/sandbox'\narchives = ['/srv/ct']\n"
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "config.toml"), []byte(settings), 0o600))
	_, err = f.services[0].Show(t.Context(), shown.Hash, "")
	require.NoError(t, err)

	p := f.read(0, shown.Hash).Provenance.Entry.Study
	f.alter(0, func(s *Service) { s.alone.retries[p.ID] = retry{} }) // as after a last run that could not start
	listed, err := f.services[0].approveAgain(t.Context(), p, Reply{Approve: true, Person: "Anna Weber"})
	require.NoError(t, err)

	events, err := record.Read(f.Homes[0])
	require.NoError(t, err)
	events = slices.DeleteFunc(events, func(e record.Event) bool { return e.Person != "Anna Weber" })
	if listed == nil || len(events) != 1 || !strings.Contains(events[0].Sentence(), "whole archive /srv/ct") {
		t.Errorf("the approval gives %v, and the record has %+v, want one line with the consent", listed, events)
	}
}

func TestAnApprovalOpensNoArchiveThatWasNotShown(t *testing.T) {
	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	f.look(1, shown.Hash, func(*Listed) bool { return true })

	list := func(i int, archives string) {
		settings := "name = 'x'\nprogram = 'unix:/no/sandbox'\narchives = [" + archives + "]\n"
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[i], "config.toml"), []byte(settings), 0o600))
	}
	approve := func(i int) error {
		_, err := f.services[i].Answer(t.Context(), shown.Hash, Reply{Approve: true, Hash: shown.Hash, Folder: folders[i], Accept: exactly})
		return err
	}
	expectRefusal := func(i int, archives string) {
		t.Helper()
		before, _ := record.Read(f.Homes[i])
		mine := f.read(i, shown.Hash).Mine
		if err := approve(i); err == nil || !strings.Contains(err.Error(), archives) {
			t.Fatalf("the approval gives %v, want a refusal that shows %s", err, archives)
		}

		after, _ := record.Read(f.Homes[i])
		isConsent := func(e record.Event) bool { return e.Kind == record.Lifted }
		settings, _ := node.ReadSettings(f.Homes[i])
		hold := reads.NewSite(f.Homes[i], settings.Program, settings.Archives).CheckApproval(node.StudyDir(f.Homes[i], shown.Spec.Hash()))
		if f.read(i, shown.Hash).Mine != mine || slices.ContainsFunc(after[len(before):], isConsent) || hold == nil {
			t.Fatalf("the refused approval has changed something: the hold is %v", hold)
		}
		require.NoError(t, approve(i))
	}

	// The proposer has seen its study without any archive. A folder inside those that were shown opens nothing more.
	list(0, "'/srv/ct', '/srv/notes'")
	expectRefusal(0, "/srv/ct and /srv/notes")
	list(0, "'/srv/ct/2026'")
	require.NoError(t, approve(0))
	list(0, "'/srv'")
	expectRefusal(0, "everything in /srv,")

	list(1, "'/srv/ct'")
	_, err = f.services[1].Show(t.Context(), shown.Hash, "")
	require.NoError(t, err)
	list(1, "'/srv/ct', '/srv/notes'")
	expectRefusal(1, "/srv/ct and /srv/notes")

	// A home that has never shown the study, or only with an earlier release, has no list to compare.
	list(1, "'/srv/other'")
	require.NoError(t, os.Remove(filepath.Join(node.StudyDir(f.Homes[1], shown.Spec.Hash()), "archives-shown")))
	require.NoError(t, approve(1))

	list(1, "'/srv'")
	_, err = f.services[1].Answer(t.Context(), shown.Hash, Reply{Hash: shown.Hash, Reason: "too much"})
	require.NoError(t, err)
}

func TestARepeatedProposalNeverIgnoresAnotherFolder(t *testing.T) {
	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	raw, cleaned, link := folders[0], folders[1], filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(raw, link))
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: raw, Accept: exactly})
	require.NoError(t, err)

	for _, isFromFlags := range []bool{false, true} {
		again, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Ask: isFromFlags, Folder: link, Accept: exactly})
		if err != nil || again.Hash != shown.Hash || again.Provenance.Changes != nil {
			t.Fatalf("a link to the same folder gives %+v and %v, want the study", again, err)
		}
		_, err = f.services[0].Propose(t.Context(), Wanted{Files: files, Ask: isFromFlags, Folder: cleaned, Accept: exactly})
		if got := fmt.Sprint(err); !strings.Contains(got, raw+" instead of "+cleaned) || !strings.Contains(got, "study approve ecg --folder") {
			t.Errorf("another folder gives %v, want both paths and the command", err)
		}
	}

	choice := folderChoice{f.services[0].place(), shown.Spec}
	if _, err := choice.checkRepeat(cleaned, proposal.Running); err == nil || !strings.Contains(err.Error(), "study stop ecg") {
		t.Errorf("a running study gives %v, want the command that stops it", err)
	}
	if warnings, err := choice.checkRepeat(cleaned, proposal.Finished); err != nil || !strings.Contains(fmt.Sprint(warnings), raw) {
		t.Errorf("a finished study gives %q and %v, want a warning", warnings, err)
	}
	if warnings, err := choice.checkRepeat("", proposal.Asked); err != nil || warnings != nil {
		t.Errorf("a request without a folder gives %q and %v, want nothing", warnings, err)
	}

	require.NoError(t, os.RemoveAll(raw))
	for _, isFromFlags := range []bool{false, true} {
		again, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Ask: isFromFlags, Folder: cleaned, Accept: exactly})
		if err != nil || !strings.Contains(fmt.Sprint(again.Provenance.Changes), "study approve ecg --folder") {
			t.Errorf("without the stored folder, another gives %+v and %v, want a warning", again, err)
		}
	}
}

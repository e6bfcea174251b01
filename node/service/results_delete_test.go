package service

import (
	"io"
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
	"consilium/node/store/studyfiles"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
)

func (f *federation) delete(i int, name string, confirmed bool) (d studyfiles.Deletion, err error) {
	request := studyfiles.DeleteRequest{Confirmed: confirmed, Person: "Data Office"}
	err = NewClient(f.Homes[i]).Do(f.t.Context(), "/studies/"+name+"/delete", request, &d)
	return d, err
}

func TestDeletedResultsStayDeleted(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), small)
		release := e.interrupt()
		if _, err := e.delete(0, endingName, true); err == nil || !strings.Contains(err.Error(), "is not over") {
			t.Fatalf("deleting a running study: %v", err)
		}
		release()

		folder := e.until(0, endingName, "has results", func(l Listed) bool { return l.Results != "" }).Results
		kept := []string{filepath.Join(folder, "notes.txt"), filepath.Join(e.dir(0), "notes.txt"), filepath.Join(e.dir(0), "begun")}
		gone := []string{filepath.Join(folder, "predictions.json"), filepath.Join(e.dir(0), "own.safetensors"), filepath.Join(e.dir(0), "program"),
			filepath.Join(e.dir(0), "program-files"), filepath.Join(e.dir(0), "scaler-digest")}
		for _, file := range slices.Concat(kept, gone) {
			require.NoError(t, os.WriteFile(file, nil, 0o600))
		}
		gone = append(gone, filepath.Join(folder, "model.json"), filepath.Join(e.dir(0), studyfiles.ResultFile), filepath.Join(e.dir(0), "state"))

		time.Sleep(idleInterval)
		d, err := e.delete(0, endingName, false)
		if err != nil || !d.OwnTensors || !d.Predictions || d.WorkingFolder == "" || d.ScriptFiles == "" ||
			!slices.Equal(d.Lacking, []string{"h4"}) || !exists(gone[0]) {
			t.Fatalf("before the confirmation: %+v, %v", d, err)
		}
		_, err = e.delete(0, d.Hash, true)
		require.NoError(t, err)

		for range 2 { // at once, and after a restart
			for _, file := range slices.Concat(kept, gone) {
				if want := slices.Contains(kept, file); exists(file) != want {
					t.Errorf("%s exists: want %v", file, want)
				}
			}
			e.end(0)
			e.start(0)
			time.Sleep(time.Minute)
		}
		if l := e.wait(0, endingName, proposal.Finished); !l.Deleted || l.Results != "" || l.Arriving() {
			t.Errorf("%+v", l)
		}

		events, _ := record.Read(e.Homes[0])
		noted := slices.ContainsFunc(events, func(e record.Event) bool {
			return e.Sentence() == "Data Office deleted the files and results of pilot."
		})
		if v, err := record.Verify(e.Homes[0]); err != nil || v.FirstBad != 0 || !noted {
			t.Errorf("the record notes the deletion: %v; %+v, %v", noted, v, err)
		}

		if receipt, err := record.Export(e.Homes[0], "h1", endingName, io.Discard); !strings.Contains(receipt, "confirmed by H2 and H3") {
			t.Errorf("the receipt has lost its confirmations: %s, %v", receipt, err)
		}

		e.start(3)
		e.until(3, endingName, "arrives from another member", func(l Listed) bool { return l.Results != "" })
	})
}

func TestDeletingSparesANamesakeAndItsDocument(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3).furnished(t)
		store := documents.Open(f.Homes[0])
		vote, err := store.Add("Vote", strings.NewReader("%PDF-1.7 vote"))
		require.NoError(t, err)

		var hashes []string
		for range 2 {
			shown, err := f.services[0].Propose(t.Context(), Wanted{Accept: exactly, Files: map[string][]byte{
				proposal.StudyFile:     []byte("name = \"pilot\"\n" + small + "[documents]\nVote = \"vote.pdf\"\n"),
				proposal.DocumentsFile: proposal.ListDocuments([]proposal.Document{vote}),
			}})
			require.NoError(t, err)
			hashes = append(hashes, shown.Hash)

			time.Sleep(idleInterval)
			f.answer(1, shown.Hash, true)
			f.answer(2, shown.Hash, true)
			time.Sleep(time.Minute)
		}

		_, err = f.delete(0, hashes[0], true)
		require.NoError(t, err)
		if l, _ := f.services[0].Look(t.Context(), hashes[1]); filepath.Base(l.Results) != "pilot-2" || !store.Has(vote) {
			t.Errorf("the second study has its results in %q, and its document: %v", l.Results, store.Has(vote))
		}

		// A crash has come just after the mark of release 0.7.0.
		second, _, err := f.services[0].lookUp(t.Context(), hashes[1])
		require.NoError(t, err)
		f.end(0)
		require.NoError(t, os.WriteFile(filepath.Join(node.StudyDir(f.Homes[0], second.Study.Hash), "deleted"), nil, 0o600))
		f.start(0)
		time.Sleep(idleInterval)
		if left, _ := os.ReadDir(filepath.Join(f.Homes[0], "results")); len(left) > 0 || store.Has(vote) {
			t.Errorf("results/ has %v, and the document is there: %v", left, store.Has(vote))
		}
	})
}

func TestARepeatedDeletionNamesTheRemainingNamesake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		var hashes []string
		for range 2 {
			hash := f.proposeWithFiles(0, "pilot", small).Hash
			hashes = append(hashes, hash)
			time.Sleep(idleInterval)
			f.answer(1, hash, false)
			time.Sleep(idleInterval)
		}

		if d, err := f.delete(0, "pilot", true); err != nil || d.Hash != hashes[1] {
			t.Fatalf("got %+v, %v, want the later study to be deleted", d, err)
		}
		first := hashes[0][:12]
		if _, err := f.delete(0, "pilot", true); err == nil || !strings.Contains(err.Error(), first) {
			t.Errorf("got %v, want a refusal that names %s", err, first)
		}

		for _, name := range []string{hashes[1], first, "pilot"} {
			_, err := f.delete(0, name, true)
			require.NoError(t, err)
		}
	})
}

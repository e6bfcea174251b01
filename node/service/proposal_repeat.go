package service

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/model/table"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// findOrPrepare returns the latest stored study that answers a request. If there is none it returns nil, after adding this hospital's
// dictionary to files that lack theirs under Wanted.Ask. It refuses a request that may repeat a study of an earlier release.
func (s *Service) findOrPrepare(ctx context.Context, w *Wanted) (*Shown, error) {
	r := &repetition{Wanted: w}
	_, _ = toml.Decode(string(w.Files[proposal.StudyFile]), &r.keys) // propose reports syntax errors
	if own, err := os.ReadFile(filepath.Join(s.hospital.Home, table.DictionaryFile)); err == nil && r.lacksDictionary() {
		w.Files[r.keys.Dictionary] = own
	}

	request := catalogue.Request{Ask: w.Ask, Again: w.Again}
	var reusable []*catalogue.Entry
	var dictionary []byte
	if err := s.call(ctx, func() error {
		c := s.catalogue()
		dictionary = c.LatestDictionary()
		reusable = slices.DeleteFunc(slices.Clone(c.Entries), func(e *catalogue.Entry) bool { return !e.Answers(request) })
		return nil
	}); err != nil {
		return nil, err
	}

	for _, e := range slices.Backward(reusable) {
		if r.matches(e) {
			return s.showStored(ctx, e, w)
		}
	}

	if r.lacksDictionary() {
		if dictionary == nil {
			return nil, invalid(fmt.Errorf("%s has no dictionary of its variables yet. Send one with the question, or put %s into the "+
				"hospital's folder", s.Members().Self, table.DictionaryFile))
		}
		w.Files[r.keys.Dictionary] = dictionary
	}
	if w.Again {
		return nil, nil
	}
	return nil, s.call(ctx, func() error {
		if err := s.catalogue().CheckUpgrade(w.Files); err != nil {
			return invalid(err)
		}
		return nil
	})
}

// showStored returns a stored study in answer to a request, with what has changed since.
func (s *Service) showStored(ctx context.Context, e *catalogue.Entry, w *Wanted) (shown *Shown, err error) {
	if w.Draft { // its author may have no access to the patients, on whom even the time that Read takes depends
		shown, err = s.showListing(ctx, e.Hash)
	} else {
		shown, err = s.Read(ctx, e.Hash, "")
	}
	if err != nil {
		return nil, err
	}

	shown.Known = true
	if !slices.EqualFunc(e.Roster.Keys(), s.hospital.Roster.Keys(), func(a, b ed25519.PublicKey) bool { return a.Equal(b) }) {
		shown.Provenance.Changes = []string{"The members have changed since."}
	}
	if !w.Draft {
		shown.Provenance.Changes = append(shown.Provenance.Changes, describeNewerTable(ctx, s.hospital.Home, shown.Provenance.Entry)...)
	}

	place := s.place()
	place.Roster = e.Roster
	place.Self = e.Self
	warnings, err := folderChoice{place, e.Study.Spec}.checkRepeat(w.Folder, shown.State)
	if err != nil {
		return nil, err
	}
	shown.Provenance.Changes = append(shown.Provenance.Changes, warnings...)
	return shown, nil
}

// repetition compares a request with stored studies.
type repetition struct {
	*Wanted
	keys struct{ Name, Dictionary string } // of its study file
}

// lacksDictionary reports whether the request leaves its dictionary to the node. Only its study file can be compared then.
func (r *repetition) lacksDictionary() bool {
	return r.Ask && r.keys.Dictionary != "" && r.Files[r.keys.Dictionary] == nil
}

// matches reports whether a study was proposed from the request's files, apart from the defaults that a node adds.
func (r *repetition) matches(e *catalogue.Entry) bool {
	stored := e.Study.Proposal.Files

	// The study file is compared last, because the node has added defaults to it.
	written := maps.Clone(r.Files)
	written[proposal.StudyFile] = stored[proposal.StudyFile]
	if r.keys.Name != "" && r.keys.Name != e.Name || !r.lacksDictionary() && !catalogue.HasFiles(e.Study, written) {
		return false
	}
	return e.HasStudyFile(r.Files[proposal.StudyFile])
}

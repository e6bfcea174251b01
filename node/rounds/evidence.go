package rounds

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// EvidenceFiles reads all evidence of a home.
func EvidenceFiles(home string) (files [][]byte, err error) {
	folder := os.DirFS(filepath.Join(home, store.EvidenceDir)) // keeps the home's name, which may contain brackets, out of the pattern
	names, err := fs.Glob(folder, "*.evidence")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		data, err := fs.ReadFile(folder, name)
		if err != nil {
			return nil, err
		}
		files = append(files, data)
	}
	return files, nil
}

// VerifyEvidence verifies a file of evidence, given the roster of its epoch or of a later one, which links to its predecessors.
// It returns the roster under which the round ran. The error is a *NotEvidenceError if the file is not about a round of these
// rosters, and any other error means that the proof is invalid.
func VerifyEvidence(r *roster.Roster, file []byte) (protocol.Evidence, *roster.Roster, error) {
	e, err := protocol.DecodeEvidence(file)
	if err != nil {
		return e, r, &NotEvidenceError{err}
	}

	d := e.Description
	for r != nil && d.Roster != r.Hash() {
		r = r.Before
	}
	if r == nil || !fitsRoster(d.Thresholds, r.Thresholds()) || d.Federation != r.Federation || d.Epoch != r.Epoch {
		return e, r, &NotEvidenceError{errors.New("it is about a round of another roster")}
	}

	scheme, err := schemeOf(r, d)
	if err != nil {
		return e, r, err
	}
	return e, r, e.Verify(identity.NewSigner(nil, r.Keys()).Verify, identity.Sealer{}, scheme)
}

// fitsRoster reports whether a study could give a round these thresholds under a roster.
func fitsRoster(round, roster protocol.Thresholds) bool {
	if round.StrictQuorum {
		return round == roster.WithStrictQuorum(round.Parties-2*round.Dropouts-1)
	}
	if round.SafeQuorum {
		roster = roster.WithSafeQuorum()
		roster.SafeQuorum = true
	}
	return round == roster
}

// NotEvidenceError reports that a file cannot be decoded as evidence, or belongs to another roster.
type NotEvidenceError struct{ Cause error }

func (e *NotEvidenceError) Error() string { return e.Cause.Error() }
func (e *NotEvidenceError) Unwrap() error { return e.Cause }

// schemeOf returns the scheme of a round, with the public part of the roster's Paillier key if it needs one. A scheme is always
// instantiated for some hospital; verification uses only public data, so hospital 1 serves as well as any.
func schemeOf(r *roster.Roster, d protocol.Description) (protocol.Scheme, error) {
	if d.Scheme != protocol.SchemePaillier {
		return scheme.New(1, d, nil)
	}

	public, err := r.PaillierKey()
	if err != nil {
		return nil, err
	}
	if public == nil {
		return nil, errors.New("the round uses scheme paillier, but the roster has no Paillier key")
	}

	key, err := scheme.NewPaillierKey(public, nil)
	if err != nil {
		return nil, err
	}
	return scheme.New(1, d, key)
}

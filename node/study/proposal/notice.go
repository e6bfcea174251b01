package proposal

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"consilium/internal/base/panics"
	"consilium/node/study"
	"consilium/protocol"
)

const (
	// MaxNotice limits an encoded notice to 1.5 MiB, which has room for the files of a study as base64 and for the other fields.
	MaxNotice = 3 << 20 / 2
	// Places limits how many studies of one hospital may wait for decisions.
	Places = 20
	// StudyFile is the name of the study among the files of a proposal.
	StudyFile = "study.toml"

	domain   = "consilium/notice/1"
	maxFiles = 4
)

// Notice is signed by one hospital, and sent to all. It proposes a study, or states where the hospital stands in one.
type Notice struct {
	By        protocol.Party `json:"by"`
	Proposal  *Proposal      `json:"proposal,omitempty"`
	Statement *Statement     `json:"statement,omitempty"`
	Signature []byte         `json:"signature,omitempty"`

	hash  protocol.Hash // of the encoding with its signature, once it is in a Book
	first bool          // see First
}

// Proposal is a study with all its files.
type Proposal struct {
	Place  int               `json:"place"`  // from 1 to Places
	Number uint64            `json:"number"` // a later proposal replaces the one before in its place, until that is answered elsewhere
	Person string            `json:"person"` // the person at that hospital who proposes it
	Time   time.Time         `json:"time"`   // by the clock of that hospital
	Files  map[string][]byte `json:"files"`  // the study, and the files beside it

	parsed *study.Study // parsed Files, after the first Parse
	stored bool         // it comes from this hospital's disk
}

// Stage says how far a hospital is in a study. A later stage replaces an earlier one.
type Stage string

// The stages, in their order. A no is final, unless the hospital may still read the result: see Statement.rank.
const (
	Yes   Stage = "yes"
	Began Stage = "began" // it takes part in the first round, or has done so
	No    Stage = "no"    // it sends nothing more
	Ended Stage = "ended" // it has the result
)

var stages = []Stage{Yes, Began, No, Ended}

func (s Stage) order() int { return slices.Index(stages, s) }

// rank orders the statements of one hospital about one study, of which a book keeps the highest. A no that forgoes the result ranks
// above an end. Otherwise a member could reject a study, sign that it has ended, and be sent the result.
func (s *Statement) rank() int {
	if !s.mayRead() {
		return len(stages)
	}
	return s.Stage.order()
}

// mayRead implements Study.MayRead.
func (s *Statement) mayRead() bool { return s.Stage != No || s.Follows && s.Begun }

// Statement says where a hospital stands in a study.
type Statement struct {
	Study   protocol.Hash `json:"study"` // the ID of the proposal
	Stage   Stage         `json:"stage"`
	Person  string        `json:"person,omitempty"`
	Reason  string        `json:"reason,omitempty"`  // all members read it, so it never depends on patients
	Begun   bool          `json:"begun,omitempty"`   // of a no: the hospital had taken part
	Follows bool          `json:"follows,omitempty"` // of a no: the node derived it from others' decisions; no person gave it
	After   bool          `json:"after,omitempty"`   // of a no that follows: a person there had approved
	Result  protocol.Hash `json:"result,omitzero"`   // of an end: the salted hash of the result
	Broken  bool          `json:"broken,omitempty"`  // of an end: the study has no results

	// WaitsUntil, of a private training's beginning, is when its wait for all hospitals ends, in seconds since 1970.
	WaitsUntil int64 `json:"waits_until,omitempty"`
}

// Approved reports whether a hospital with this statement has approved the study, at this stage or earlier.
func (s *Statement) Approved() bool { return s.Stage != No || s.Begun || s.After }

// First reports whether a new notice of a Book is the first statement of its hospital about the study.
func (n *Notice) First() bool { return n.first }

// Encode returns the canonical encoding of a notice.
func (n Notice) Encode() []byte {
	data, err := json.Marshal(n)
	if err != nil {
		panic(err) // only a time beyond the year 9999 is an error: see check
	}
	return data
}

// Decode is the inverse of Encode, and accepts nothing else. It does not verify the signature.
func Decode(data []byte) (n Notice, err error) {
	if len(data) > MaxNotice {
		return n, fmt.Errorf("the notice has %d bytes, and at most %d are allowed", len(data), MaxNotice)
	}
	if err := json.Unmarshal(data, &n); err != nil {
		return n, fmt.Errorf("the notice is not valid JSON: %w", err)
	}
	if err := n.check(); err != nil {
		return n, err
	}
	if !bytes.Equal(n.Encode(), data) {
		return n, errors.New("the notice is not in canonical form")
	}
	return n, nil
}

// signed returns what the signature covers. roster is that of the federation.
func (n Notice) signed(roster protocol.Hash) []byte {
	n.Signature = nil
	return append(roster[:], n.Encode()...)
}

// withHash returns the notice with its hash.
func (n Notice) withHash() *Notice {
	n.hash = sha256.Sum256(n.Encode())
	return &n
}

// check refuses notices that no honest hospital makes. It does not check whether the study can run.
func (n Notice) check() error {
	switch {
	case n.By < 1 || n.By > protocol.MaxParties:
		return fmt.Errorf("the notice is from hospital %d, and hospitals are numbered from 1 to %d", n.By, protocol.MaxParties)
	case (n.Proposal == nil) == (n.Statement == nil):
		return errors.New("a notice must have either a proposal or a statement")
	case n.Proposal != nil:
		return n.Proposal.check()
	}
	return n.Statement.Check()
}

func (p *Proposal) check() error {
	if p.Place < 1 || p.Place > Places {
		return fmt.Errorf("the proposal has sequence number %d, expected 1 to %d", p.Place, Places)
	}
	if year := p.Time.Year(); year < 2000 || year > 9999 || p.Time.Location() != time.UTC {
		return fmt.Errorf("the proposal is dated in the year %d: set the clock of that machine", year)
	}
	if err := study.CheckLine("the name of who proposes", p.Person); err != nil {
		return err
	}
	if len(p.Files) > maxFiles {
		return fmt.Errorf("the proposal has %d files, and a study has at most %d", len(p.Files), maxFiles)
	}
	size := 0
	for name, data := range p.Files {
		size += len(data)
		if !fileName.MatchString(name) || filepath.Base(name) != name {
			return fmt.Errorf("the file name %q is not allowed: a study's files have plain names, such as dictionary.toml", name)
		}
	}
	if size > study.MaxFile {
		return fmt.Errorf("the study's files have %d bytes in all, and at most %d are allowed", size, study.MaxFile)
	}
	return nil
}

var fileName = regexp.MustCompile(`^[\pL\pN][\pL\pN ._-]{0,99}\.toml$`)

// Check refuses statements that no hospital may make, such as a reason of two lines.
func (s *Statement) Check() error {
	if s.Stage.order() < 0 {
		return fmt.Errorf("unknown stage %q", s.Stage)
	}
	// Begun and Follows belong to a no, After to a no that follows, and Broken and Result to an end.
	if (s.Begun || s.Follows) && s.Stage != No || s.After && !s.Follows || (s.Broken || s.Result != protocol.Hash{}) && s.Stage != Ended {
		return fmt.Errorf("the statement has fields that its stage %q does not allow", s.Stage)
	}
	return errors.Join(study.CheckLine("the name of who answers", s.Person), study.CheckLine("reason", s.Reason))
}

// Parse reads the proposed study, with the same result at all hospitals. Two proposals of one text are two studies.
func (p *Proposal) Parse(id protocol.Hash) (*study.Study, error) {
	if p.parsed == nil {
		var parsed *study.Study
		err := panics.Catch(func() (err error) { parsed, err = p.parse(); return err })
		if err == nil {
			err = p.checkDocuments(parsed)
		}
		if err != nil {
			return nil, err
		}
		p.parsed = parsed
	}

	// Propose writes the ID into the study, so each caller gets a copy of the cached one.
	s := *p.parsed
	return &s, errors.Join(s.Propose(id), p.checkDocuments(&s))
}

func (p *Proposal) parse() (*study.Study, error) {
	text, ok := p.Files[StudyFile]
	if !ok {
		return nil, fmt.Errorf("the proposal lacks %s", StudyFile)
	}

	parse := study.Parse
	if p.stored {
		parse = study.ParseStored
	}
	return parse(text, func(name string) ([]byte, error) {
		if data, ok := p.Files[name]; ok {
			return data, nil
		}
		return nil, fmt.Errorf("%s is missing from the proposal", name)
	})
}

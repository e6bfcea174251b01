package record

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/node/identity"
)

// HeadsFile, beside the record, has the heads that Confirm keeps.
const HeadsFile = "record-heads.jsonl"

// headDomain separates signatures on heads from all others.
const headDomain = "consilium/record-head/1"

// Head gives the length of a hospital's record and the hash of its last line. The hospital signs the head, and other hospitals
// confirm it. So no confirmation exists of a head that the hospital did not sign.
//
// With a study's result, each hospital
//  1. sends SignHead(id, lines, hash) of its own record to the others;
//  2. checks an arriving head with Check(sender, nil), keeps it with Confirm, and
//     sends h.Countersign(id) back;
//  3. checks the answer with Check(own, sender), and keeps it with Confirm.
type Head struct {
	Hospital  string            `json:"hospital"` // name of the sender, for people; the hospital that keeps a head sets it
	Lines     int               `json:"lines"`
	Hash      string            `json:"hash"`
	Time      time.Time         `json:"time"`
	Record    ed25519.PublicKey `json:"record"`    // the key of the record's hospital
	Signature []byte            `json:"signature"` // by that key

	Witness      ed25519.PublicKey `json:"witness,omitempty"` // the key of the hospital that confirms the head
	Confirmation []byte            `json:"confirmation,omitempty"`
}

// Signer signs with the key by which other hospitals know this one.
type Signer interface {
	Public() ed25519.PublicKey
	Sign(domain string, message []byte) []byte
}

// SignHead signs the head of a hospital's own record.
func SignHead(id Signer, lines int, hash string) Head {
	h := Head{
		Lines:  lines,
		Hash:   hash,
		Time:   time.Now().UTC().Truncate(time.Second),
		Record: id.Public(),
	}
	h.Signature = id.Sign(headDomain, h.signed())
	return h
}

// Countersign confirms another hospital's head.
func (h Head) Countersign(id Signer) Head {
	h.Hospital, h.Witness, h.Confirmation = "", id.Public(), id.Sign(headDomain, h.signed())
	return h
}

// Check refuses a head that does not belong to that hospital's record, or that witness has not confirmed. witness is nil for a
// head without a confirmation.
func (h Head) Check(record, witness ed25519.PublicKey) error {
	switch {
	case !h.Record.Equal(record):
		return errors.New("the head of a record belongs to a different hospital than expected")
	case !bytes.Equal(h.Witness, witness):
		return errors.New("the head of a record is confirmed by a different hospital than expected")
	}
	return h.valid()
}

func (h Head) valid() error {
	raw, err := hex.DecodeString(h.Hash)
	switch {
	case h.Lines < 1 || err != nil || len(raw) != hashLen/2:
		return errors.New("the head of a record lacks its line number or hash")
	case !identity.Verify(h.Record, headDomain, h.signed(), h.Signature):
		return errors.New("the head of a record is not signed by its hospital")
	case h.Witness == nil && h.Confirmation == nil:
		return nil
	case bytes.Equal(h.Witness, h.Record) || !identity.Verify(h.Witness, headDomain, h.signed(), h.Confirmation):
		return errors.New("the head of a record is not signed by the hospital that confirms it")
	}
	return nil
}

func (h Head) signed() []byte {
	m := slices.Clone([]byte(h.Record))
	m = binary.BigEndian.AppendUint64(m, uint64(h.Lines))
	m = binary.BigEndian.AppendUint64(m, uint64(h.Time.Unix()))
	return append(m, h.Hash...)
}

// Confirm keeps heads beside the record. Verify uses confirmed heads of this record. Heads of other hospitals are kept for those
// hospitals.
func Confirm(home string, heads ...Head) error {
	var text []byte
	for _, h := range heads {
		if err := h.valid(); err != nil {
			return err
		}
		h.Hospital = Line(h.Hospital)
		line, err := json.Marshal(h)
		if err != nil {
			return err
		}
		text = append(append(text, line...), '\n')
	}

	file, err := durable.OpenAppend(filepath.Join(home, HeadsFile))
	if err != nil {
		return err
	}
	defer file.Close()
	return locked(file, durable.Exclusive, func() error {
		if err := durable.Append(file, text, durable.Flush|durable.Lines); err != nil {
			return err
		}
		return durable.SyncDir(home)
	})
}

// readHeads reads a file of heads, which may be missing. It ignores what a power cut may leave of an append: half a line at the end, and
// lines with zeros.
func readHeads(name string) (heads []Head, err error) {
	data, err := durable.ReadFile(name)
	if data == nil || err != nil {
		return nil, err
	}
	for i, line := range slices.Collect(bytes.Lines(data[:bytes.LastIndexByte(data, '\n')+1])) {
		if bytes.IndexByte(line, 0) >= 0 {
			continue
		}
		h, err := decodeHead(line)
		if err != nil {
			return nil, fmt.Errorf("%s: line %d was changed: %w", name, i+1, err)
		}
		heads = append(heads, h)
	}
	return heads, nil
}

func decodeHead(line []byte) (h Head, err error) {
	if err := json.Unmarshal(line, &h); err != nil {
		return Head{}, err
	}
	h.Hospital = Line(h.Hospital)
	return h, h.valid()
}

// headsOf returns the signed heads of a home's record, ordered by line: those with a confirmation that the home has kept, and those
// that others have kept about it. Each of others is a home, or its HeadsFile.
func headsOf(home string, others []string) ([]Head, error) {
	kept, err := readHeads(filepath.Join(home, HeadsFile))
	if err != nil {
		return nil, err
	}
	// The heads without a witness are those of other hospitals' records, which this home keeps for them.
	heads := slices.DeleteFunc(kept, func(h Head) bool { return h.Witness == nil })

	for _, other := range others {
		id, err := identity.Load(home)
		if err != nil {
			return nil, err
		}
		name := other
		if info, err := os.Stat(other); err != nil {
			return nil, err
		} else if info.IsDir() {
			name = filepath.Join(other, HeadsFile)
		}
		theirs, err := readHeads(name)
		if err != nil {
			return nil, err
		}

		theirs = slices.DeleteFunc(theirs, func(h Head) bool { return !h.Record.Equal(id.Public()) })
		if len(theirs) == 0 {
			return nil, fmt.Errorf("%s has nothing about the record of %s: the two have not finished a study together", name, home)
		}
		for _, h := range theirs {
			h.Hospital = other
			heads = append(heads, h)
		}
	}
	slices.SortStableFunc(heads, func(a, b Head) int { return cmp.Compare(a.Lines, b.Lines) })
	return heads, nil
}

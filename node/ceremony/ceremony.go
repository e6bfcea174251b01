package ceremony

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/keygen"
	"consilium/protocol/scheme"
)

// Files in a home.
const (
	CheckpointFile = "keygen.checkpoint" // secret, and encrypted
	RecordFile     = "keygen.json"       // of the last successful ceremony
)

const transcriptDomain = "consilium/keygen/1"

// Ceremony is one hospital's part in making the key for the epoch after a roster. The parties are the key's holders, that is, the
// first paillier.MaxHolders members.
type Ceremony struct {
	home     string
	identity *identity.Identity
	roster   *roster.Roster
	bits     int
	insecure bool
	resume   keygen.Checkpoint
}

// Open reads the home's checkpoint, if it belongs to a ceremony for the same roster and length. insecure admits lengths below
// paillier.MinBits, and marks the roster.
func Open(home string, id *identity.Identity, r *roster.Roster, bits int, insecure bool) (*Ceremony, error) {
	c := &Ceremony{
		home:     home,
		identity: id,
		roster:   r,
		bits:     bits,
		insecure: insecure,
	}

	least := paillier.MinBits
	if insecure {
		least = paillier.InsecureTestBits
	}
	if bits < least || bits > paillier.MaxBits || bits%128 != 0 {
		return nil, fmt.Errorf("a key of %d bits is not possible: the length must be a multiple of 128 from %d to %d", bits, least,
			paillier.MaxBits)
	}

	t := r.Thresholds()
	if t.Parties == 2 {
		return nil, errors.New("a federation of two hospitals reveals no sums, so it has no use for a Paillier key")
	}
	if err := scheme.CheckHolders(t, scheme.Holders(t), scheme.HolderThreshold(t)); err != nil {
		return nil, err
	}

	if err := c.Reload(); err != nil {
		return nil, err
	}
	return c, c.checkSuccessor()
}

// checkSuccessor refuses a ceremony if this hospital could not sign its result.
func (c *Ceremony) checkSuccessor() error {
	consented, err := roster.Consented(c.home, c.roster)
	if err != nil || consented == "" {
		return err
	}

	// The consent is no obstacle if it is to the roster with this ceremony's own key: the hospital is then resuming its last step.
	if made := c.resume.Made; made != nil {
		// Any length is decoded: this hospital has helped to make the key, and Open has checked the length for it.
		key, err := paillier.DecodeThresholdKey(made.Key, paillier.InsecureTestBits)
		if err != nil {
			return err
		}
		if next, err := c.roster.Rekeyed(key); err != nil || next.Hash().String() == consented {
			return err
		}
	}
	return fmt.Errorf("this hospital has consented to another successor of epoch %d, %s: name the roster of that epoch", c.roster.Epoch,
		consented)
}

// checkpoint is the content of CheckpointFile. It is useless in another ceremony.
type checkpoint struct {
	Roster string // hash
	Bits   int
	State  keygen.Checkpoint
}

// Reload reads the last checkpoint, so that the ceremony can resume there.
func (c *Ceremony) Reload() error {
	c.resume = keygen.Checkpoint{}
	saved, err := readCheckpoint(c.home, c.identity)
	if err == nil && saved.Roster == c.roster.Hash().String() && saved.Bits == c.bits {
		c.resume = saved.State
	}
	return err
}

// readCheckpoint reads a home's checkpoint. It returns an empty one if there is no file.
func readCheckpoint(home string, id *identity.Identity) (saved checkpoint, err error) {
	file := filepath.Join(home, CheckpointFile)
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return saved, nil
	}
	if err != nil {
		return saved, err
	}
	if data, err = id.Decrypt(CheckpointFile, data); err == nil {
		saved, err = decodeCheckpoint(data)
	}
	if err != nil {
		return checkpoint{}, fmt.Errorf("%s: %w; delete it to start over", file, err)
	}
	return saved, nil
}

// Resumed returns the checkpoint that the ceremony resumes from.
func (c *Ceremony) Resumed() keygen.Checkpoint { return c.resume }

func decodeCheckpoint(data []byte) (saved checkpoint, err error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&saved); err != nil {
		return checkpoint{}, fmt.Errorf("read checkpoint: %w", err)
	}
	return saved, nil
}

func (c *Ceremony) save(state keygen.Checkpoint) error {
	data, err := json.Marshal(checkpoint{c.roster.Hash().String(), c.bits, state})
	if err != nil {
		return err
	}
	sealed, err := c.identity.Encrypt(CheckpointFile, data)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(c.home, CheckpointFile), sealed, 0o600)
}

// Config returns what this hospital contributes to the ceremony.
func (c *Ceremony) Config(report func(keygen.Progress)) keygen.Config {
	hash := c.roster.Hash()
	least := paillier.MinBits
	if c.insecure {
		least = paillier.InsecureTestBits
	}
	return keygen.Config{
		Context:   append([]byte("consilium/roster/"), hash[:]...),
		Bits:      c.bits,
		MinBits:   least,
		Threshold: scheme.HolderThreshold(c.roster.Thresholds()),
		Random:    rand.Reader,
		Resume:    c.resume,
		Save:      c.save,
		Report:    report,
		Endorse:   c.endorse,
		Verify:    c.verify,
	}
}

// endorse returns this hospital's endorsement of the next roster, followed by its signature on that roster's hash and the transcript.
func (c *Ceremony) endorse(key *paillier.ThresholdKey, transcript []byte) ([]byte, error) {
	next, err := c.roster.Rekeyed(key)
	if err != nil {
		return nil, err
	}
	own, err := next.Endorsement(c.home, c.identity)
	if err != nil {
		return nil, err
	}
	return append(own, c.identity.Sign(transcriptDomain, transcriptMessage(next, transcript))...), nil
}

// transcriptMessage returns the bytes that a hospital signs for the transcript: the hash of the next roster, and then the transcript.
func transcriptMessage(next *roster.Roster, transcript []byte) []byte {
	hash := next.Hash()
	return append(hash[:], transcript...)
}

// verify checks another hospital's endorsement.
func (c *Ceremony) verify(party int, key *paillier.ThresholdKey, transcript, endorsement []byte) error {
	next, err := c.roster.Rekeyed(key)
	if err != nil {
		return err
	}
	roster, record, err := splitEndorsement(endorsement)
	if err != nil {
		return err
	}
	if err := next.AddEndorsement(protocol.Party(party), roster); err != nil {
		return err
	}
	if !identity.Verify(next.Members[party-1].PublicKey(), transcriptDomain, transcriptMessage(next, transcript), record) {
		return errors.New("its signature of the transcript does not verify")
	}
	return nil
}

// splitEndorsement splits a hospital's endorsement into that of the roster and the signature of the transcript.
func splitEndorsement(endorsement []byte) (roster, record []byte, err error) {
	at := len(endorsement) - ed25519.SignatureSize
	if at < 0 {
		return nil, nil, fmt.Errorf("an endorsement of %d bytes is malformed", len(endorsement))
	}
	return endorsement[:at], endorsement[at:], nil
}

// Successor returns the next epoch's roster, without signatures, if the home's checkpoint holds a key made under r. It returns nil
// otherwise, also for a damaged checkpoint, which Open reports.
func Successor(home string, id *identity.Identity, r *roster.Roster) *roster.Roster {
	saved, err := readCheckpoint(home, id)
	if err != nil || saved.Roster != r.Hash().String() || saved.State.Made == nil {
		return nil
	}

	// Any length is decoded: Open checked it when the ceremony began, and Rekeyed marks a short key as insecure.
	key, err := paillier.DecodeThresholdKey(saved.State.Made.Key, paillier.InsecureTestBits)
	if err != nil {
		return nil
	}
	next, err := r.Rekeyed(key)
	if err != nil {
		return nil
	}
	return next
}

// Adopt saves this home's share of a roster's key from the checkpoint of a ceremony that did not finish here. That happens when an
// endorsement reached only the others. Adopt reports whether there was such a share.
func Adopt(home string, id *identity.Identity, key *paillier.ThresholdKey) (bool, error) {
	saved, err := readCheckpoint(home, id)
	if err != nil || saved.State.Made == nil || !bytes.Equal(saved.State.Made.Key, key.Encode()) || len(saved.State.Made.Share) == 0 {
		return false, err
	}
	share, err := key.DecodeKeyShare(saved.State.Made.Share)
	if err == nil {
		err = key.CheckShare(share)
	}
	if err != nil {
		return false, err
	}
	return true, identity.KeepShare(home, share)
}

// keepShare saves the share in the home, and then replaces the checkpoint by one without it. A result has no share if it comes from
// such a checkpoint, and then the home must have the share already.
func (c *Ceremony) keepShare(result *keygen.Result) error {
	if result.Share == nil {
		share, err := identity.LoadShare(c.home, result.Key)
		if err == nil && share == nil {
			err = errors.New("the share of the key is missing: restore it with `hospital-node keys restore`")
		}
		return err
	}
	if err := identity.KeepShare(c.home, result.Share); err != nil {
		return err
	}
	made := &keygen.Made{Key: result.Key.Encode(), Transcript: result.Transcript}
	return c.save(keygen.Checkpoint{Products: result.Products, Tested: result.Tested, Made: made})
}

// record is the content of RecordFile, with which anybody can verify a ceremony.
type record struct {
	Epoch      uint64            `json:"epoch"`
	Roster     string            `json:"roster"`     // hash, of the epoch with the key
	Transcript string            `json:"transcript"` // SHA-256 of all broadcast messages, in hexadecimal
	Signatures map[string][]byte `json:"signatures"` // by hospital, over both hashes
}

// Finish saves the share, which replaces that of the epoch before, and returns the next epoch's roster, signed by all holders. The
// checkpoint keeps the key and not the share: hospitals that were killed just before the end may ask for the endorsements again.
func (c *Ceremony) Finish(result *keygen.Result) (*roster.Roster, error) {
	next, err := c.roster.Rekeyed(result.Key)
	if err != nil {
		return nil, err
	}

	r := record{
		Epoch:      next.Epoch,
		Roster:     next.Hash().String(),
		Transcript: fmt.Sprintf("%x", result.Transcript),
		Signatures: map[string][]byte{},
	}
	// Endorsements is indexed by party, so entry 0 is unused.
	for party := 1; party < len(result.Endorsements); party++ {
		roster, signature, err := splitEndorsement(result.Endorsements[party])
		if err != nil {
			return nil, err
		}
		if err := next.AddEndorsement(protocol.Party(party), roster); err != nil {
			return nil, err
		}
		r.Signatures[next.Name(protocol.Party(party))] = signature
	}

	if err := c.keepShare(result); err != nil {
		return nil, err
	}
	// Where only some members hold the key, this is the first moment at which a consent is safe: see roster.Endorsement.
	if err := next.Consent(c.home, c.identity); err != nil {
		return nil, err
	}

	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return nil, err
	}
	return next, durable.WriteFile(filepath.Join(c.home, RecordFile), append(text, '\n'), 0o644)
}

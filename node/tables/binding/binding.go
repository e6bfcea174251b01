package binding

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/policy"
	"consilium/node/streams"
	"consilium/node/study"
	"consilium/protocol"
)

const (
	// Protocol takes the ID of a study and a binding, and replies with the binding that is kept. The zero binding only asks.
	Protocol = "/consilium/binding/1"

	timeout = 5 * time.Second // of one request
)

// ErrOtherTable reports that a hospital has committed to another snapshot.
var ErrOtherTable = errors.New("it began with another table or other test patients than it has now, as after restoring an older backup")

// Binding is a keyed hash of a snapshot, a MAC of that hash, and a [Note]. The key is specific to the study, so other hospitals can
// neither test a guess of the table nor see whether two studies have the same. The MAC keeps them from forging a conflict.
type Binding [noteAt + len(Note{})]byte

// Note is what a hospital leaves with the others for itself, in case it is restored. It binds nothing, and must reveal nothing.
type Note = [16]byte

const noteAt = sha256.Size + 16

func (b Binding) withoutNote() [noteAt]byte { return [noteAt]byte(b[:noteAt]) }

// key is derived from the hospital's identity, which every backup has.
type key []byte

func newKey(id *identity.Identity, study protocol.Hash) key {
	return key(id.Private().Seed()).mac("consilium/snapshot binding/1", study[:])
}

func (k key) mac(label string, message []byte) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(label))
	mac.Write(message)
	return mac.Sum(nil)
}

func (k key) bind(snapshot []byte, note Note) Binding {
	hash := k.mac("hash", snapshot)
	return Binding(slices.Concat(hash, k.authenticate(hash), note[:]))
}

func (k key) authenticate(hash []byte) []byte {
	return k.mac("authenticate", hash)[:noteAt-sha256.Size]
}

func (k key) isAuthentic(b Binding) bool {
	return hmac.Equal(b[sha256.Size:noteAt], k.authenticate(b[:sha256.Size]))
}

// Describe returns what must stay the same throughout a study: the snapshot with that hash and, in a training, the draw of test patients.
func Describe(home string, s *study.Study, snapshot string, patients *table.Table) ([]byte, error) {
	description := []byte(snapshot)
	if !s.HasCurve() {
		return description, nil
	}

	secrets, err := policy.Secrets(home)
	return fmt.Append(description, secrets.Key, patients.Patients), err
}

// Handle serves the bindings of a study that all members start by hand, and whose folder is dir, until remove is called.
func Handle(h *node.Hospital, study protocol.Hash, dir string) (remove func()) {
	var serving node.Tasks // nothing may be written to the folder after remove
	isThis := func(asked protocol.Hash, _ protocol.Party) bool { return asked == study }
	streams.Handle(h.Host, Protocol, streams.ParticipantsOfRequest(h, isThis), func(stream network.Stream, from streams.Caller) {
		_ = stream.SetDeadline(time.Now().Add(timeout))
		serving.Go(func() {
			if err := Serve(stream, dir, from.Party, true); err != nil {
				_ = stream.Reset()
				return
			}
			_ = stream.Close()
		})
	})

	return func() {
		h.Host.RemoveStreamHandler(Protocol)
		serving.Close()
		serving.Wait()
	}
}

// keeping makes sure that of two concurrent offers only one is stored.
var keeping sync.Mutex

// Serve reads a member's binding, stores it in the study's folder if it is the first, and replies with the stored one. A hospital
// that takes no part in the study, or no longer, only says what it has stored.
func Serve(stream io.ReadWriter, dir string, from protocol.Party, takesPart bool) error {
	var offered Binding
	if _, err := io.ReadFull(stream, offered[:]); err != nil {
		return err
	}
	if !takesPart && offered != (Binding{}) {
		return errors.New("this hospital takes no part in that study")
	}

	kept, err := keep(dir, from, offered)
	if err == nil {
		_, err = stream.Write(kept)
	}
	return err
}

func keep(dir string, from protocol.Party, offered Binding) ([]byte, error) {
	keeping.Lock()
	defer keeping.Unlock()

	file := filepath.Join(dir, fmt.Sprintf("binding-%d", from))
	if kept, err := durable.ReadFile(file); kept != nil || err != nil {
		return kept, err
	}
	if offered == (Binding{}) {
		return offered[:], nil
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return offered[:], durable.WriteFile(file, offered[:], 0o600)
}

package store

import (
	"bufio"
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// The log of a round has a header and then records, each after its length and its checksum. Secrets are encrypted under a key in
// a file beside the log. That key is erased when the round ends, and then the secrets cannot be read.
//
// A third file holds the acknowledged length of the log. It is written without waiting for the disk. So it survives the process
// but perhaps not the machine, and can only be too small. A log that is shorter has lost records, and other hospitals may have
// received messages that depend on them.
const (
	logMagic       = "consilium round log 1\n"
	headerSize     = len(logMagic) + 32
	frameSize      = 8         // length and checksum
	maxRecord      = 1 << 30   // an update of 10⁸ values
	flushThreshold = 256 << 10 // bytes
	kindMessage    = 1
	kindOldSecret  = 2 // as releases up to 0.18.0 wrote it, with a checksum of the ciphertext
	kindPart       = 3
	kindSecret     = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// DamagedError says that a log is unreliable. A hospital that has forgotten what it signed must not sign in that round again.
type DamagedError struct {
	File   string
	Offset int64
	Why    string
}

func (e *DamagedError) Error() string {
	text := fmt.Sprintf("%s is damaged at byte %d: %s. Restore the home from a backup", e.File, e.Offset, e.Why)
	if kind := filepath.Ext(e.File); kind == ".log" || kind == ".key" { // skipping a round does not help with a damaged model
		text += ", or add --sit-out to your command to skip this round"
	}
	return text
}

// ErrOtherRound says that a log is intact, but belongs to a round with another description. An earlier version has begun that
// round, and summed other numbers. Its signatures do not count in this round.
var ErrOtherRound = errors.New("the log belongs to a round with different parameters")

// Log is the log of one round. One goroutine uses it.
type Log struct {
	file   *os.File
	head   *os.File
	name   string
	aead   cipher.AEAD
	size   int64
	broken error
}

// Kept holds what a log has of a round.
type Kept struct {
	Records []protocol.Record
	Parts   []protocol.Chunks // fetched small parts
}

// OpenLog opens the log of a round, or begins it, and returns its content. binding is the hash of the round's description. A log
// with another one belongs to another round, and its content is returned with ErrOtherRound.
func OpenLog(dir string, round uint64, binding protocol.Hash) (*Log, Kept, error) {
	l := &Log{name: logName(dir, round)}
	key, fresh, err := roundKey(keyName(dir, round), l.name)
	if err != nil {
		return nil, Kept{}, err
	}

	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, Kept{}, err
	}
	if l.aead, err = cipher.NewGCM(block); err != nil {
		return nil, Kept{}, err
	}

	if l.file, err = os.OpenFile(l.name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return nil, Kept{}, err
	}
	if l.head, err = os.OpenFile(headName(dir, round), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		l.file.Close()
		return nil, Kept{}, err
	}

	kept, err := l.load(binding, fresh)
	if err != nil {
		l.Close()
		if !errors.Is(err, ErrOtherRound) {
			kept = Kept{}
		}
		return nil, kept, err
	}
	return l, kept, nil
}

// load reads the log from its start. It cuts off what a crash left unfinished after the last acknowledged record.
func (l *Log) load(binding protocol.Hash, fresh bool) (kept Kept, err error) {
	var head [8]byte
	n, err := l.head.ReadAt(head[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return kept, err
	}
	acknowledged := int64(0)
	if n == len(head) {
		acknowledged = int64(binary.BigEndian.Uint64(head[:]))
	}

	info, err := l.file.Stat()
	if err != nil {
		return kept, err
	}

	header := append([]byte(logMagic), binding[:]...)
	if acknowledged == 0 && l.hasTornHeader(header) { // the log is new, or its creation was interrupted
		if err := l.file.Truncate(0); err != nil {
			return kept, err
		}
		return kept, l.write(header, false)
	}

	if fresh || info.Size() < acknowledged { // with a fresh key, existing records cannot be decrypted
		return kept, &DamagedError{l.name, info.Size(), fmt.Sprintf("%d bytes were acknowledged", acknowledged)}
	}
	if err := l.read(binding, acknowledged, &kept); err != nil {
		return kept, err
	}

	return kept, l.file.Truncate(l.size)
}

// hasTornHeader reports whether the header ends early, or in zeros. Then the header was never durable, and neither was a record.
func (l *Log) hasTornHeader(header []byte) bool {
	found := make([]byte, len(header))
	n, _ := l.file.ReadAt(found, 0) // a disk that cannot read fails again below
	written := bytes.TrimRight(found[:n], "\x00")
	return n < len(header) || len(written) < len(logMagic) && bytes.HasPrefix(header, written) // a crash can leave a file extended with zeros
}

// read decodes the records into kept, and leaves l.size after the last intact one. Damage is an error only in the acknowledged part.
func (l *Log) read(binding protocol.Hash, acknowledged int64, kept *Kept) error {
	from := bufio.NewReaderSize(l.file, 1<<16)
	header := make([]byte, headerSize)
	if _, err := io.ReadFull(from, header); err != nil {
		return &DamagedError{l.name, 0, "it has no header"}
	}
	of, same := strings.CutPrefix(string(header), logMagic)
	if !same {
		return &DamagedError{l.name, 0, "its header is not that of a round's log"}
	}
	if err := l.readRecords(from, acknowledged, kept); err != nil || of == string(binding[:]) {
		return err
	}

	// The first message distinguishes an intact log of another description from one with a damaged header.
	first := slices.IndexFunc(kept.Records, func(r protocol.Record) bool { return r.Message != nil })
	if first >= 0 && kept.Records[first].Message.Description != protocol.Hash([]byte(of)) {
		return &DamagedError{l.name, 0, "its records are of another round"}
	}
	return ErrOtherRound
}

// readRecords is read for the records after the header.
func (l *Log) readRecords(from io.Reader, acknowledged int64, kept *Kept) error {
	l.size = int64(headerSize)
	for {
		body, err := readRecord(from)
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = l.decode(body, kept)
		}
		if err == nil {
			l.size += frameSize + int64(len(body))
			continue
		}
		if l.size < acknowledged {
			return &DamagedError{l.name, l.size, err.Error()}
		}
		return nil // written when the machine stopped, and never acknowledged
	}
}

var errShort = errors.New("it ends within a record")

// readRecord returns the body of the next record, or io.EOF at the end.
func readRecord(from io.Reader) ([]byte, error) {
	var frame [frameSize]byte
	if n, err := io.ReadFull(from, frame[:]); err != nil {
		if n == 0 && err == io.EOF {
			return nil, io.EOF
		}
		return nil, errShort
	}
	size := binary.BigEndian.Uint32(frame[:])
	if size == 0 || size > maxRecord {
		return nil, fmt.Errorf("a record claims %d bytes, and must have 1 to %d", size, maxRecord)
	}
	body, err := readGrowing(from, int(size))
	if err != nil {
		return nil, err
	}
	if recordChecksum(body) != binary.BigEndian.Uint32(frame[4:]) {
		return nil, errors.New("a checksum does not match")
	}
	return body, nil
}

// recordChecksum returns the checksum of a record's body. That of a secret covers only its kind, since decryption authenticates the rest.
func recordChecksum(body []byte) uint32 {
	if body[0] == kindSecret {
		body = body[:1]
	}
	return crc32.Checksum(body, castagnoli)
}

// readGrowing reads size bytes without trusting the size: memory grows with what is there.
func readGrowing(from io.Reader, size int) ([]byte, error) {
	body := make([]byte, 0, min(size, 1<<20))
	for len(body) < size {
		part := min(size-len(body), 1<<20)
		body = append(body, make([]byte, part)...)
		if _, err := io.ReadFull(from, body[len(body)-part:]); err != nil {
			return nil, errShort
		}
	}
	return body, nil
}

func (l *Log) decode(body []byte, kept *Kept) error {
	data := body[1:]
	switch body[0] {
	case kindMessage:
		m, err := protocol.DecodeMessage(data)
		if err == nil {
			kept.Records = append(kept.Records, protocol.Record{Message: &m})
		}
		return err
	case kindSecret, kindOldSecret:
		// ReadPosts decodes with a Log that has no key.
		if l.aead == nil {
			return errors.New("a record holds a secret, which is not allowed in the file of posts")
		}
		size := l.aead.NonceSize()
		if len(data) < size {
			return errShort
		}
		secret, err := l.aead.Open(nil, data[:size], data[size:], nil)
		if err == nil {
			kept.Records = append(kept.Records, protocol.Record{Secret: secret})
		}
		return err
	case kindPart:
		var chunks protocol.Chunks
		for len(data) > 0 {
			if len(data) < 4 || uint64(binary.BigEndian.Uint32(data)) > uint64(len(data)-4) {
				return errShort
			}
			end := 4 + int(binary.BigEndian.Uint32(data))
			chunks = append(chunks, data[4:end])
			data = data[end:]
		}
		kept.Parts = append(kept.Parts, chunks)
		return nil
	}
	return fmt.Errorf("a record has the unknown kind %d", body[0])
}

// frame appends a record of a kind. fill appends its data.
func (l *Log) frame(dst []byte, kind byte, fill func([]byte) ([]byte, error)) ([]byte, error) {
	at := len(dst)
	dst, err := fill(append(append(dst, make([]byte, frameSize)...), kind))
	if err != nil {
		return nil, err
	}
	body := dst[at+frameSize:]
	if len(body) > maxRecord {
		return nil, fmt.Errorf("the record has %d bytes, and at most %d are allowed", len(body), maxRecord)
	}
	binary.BigEndian.PutUint32(dst[at:], uint32(len(body)))
	binary.BigEndian.PutUint32(dst[at+4:], recordChecksum(body))
	return dst, nil
}

func (l *Log) encode(dst []byte, rec protocol.Record) ([]byte, error) {
	if rec.Message != nil {
		return l.frame(dst, kindMessage, func(b []byte) ([]byte, error) { return rec.Message.Append(b), nil })
	}
	return l.frame(dst, kindSecret, func(b []byte) ([]byte, error) {
		nonce := make([]byte, l.aead.NonceSize())
		if _, err := rand.Read(nonce); err != nil {
			return nil, err
		}
		b = slices.Grow(b, len(nonce)+len(rec.Secret)+l.aead.Overhead()) // Seal would copy all of b for every record
		return l.aead.Seal(append(b, nonce...), nonce, rec.Secret, nil), nil
	})
}

// Keep adds a fetched small part. It becomes durable with the next record that does, and so before any message that depends on
// it.
func (l *Log) Keep(part protocol.Chunks) error {
	if l.broken != nil {
		return l.broken
	}
	for _, piece := range partRecord(part) {
		if err := l.write(piece, false); err != nil {
			return err
		}
	}
	return nil
}

// partRecord returns the record of a small part in pieces, so that its chunks are not copied.
func partRecord(part protocol.Chunks) [][]byte {
	head := append(make([]byte, frameSize, frameSize+1), kindPart)
	pieces := [][]byte{head}
	size := 1
	sum := crc32.Checksum(head[frameSize:], castagnoli)
	for _, chunk := range part {
		length := binary.BigEndian.AppendUint32(nil, uint32(len(chunk)))
		pieces = append(pieces, length, chunk)
		size = size + len(length) + len(chunk)
		sum = crc32.Update(crc32.Update(sum, castagnoli, length), castagnoli, chunk)
	}

	binary.BigEndian.PutUint32(head, uint32(size))
	binary.BigEndian.PutUint32(head[4:], sum)
	return pieces
}

// recordBuffers holds the buffers in which records are encoded, so that the log of each round need not grow its own.
var recordBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Append adds records. With sync they are durable on return. Otherwise they become durable with a later call. After an error the
// log accepts no more records, and the caller must not send anything that depends on these.
func (l *Log) Append(records []protocol.Record, sync bool) error {
	if l.broken != nil {
		return l.broken
	}
	room := recordBuffers.Get().(*[]byte)
	data := (*room)[:0]
	defer func() {
		*room = data
		recordBuffers.Put(room)
	}()

	for _, rec := range records {
		var err error
		if data, err = l.encode(data, rec); err != nil {
			return err
		}
		if len(data) >= flushThreshold { // an update of ten million values is many records
			if err := l.write(data, false); err != nil {
				return err
			}
			data = data[:0]
		}
	}
	return l.write(data, sync)
}

func (l *Log) write(data []byte, sync bool) error {
	if err := durable.Append(l.file, data, flushIf(sync)); err != nil {
		l.broken = fmt.Errorf("append to %s: %w", l.name, err)
		return l.broken
	}
	l.size += int64(len(data))
	if sync {
		var head [8]byte
		binary.BigEndian.PutUint64(head[:], uint64(l.size))
		if _, err := l.head.WriteAt(head[:], 0); err != nil {
			l.broken = fmt.Errorf("write %s: %w", l.head.Name(), err)
			return l.broken
		}
	}
	return nil
}

// Close closes the files and leaves them for the next start.
func (l *Log) Close() error { return errors.Join(l.file.Close(), l.head.Close()) }

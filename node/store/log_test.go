package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"

	"consilium/protocol"
)

var binding = protocol.Hash{1, 2, 3}

func message(payload string) protocol.Record {
	return protocol.Record{
		Message: &protocol.Message{
			Round:     1,
			From:      2,
			Payload:   []byte(payload),
			Signature: make([]byte, protocol.SignatureSize),
		},
	}
}

func secret(text string) protocol.Record { return protocol.Record{Secret: []byte(text)} }

func open(t *testing.T, dir string) (*Log, []protocol.Record) {
	t.Helper()
	l, kept, err := OpenLog(dir, 1, binding)
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l, kept.Records
}

// filled makes a log with a few records, and closes it.
func filled(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	l, _ := open(t, dir)
	for _, batch := range [][]protocol.Record{{secret("the update"), message("one")}, {message("two")}} {
		require.NoError(t, l.Append(batch, true))
	}
	l.Close()
	return dir
}

func TestLogRoundTrip(t *testing.T) {
	dir := filled(t)
	_, records := open(t, dir)
	if len(records) != 3 || string(records[0].Secret) != "the update" || string(records[2].Message.Payload) != "two" {
		t.Fatalf("got %+v", records)
	}
}

// TestSecretsAreEncryptedAndErasedWithTheKey: round secrets are encrypted, and erased at the end.
func TestSecretsAreEncryptedAndErasedWithTheKey(t *testing.T) {
	dir := filled(t)
	data, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)
	if bytes.Contains(data, []byte("the update")) {
		t.Fatal("the log holds a secret in the clear")
	}
	require.NoError(t, EndRounds(dir, 2))
	left, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(left) > 0 {
		t.Fatalf("left behind: %v, %v", left, err)
	}
}

func TestEndRoundsKeepsTheCurrentOne(t *testing.T) {
	dir := filled(t)
	require.NoError(t, EndRounds(dir, 1))
	if _, records := open(t, dir); len(records) != 3 {
		t.Fatalf("the current round lost records: %d left", len(records))
	}
}

// TestLogWithTornHeader: the machine may stop before the first record and the header are durable. Then the file may have its
// length, and zeros. No other hospital has received anything of this round.
func TestLogWithTornHeader(t *testing.T) {
	for _, left := range [][]byte{nil, []byte(logMagic[:5]), make([]byte, 5000), append([]byte(logMagic[:5]), make([]byte, 5000)...)} {
		dir := t.TempDir()
		files, err := RoundFiles(dir, 1)
		require.NoError(t, err)
		require.NoError(t, durable.WriteFiles(0o600, files...))
		require.NoError(t, os.WriteFile(logName(dir, 1), left, 0o600))
		if _, records := open(t, dir); len(records) > 0 {
			t.Errorf("with %d bytes: %d records", len(left), len(records))
		}
	}
	if files, err := RoundFiles(filled(t), 1); err != nil || len(files) > 0 {
		t.Errorf("a round that has begun would begin anew: %v, %v", files, err)
	}
}

// TestTornTailIsCutOff: a record that the machine was writing when it stopped was never acknowledged. It is cut off wherever it
// ends, and the others stay.
func TestTornTailIsCutOff(t *testing.T) {
	dir := filled(t)
	whole, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)
	l, _ := open(t, dir)
	require.NoError(t, l.Append([]protocol.Record{message("three")}, false))
	l.Close()
	torn, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)
	for size := len(whole); size < len(torn); size++ {
		require.NoError(t, os.WriteFile(logName(dir, 1), torn[:size], 0o600))
		l, records := open(t, dir)
		if len(records) != 3 || l.size != int64(len(whole)) {
			t.Fatalf("%d of %d bytes: %d records, %d bytes kept", size, len(torn), len(records), l.size)
		}
		require.NoError(t, l.Append([]protocol.Record{message("four")}, true))
		l.Close()
		if _, records := open(t, dir); len(records) != 4 {
			t.Fatalf("after a cut at %d bytes %d records", size, len(records))
		}
		head := binary.BigEndian.AppendUint64(nil, uint64(len(whole)))
		require.NoError(t, os.WriteFile(headName(dir, 1), head, 0o600))
	}
}

// A secret has no checksum of its content, so decryption has to notice the blocks that never reached the disk.
func TestASecretWithAHoleIsCutOff(t *testing.T) {
	dir := filled(t)
	l, _ := open(t, dir)
	acknowledged := l.size
	require.NoError(t, l.Append([]protocol.Record{secret(strings.Repeat("values ", 10)), message("three")}, false))
	l.Close()
	whole, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)

	for at := acknowledged; at < acknowledged+100; at += 4 {
		torn := bytes.Clone(whole)
		clear(torn[at:][:8])
		require.NoError(t, os.WriteFile(logName(dir, 1), torn, 0o600))
		if l, records := open(t, dir); len(records) != 3 || l.size != acknowledged {
			t.Fatalf("with zeros at byte %d, %d records and %d bytes are kept, want 3 and %d", at, len(records), l.size, acknowledged)
		}
	}
}

func TestASecretOfAnEarlierReleaseIsRead(t *testing.T) {
	dir := t.TempDir()
	l, _ := open(t, dir)
	nonce := make([]byte, l.aead.NonceSize())
	body := l.aead.Seal(append([]byte{2}, nonce...), nonce, []byte("the update"), nil)
	frame := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(body))), crc32.Checksum(body, castagnoli))
	require.NoError(t, l.write(append(frame, body...), true))
	require.NoError(t, l.Append([]protocol.Record{secret("a key")}, true))
	l.Close()

	if _, records := open(t, dir); len(records) != 2 || string(records[0].Secret) != "the update" || string(records[1].Secret) != "a key" {
		t.Fatalf("got %+v", records)
	}
}

// TestTruncatedLogIsRefused: a hospital that has forgotten what it signed must not continue.
func TestTruncatedLogIsRefused(t *testing.T) {
	dir := filled(t)
	whole, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)
	for size := range whole {
		require.NoError(t, os.WriteFile(logName(dir, 1), whole[:size], 0o600))
		_, _, err := OpenLog(dir, 1, binding)
		var damaged *DamagedError
		if !errors.As(err, &damaged) || !strings.Contains(err.Error(), "round-000001.log is damaged at byte") {
			t.Fatalf("%d of %d bytes: %v", size, len(whole), err)
		}
	}
	require.NoError(t, os.Remove(logName(dir, 1)))
	if _, _, err := OpenLog(dir, 1, binding); err == nil || !strings.Contains(err.Error(), "missing") {
		t.Fatalf("without its log: %v", err)
	}
}

func TestDamagedLogIsRefused(t *testing.T) {
	dir := filled(t)
	whole, err := os.ReadFile(logName(dir, 1))
	require.NoError(t, err)
	for i := range whole {
		bad := append([]byte{}, whole...)
		bad[i] ^= 0x40
		require.NoError(t, os.WriteFile(logName(dir, 1), bad, 0o600))
		l, _, err := OpenLog(dir, 1, binding)
		if err == nil {
			l.Close()
			t.Fatalf("byte %d of %d was changed unnoticed", i, len(whole))
		}
	}
}

func TestLogOfAnotherRoundIsRefused(t *testing.T) {
	dir := filled(t)
	_, _, err := OpenLog(dir, 1, protocol.Hash{9})
	if want := "another round"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
	require.NoError(t, os.Remove(keyName(dir, 1)))
	_, _, err = OpenLog(dir, 1, binding)
	if want := "key of the round is missing"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

// TestFailedAppendLeavesTheLogAsItWas: on a full disk the append fails, no part of it stays, and the log accepts no more records.
func TestFailedAppendLeavesTheLogAsItWas(t *testing.T) {
	dir := filled(t)
	l, _ := open(t, dir)
	readOnly, err := os.Open(logName(dir, 1))
	require.NoError(t, err)
	whole := l.file
	l.file = readOnly // writing to it fails, as on a full disk
	if err := l.Append([]protocol.Record{message("three")}, true); err == nil {
		t.Fatal("an append that failed was reported as done")
	}
	l.file = whole
	if err := l.Append([]protocol.Record{message("three")}, true); err == nil {
		t.Fatal("a broken log took another record")
	}
	l.Close()
	if _, records := open(t, dir); len(records) != 3 {
		t.Fatalf("%d records", len(records))
	}
}

func TestStateRoundTripAndDamage(t *testing.T) {
	dir := t.TempDir()
	if _, _, found, err := ReadState(dir); found || err != nil {
		t.Fatalf("an empty folder: %v, %v", found, err)
	}
	require.NoError(t, durable.WriteFiles(0o600, State{Head: []byte("wei"), Body: []byte("ghts")}.File(dir, 7)))
	round, state, found, err := ReadState(dir)
	if err != nil || !found || round != 7 || string(state) != "weights" {
		t.Fatalf("round %d, %q, %v, %v", round, state, found, err)
	}
	whole, err := os.ReadFile(filepath.Join(dir, "state"))
	require.NoError(t, err)
	for size := range whole {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "state"), whole[:size], 0o600))
		if _, _, _, err := ReadState(dir); err == nil {
			t.Fatalf("%d of %d bytes were accepted", size, len(whole))
		}
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "state"), []byte(stateMagicOld), 0o600))
	if _, _, _, err := ReadState(dir); err == nil || !strings.Contains(err.Error(), "earlier version") {
		t.Errorf("a state of an earlier version: %v", err)
	}
}

// TestLogKeepsSmallParts: a fetched small part is in the log together with the next message.
func TestLogKeepsSmallParts(t *testing.T) {
	dir := filled(t)
	l, _ := open(t, dir)
	part := protocol.Chunks{[]byte("key"), {}, []byte("content")}
	require.NoError(t, l.Keep(part))
	require.NoError(t, l.Append([]protocol.Record{message("three")}, true))
	l.Close()
	_, kept, err := OpenLog(dir, 1, binding)
	if err != nil || len(kept.Records) != 4 || len(kept.Parts) != 1 {
		t.Fatalf("%+v, %v", kept, err)
	}
	want, _ := protocol.RefOf(part)
	if got, err := protocol.RefOf(kept.Parts[0]); err != nil || got != want {
		t.Fatalf("another part came back: %v", err)
	}
}

// TestLogTakesManyRecords: many records are as durable as one, and are written as they come.
func TestLogTakesManyRecords(t *testing.T) {
	dir := t.TempDir()
	l, _ := open(t, dir)
	var records []protocol.Record
	for i := range 40 {
		records = append(records, protocol.Record{Secret: bytes.Repeat([]byte{byte(i)}, 64<<10)})
	}
	require.NoError(t, l.Append(records, true))
	l.Close()
	_, kept, err := OpenLog(dir, 1, binding)
	if err != nil || len(kept.Records) != 40 {
		t.Fatalf("%d records, %v", len(kept.Records), err)
	}
	for i, record := range kept.Records {
		if !bytes.Equal(record.Secret, records[i].Secret) {
			t.Errorf("record %d is another", i)
		}
	}
}

func FuzzIndex(f *testing.F) {
	leaf := protocol.Leaf([]byte("x"))
	x := Index{[]uint32{1}, []protocol.Hash{leaf}}
	f.Add(uint32(1), uint64(1), x.Encode())
	f.Fuzz(func(t *testing.T, chunks uint32, size uint64, data []byte) {
		ref := protocol.Ref{Root: protocol.Root([]protocol.Hash{leaf}), Chunks: chunks, Size: size}
		if x, err := DecodeIndex(ref, data); err == nil && !bytes.Equal(x.Encode(), data) {
			t.Fatalf("%x decodes and encodes to %x", data, x.Encode())
		}
	})
}

// FuzzLog: opening any file neither panics nor runs out of memory.
func FuzzLog(f *testing.F) {
	f.Add([]byte{0, 0, 0, 1, 0, 0, 0, 0, 1})
	f.Add(append([]byte(logMagic), binding[:]...))
	f.Fuzz(func(t *testing.T, data []byte) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(keyName(dir, 1), make([]byte, 32), 0o600))
		require.NoError(t, os.WriteFile(logName(dir, 1), append(append([]byte(logMagic), binding[:]...), data...), 0o600))
		if l, _, err := OpenLog(dir, 1, binding); err == nil {
			l.Close()
		}
	})
}

func writePosts(t *testing.T, dir string, p Posts) {
	t.Helper()
	file, err := p.File(dir, 3)
	require.NoError(t, err)
	require.NoError(t, durable.WriteFiles(0o600, file))
}

func TestPostsOutliveTheirRoundByOne(t *testing.T) {
	dir := t.TempDir()
	want := Posts{
		Messages: []protocol.Message{{Round: 3, From: 1, Payload: []byte("a"), Signature: make([]byte, protocol.SignatureSize)},
			{Round: 3, From: 2, Payload: []byte("b"), Signature: make([]byte, protocol.SignatureSize)}},
		Parts: []protocol.Chunks{{[]byte("one"), []byte("two")}},
	}
	writePosts(t, dir, want)
	for _, before := range []uint64{3, 4, 5} {
		require.NoError(t, EndRounds(dir, before))
		got, err := ReadPosts(dir, 3)
		require.NoError(t, err)
		if gone := before == 5; gone && len(got.Messages) > 0 || !gone && !reflect.DeepEqual(got, want) {
			t.Errorf("when round %d begins: %+v", before, got)
		}
	}
	writePosts(t, dir, want)
	data, err := os.ReadFile(postsName(dir, 3))
	require.NoError(t, err)
	for at := range data {
		broken := bytes.Clone(data)
		broken[at] ^= 1
		require.NoError(t, os.WriteFile(postsName(dir, 3), broken, 0o600))
		if _, err := ReadPosts(dir, 3); !errors.As(err, new(*DamagedError)) {
			t.Fatalf("byte %d of %d changed: %v", at, len(data), err)
		}
	}
}

// FuzzPosts: reading any file neither panics nor runs out of memory.
func FuzzPosts(f *testing.F) {
	f.Add([]byte{0, 0, 0, 1, 0, 0, 0, 0, 1})
	f.Add([]byte{0, 0, 0, 1, 0x8d, 0xc5, 0x67, 0x1e, kindSecret})
	f.Fuzz(func(t *testing.T, data []byte) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(postsName(dir, 1), append([]byte(postsMagic), data...), 0o600))
		if _, err := ReadPosts(dir, 1); err != nil && !errors.As(err, new(*DamagedError)) {
			t.Fatal(err)
		}
	})
}

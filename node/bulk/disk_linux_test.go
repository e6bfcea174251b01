package bulk

import (
	"strings"
	"syscall"
	"testing"

	"consilium/internal/test/require"

	"consilium/protocol"
)

// TestFullDiskInABody: a disk that fills up during a download is this hospital's own error, which names the file. When there is
// room again, only missing chunks are requested.
func TestFullDiskInABody(t *testing.T) {
	ctx, all := listening(t, 2)
	_, ref := has(t, 100, all[0])
	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	full := limit
	full.Cur = 90 * protocol.ChunkSize
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &full))
	_, err := all[1].Fetch(ctx, 1, ref)
	if restored := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); restored != nil {
		t.Fatal(restored)
	}
	if err == nil || !strings.Contains(err.Error(), "store a part: ") || !strings.Contains(err.Error(), ref.Root.String()) {
		t.Fatalf("a full disk: %v", err)
	}
	all[1].mustFetch(ctx, t, 1, ref)
	inFlight := int64((spansAtOnce*spanLength + 3) * protocol.ChunkSize)
	sent := all[0].sent()
	useful := int64(ref.Size)
	if sent > useful+useful/20+inFlight {
		t.Errorf("%d bytes were sent for a part of %d: more was lost than what was in flight", sent, useful)
	}
}

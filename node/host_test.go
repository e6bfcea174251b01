package node

import (
	"errors"
	"strings"
	"syscall"
	"testing"
)

// TestAPortInUseIsNamed: libp2p tries several addresses, and keeps only the texts of their errors.
func TestAPortInUseIsNamed(t *testing.T) {
	for cause, want := range map[error]string{
		syscall.EADDRINUSE: "the port is in use",
		errors.New("failed to listen on any addresses: [tcp4 127.0.0.1:9: bind: address already in use]"): "the port is in use",
		errors.New("tcp4 192.0.2.1:9: bind: cannot assign requested address"):                             "does not have that address",
		errors.New("tcp4 127.0.0.1:443: bind: permission denied"):                                         "ports below 1024",
		errors.New("no transport"): "no transport",
	} {
		if got := (&ListenError{"/ip4/127.0.0.1/tcp/9", cause}).Error(); !strings.Contains(got, want) {
			t.Errorf("%v: %s, want %q", cause, got, want)
		}
	}
}

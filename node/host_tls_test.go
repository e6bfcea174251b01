package node

import (
	"crypto/rand"
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/multiformats/go-multiaddr"
)

// TestClocksDoNotMatterForAHandshake: two hospitals whose clocks are decades apart can connect. The clock of a synctest bubble
// shows the year 2000, when a certificate made now is not valid yet.
func TestClocksDoNotMatterForAHandshake(t *testing.T) {
	var ends []*tlsTransport
	for range 2 {
		key, _, err := crypto.GenerateEd25519Key(rand.Reader)
		require.NoError(t, err)
		end, err := newTLSTransport(key, nil)
		require.NoError(t, err)
		ends = append(ends, end)
	}
	synctest.Test(t, func(t *testing.T) {
		if time.Now().Year() != 2000 {
			t.Fatal("the test shows nothing")
		}
		a, b := net.Pipe()
		done := make(chan error, 1)
		go func() {
			c, err := ends[1].SecureInbound(t.Context(), b, "")
			if err == nil && c.RemotePeer() != ends[0].self {
				err = errors.New("it is somebody else")
			}
			if err == nil {
				_, err = c.Read(make([]byte, 1))
			}
			done <- errors.Join(err, b.Close())
		}()
		c, err := ends[0].SecureOutbound(t.Context(), a, ends[1].self)
		if err == nil {
			_, err = c.Write([]byte{1})
		}
		if err = errors.Join(err, <-done, a.Close()); err != nil {
			t.Fatal(err)
		}
	})
}

// TestExplainAddress covers failures that a test cannot cause on one machine.
func TestExplainAddress(t *testing.T) {
	a := multiaddr.StringCast("/ip4/10.0.0.4/tcp/4001")
	handshake := errors.New("failed to negotiate security protocol: EOF")
	for want, err := range map[string]error{
		"no answer at 10.0.0.4:4001; a firewall blocks it, or the machine is off": &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded},
		"no route to 10.0.0.4:4001": &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH},
		"a connection to 10.0.0.4:4001, and then no answer; its node hangs,": errors.Join(handshake, os.ErrDeadlineExceeded),
		"no hospital's node answers at 10.0.0.4:4001; another program,":      handshake,
		"the clock there and this one differ by more than an " +
			"hour": errors.New("x509: certificate has expired or is not yet valid"),
		"cannot be dialled at 10.0.0.4:4001: something else": errors.New("something else"),
	} {
		if _, why := explainAddress(a, err, nil); !strings.HasPrefix(why, want) {
			t.Errorf("%v: %q, want %q", err, why, want)
		}
	}
}

func TestClockAhead(t *testing.T) {
	for _, c := range []struct {
		clocks map[string]float64
		want   float64
	}{
		{nil, 0},
		{map[string]float64{"a": -7200, "b": -7201, "c": -7199}, 7200},
		{map[string]float64{"a": 7200, "b": 0.1, "c": -0.1}, 0.1 * -1},
		{map[string]float64{"a": -7200, "b": 7200}, 0},
		{map[string]float64{"a": 3600, "b": 0}, 0},
		{map[string]float64{"a": 3600}, -3600},
	} {
		if got := ClockAhead(c.clocks); got != c.want {
			t.Errorf("%v: %v, want %v", c.clocks, got, c.want)
		}
	}
}

package driver

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"consilium/node/nodetest"
)

// besiege holds so many connections to a TCP address and says the same on each,
// until the test ends. One that the other side closes is opened again.
func besiege(t *testing.T, address string, connections int, say string) {
	t.Helper()
	_, target, err := manet.DialArgs(multiaddr.StringCast(address))
	require.NoError(t, err)
	ctx, leave := context.WithCancel(context.Background())
	var all sync.WaitGroup
	t.Cleanup(func() { leave(); all.Wait() })
	for range connections {
		c, err := net.Dial("tcp", target)
		if err != nil {
			t.Fatalf("%v; the test needs %d file descriptors", err, 7*connections)
		}
		all.Go(func() {
			for again := time.NewTicker(time.Second); ctx.Err() == nil; {
				if err == nil {
					hold(ctx, c, say)
				}
				select {
				case <-ctx.Done():
				case <-again.C:
					c, err = (&net.Dialer{}).DialContext(ctx, "tcp", target)
				}
			}
		})
	}
}

func hold(ctx context.Context, c net.Conn, say string) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	_, _ = io.WriteString(c, say)
	_, _ = io.Copy(io.Discard, c)
}

// Strangers without a key hold 1,000 connections to each hospital, from the address
// that the hospitals have themselves.
func TestStrangersDoNotStopAStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const unfinished = "\x13/multistream/1.0.0\n\x0b/tls/1.0.0\n\x16\x03\x01"
	for _, say := range nodetest.Sample(t, "", unfinished) {
		t.Run(fmt.Sprintf("%q", say), func(t *testing.T) {
			f := newFederation(t, 3, plan{Rounds: 2})
			nodes := make([]*Node, len(f.Homes))
			for i := range nodes {
				var err error
				nodes[i], err = f.start(f.config(i), i)
				require.NoError(t, err)
				defer nodes[i].hospital.Close()
			}
			for i := range nodes {
				for _, a := range f.Hospital(i).Addresses() {
					if strings.Contains(a, "/tcp/") {
						besiege(t, a, 1000, say)
					}
				}
			}
			f.runAll(func(ctx context.Context, i int) ([]byte, error) { return nodes[i].Run(ctx) })
		})
	}
}

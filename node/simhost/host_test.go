package simhost

import (
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/marcopolo/simnet"
)

// The race detector judges this test, too.
func TestHostsListenAtTheSameTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := NewNetwork(func(_, _ int) time.Duration { return time.Millisecond })
		network.Start()
		defer network.Close()

		var hosts sync.WaitGroup
		for i := range byte(8) {
			hosts.Go(func() {
				e := &endpoint{on: network, line: simnet.LinkSettings{BitsPerSecond: 1e6}}
				want := &net.UDPAddr{IP: net.IPv4(1, 0, 0, 1+i), Port: 8000}
				if socket, err := e.listen("udp", want); err != nil || socket.LocalAddr().String() != want.String() {
					t.Errorf("the host does not listen on %v: %v", want, err)
				}
			})
		}
		hosts.Wait()
	})
}

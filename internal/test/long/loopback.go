package long

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
)

// localhost is held by the test that uses fixed ports of 127.0.0.1.
var localhost sync.Mutex

// Loopback returns an address of this machine whose ports are the test's own until it ends. A test calls it once, after t.Parallel.
//
// Linux answers on all of 127.0.0.0/8, so each test draws an address, which also keeps it apart from the tests of another checkout.
// macOS has only 127.0.0.1, at which the tests of a package take turns. CONSILIUM_LOOPBACK=single does the same on Linux.
func Loopback(t testing.TB) string {
	if os.Getenv("CONSILIUM_LOOPBACK") != "single" {
		host := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), 1+rand.IntN(254), 1+rand.IntN(254))
		if probe, err := net.Listen("tcp", host+":0"); err == nil {
			_ = probe.Close()
			return host
		}
	}

	localhost.Lock()
	t.Cleanup(localhost.Unlock)
	return "127.0.0.1"
}

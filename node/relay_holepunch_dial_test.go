package node

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/multiformats/go-multiaddr"
)

// The tests of this file only parse addresses, and dial none.

func TestOnlyPublicUnicastQUICIsPunched(t *testing.T) {
	policy := newPunchPolicy(2)
	for _, host := range []string{"ip4/11.0.0.1", "ip6/2a00::1"} {
		if a := multiaddr.StringCast("/" + host + "/udp/4001/quic-v1"); !policy.allows(a) {
			t.Errorf("%s is refused", a)
		}
	}

	refused := []string{"/ip4/11.0.0.1/tcp/4001", "/ip4/11.0.0.1/udp/0/quic-v1", "/ip4/11.0.0.1/udp/4001", "/ip4/11.0.0.1",
		"/ip4/11.0.0.1/udp/4001/quic-v1/p2p-circuit", "/ip4/11.0.0.1/udp/4001/quic-v1/webtransport"}
	for _, host := range []string{"ip4/127.0.0.1", "ip4/10.0.0.1", "ip4/172.16.0.1", "ip4/192.168.0.1", "ip4/100.64.0.1", "ip4/169.254.0.1",
		"ip4/0.0.0.0", "ip4/224.0.0.1", "ip4/255.255.255.255", "ip4/192.0.2.1", "ip6/::1", "ip6/fe80::1", "ip6/fd00::1", "ip6/ff02::1",
		"ip6/::ffff:10.0.0.1", "ip6/64:ff9b::a00:1", "ip6/64:ff9b:1::a00:1", "dns4/node.example.org", "dns4/abcd"} {
		refused = append(refused, "/"+host+"/udp/4001/quic-v1")
	}
	for _, text := range refused {
		if policy.allows(multiaddr.StringCast(text)) {
			t.Errorf("%s is allowed", text)
		}
	}
	if policy.allows(nil) {
		t.Error("no address is allowed")
	}
}

func TestPunchingIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		policy := newPunchPolicy(3)
		var many []multiaddr.Multiaddr
		for port := range 100 {
			many = append(many, multiaddr.StringCast(fmt.Sprintf("/ip4/11.0.0.1/udp/%d/quic-v1", 4000+port)))
		}

		dials := 0
		for range 601 { // ten minutes
			dials += len(policy.admit(2, many))
			time.Sleep(time.Second)
		}
		if dials < 3*(3+29) || dials > 3*(3+30) {
			t.Errorf("a member that asks every second causes %d dials in ten minutes", dials)
		}
		if len(policy.admit(3, many)) != 3 || len(policy.admit(0, many)) != 0 {
			t.Error("the limit is not one for each member, and none for strangers")
		}
	})
}

package node

import (
	"slices"
	"testing"

	libp2p "github.com/libp2p/go-libp2p/core/protocol"
)

// TestVersionConflictDiffersFromStudyConflict: another number of one of our protocols means another version of the program. A
// missing protocol may belong to another kind of study, or to none.
func TestVersionConflictDiffersFromStudyConflict(t *testing.T) {
	ours := []libp2p.ID{"/consilium/exchange/1", "/consilium/part/2", "/ipfs/id/1.0.0"}
	for _, c := range []struct {
		theirs  []libp2p.ID
		differs bool
	}{
		{ours, false}, {nil, false}, {[]libp2p.ID{"/consilium/part/2", "/ipfs/id/2.0.0", "x", ""}, false},
		{[]libp2p.ID{"/consilium/exchange/2", "/consilium/part/2"}, true},
		{[]libp2p.ID{"/consilium/exchange/2", "/consilium/exchange/1", "/consilium/part/2"}, false},
	} {
		if got := protocolsConflict(ours, c.theirs); got != c.differs {
			t.Errorf("%v: %v, want %v", c.theirs, got, c.differs)
		}
	}
}

func TestOtherVersions(t *testing.T) {
	s := Status{Version: "0.2.0", Versions: map[string]string{"uni-bern": "0.1.0", "chur": "0.2.0", "aachen": "0.1.0"}}
	want := "Aachen and Uni-Bern run version 0.1.0, this hospital 0.2.0. Install the newest version at all hospitals. " +
		"Until then, a training that the versions compute differently goes on among those of one version if they are enough, " +
		"and other such studies wait"
	if got := s.OtherVersions(); got != want {
		t.Errorf("got %s, want %v", got, want)
	}
	if got := (Status{Version: "1", Versions: map[string]string{"chur": "1"}}).OtherVersions(); got != "" {
		t.Errorf("%s", got)
	}
	for said, want := range map[string]string{
		"0.2.0": "0.2.0", "0.3.0-rc.1+a": "0.3.0-rc.1+a",
		"": "unknown", "1\x1b[2J": "unknown", "a b": "unknown",
	} {
		if got := ReadableVersion(said); got != want {
			t.Errorf("%q: %q, want %v", said, got, want)
		}
	}
}

func TestVersionsAreOrderedByTheirNumbers(t *testing.T) {
	got := slices.SortedFunc(slices.Values([]string{"0.10.0", "1.0.0", "0.9.0", "unknown"}), CompareVersions)
	if want := []string{"unknown", "0.9.0", "0.10.0", "1.0.0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

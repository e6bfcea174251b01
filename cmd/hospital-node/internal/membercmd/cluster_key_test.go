package membercmd

import (
	"fmt"
	"strings"
	"testing"

	"consilium/node/roster"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// The flags that found and keys make advise give thresholds that the holders of a key can serve.
func TestHolderLimitNamesThresholdsThatWork(t *testing.T) {
	for thresholds, want := range map[protocol.Thresholds]string{
		{Parties: 16, Dropouts: 7}:           "",
		{Parties: 20, Dropouts: 7}:           "",
		{Parties: 20, Dropouts: 9}:           "--tolerate-dropouts 7",
		{Parties: 30, Liars: 2, Dropouts: 9}: "--tolerate-liars 2 --tolerate-dropouts 4",
		{Parties: 40, Liars: 9}:              "--tolerate-liars 5 --tolerate-dropouts 0",
	} {
		why, flags := describeHolderLimit(thresholds)
		if flags != want || want != "" && !strings.Contains(why, "only 16 hold its key") {
			t.Errorf("%+v: %q, %q", thresholds, why, flags)
		}
	}

	advised := protocol.Thresholds{Parties: 30, Liars: 2, Dropouts: 4}
	if err := scheme.CheckHolders(advised, 16, scheme.HolderThreshold(advised)); err != nil {
		t.Error(err)
	}
}

func TestMembersReadWhoHoldsTheKey(t *testing.T) {
	r := &roster.Roster{}
	for i := range 17 {
		if text := describeHolders(r); text != "" {
			t.Fatalf("%d members read: %s", i, text)
		}
		r.Members = append(r.Members, roster.Member{Name: fmt.Sprintf("h%02d", i+1)})
	}

	if text := describeHolders(r); !strings.Contains(text, "h15 and h16. Any eight of them together can factor it") {
		t.Errorf("17 members read: %s", text)
	}
}

package words

import (
	"strings"
	"testing"
)

func TestListed(t *testing.T) {
	all := strings.Fields("a b c d e f g h i j k l m n o p")
	for want, hospitals := range map[string][]string{
		"a, b, c":                          all[:3],
		"a, b, c, d, e, f, g, h, i, j, k":  all[:11],
		"16 hospitals":                     all,
		"14 hospitals, without a and b":    all[2:],
		"13 hospitals, without a, b and c": all[3:],
	} {
		if got := Listed(hospitals, all); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if got, want := Listed(all[2:], nil), "14 hospitals"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

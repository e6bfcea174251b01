package sharing

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

const savedShare = `{"Party":1,"Threshold":2,"Values":[1000000000000000043],"Checksum":"3a1ea38f"}`

func TestAShareLoadsWithAndWithoutItsChecksum(t *testing.T) {
	share := Share{1, 2, []Element{1000000000000000043}}
	if text, err := json.Marshal(share); err != nil || string(text) != savedShare {
		t.Errorf("got %s (%v), want %s", text, err, savedShare)
	}

	for _, text := range []string{savedShare, `{"Party":1,"Threshold":2,"Values":[1000000000000000043]}`} {
		earlier := Share{2, 2, []Element{7}}
		loaded := earlier
		require.NoError(t, json.Unmarshal([]byte(text), &loaded))
		if !reflect.DeepEqual(loaded, share) || earlier.Values[0] != 7 {
			t.Errorf("%s loads as %v and leaves %v, want %v and the value 7", text, loaded, earlier, share)
		}
	}
}

func TestAnAlteredShareIsRefusedWithoutBeingQuoted(t *testing.T) {
	for from, to := range map[string]string{"043": "000", "1000000000000000043": "1.000e+18", `"Party":1`: `"Party":3`} {
		err := json.Unmarshal([]byte(strings.Replace(savedShare, from, to, 1)), new(Share))
		if err == nil || strings.Contains(err.Error(), "000") {
			t.Errorf("with %s for %s: got %v, want an error without the value", to, from, err)
		}
	}
}

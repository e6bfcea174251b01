package result

import (
	"slices"
	"testing"
)

func TestEventsByGroupGiveNoSmallCountAway(t *testing.T) {
	groups := []GroupSize{{"a", 100, 40, false}, {"b", 100, 30, false}}
	if shown := protectedGroups(groups, map[string]float64{"a": 40, "b": 24}); !slices.Equal(shown, groups) {
		t.Errorf("nothing is small: %v", shown)
	}
	want := []GroupSize{{"a", 100, 34, true}, {"b", 100, 28, true}}
	if shown := protectedGroups(groups, map[string]float64{"a": 34, "b": 28}); !slices.Equal(shown, want) {
		t.Errorf("two events follow the end of the curve: %v", shown)
	}
}

package curve

import (
	"strings"
	"testing"
)

func TestNamesStayText(t *testing.T) {
	names := []string{"=1+1", "dice\x1b[8m", "a\u202eb"}
	r := Report{Metrics: names, Points: []Point{{Metrics: map[string]float64{names[0]: 1, names[1]: 2, names[2]: 3}}}}

	text := r.Text()
	table := string(r.csv([]Own{{Points: r.Points}}))
	if strings.ContainsAny(text+table, "\x1b\u202e") || !strings.Contains(text, "dice") || !strings.HasPrefix(table, "round,'=1+1,dice") {
		t.Errorf("%+q\n%+q", text, table)
	}
}

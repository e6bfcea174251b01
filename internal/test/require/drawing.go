package require

import (
	"math"
	"regexp"
	"testing"
)

// HardToDraw has the kinds of values on which the axis of a figure tends to fail.
var HardToDraw = map[string][3]float64{
	"equal":                  {0.7, 0.7, 0.7},
	"zero":                   {0, 0, 0},
	"nearly equal":           {0.7, math.Nextafter(0.7, 1), math.Nextafter(0.7, 0)},
	"nearly equal, negative": {-3, -3 - 1e-12, -3},
	"huge and equal":         {1e40, 1e40, 1e40},
	"far apart":              {1e-30, 1, 1e30},
	"largest":                {-math.MaxFloat64, 1, math.MaxFloat64},
	"smallest":               {0, math.SmallestNonzeroFloat64, 1e-320},
	"infinite":               {math.Inf(-1), 1, math.Inf(1)},
	"partly missing":         {1, math.NaN(), 2},
	"missing":                {math.NaN(), math.NaN(), math.NaN()},
}

var notANumber = regexp.MustCompile(`(NaN|Inf|#-).{0,40}`)

// SoundDrawing fails if a drawing is very large, or has a coordinate or a colour that is not a number.
func SoundDrawing(t testing.TB, name, drawing string) {
	t.Helper()
	if len(drawing) > 1<<20 {
		t.Fatalf("%s: the drawing has %d bytes", name, len(drawing))
	}
	if found := notANumber.FindString(drawing); found != "" {
		t.Fatalf("%s: the drawing has %s", name, found)
	}
}

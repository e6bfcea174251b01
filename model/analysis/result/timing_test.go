package result

import (
	"testing"
)

// twoVisits returns a curve that falls to 0.497 at its first visit, where the exact one may have stayed at ½.
func twoVisits(reach Reach) []Point {
	return Curves("", nil, []Period{
		{Time: 182, AtRisk: 900, Exposed: 895, Ended: []float64{10, 450}, Timing: Timing{Step: 182, Early: 10, Reach: reach}},
		{Time: 364, AtRisk: 440, Exposed: 440, Ended: []float64{0, 200}, Timing: Timing{Step: 182, From: 182, Reach: reach}},
	}, "")
}

func TestAStoredStudyKeepsItsMedianWithoutBounds(t *testing.T) {
	if m := MedianOf("", twoVisits(Followed), true); m.Bounds != (Bounds{182, 364}) {
		t.Errorf("a new study has the median %+v", m)
	}
	if m := MedianOf("", twoVisits(0), true); m.Bounds != (Bounds{}) || m.Estimate != 182 {
		t.Errorf("a study of release 0.4.0 has the median %+v", m)
	}
}

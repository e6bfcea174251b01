package table

import (
	"testing"
)

// cellKinds has a letter for each value: v for a value, g for a gap, o for out of range, and i for otherwise invalid.
func cellKinds(values []float64) (letters string) {
	for _, x := range values {
		switch {
		case IsGap(x):
			letters += "g"
		case IsOutOfRange(x):
			letters += "o"
		case IsInvalid(x):
			letters += "i"
		default:
			letters += "v"
		}
	}
	return letters
}

func TestGapsDifferFromInvalidValues(t *testing.T) {
	d, err := ParseDictionary([]byte(`[variable]
lactate = { range = [0, 10], missing = [999] }
pain = { levels = ["mild", "severe"] }
inverse = { range = [0, 1], value = "1 / lactate" }
`))
	if err != nil {
		t.Fatal(err)
	}

	const file = "id,lactate,pain\n1,2,mild\n2,,\n3,NA,n/a\n4,999,?\n5,11,none\n6,>10,awful\n6,NA,NA\n7,0,mild\n8,0.5,mild\n"
	for row, want := range map[string]map[string]string{
		rowAll:   {"lactate": "vgggoigvv", "pain": "vgggiigvv", "inverse": "vgggiigio"},
		rowMerge: {"lactate": "vgggoivv", "pain": "vgggiivv", "inverse": "vgggiiio"},
	} {
		read, _, err := Read([]byte(file), &Mapping{Lenient: true, Patient: "id", Row: row}, d)
		if err != nil {
			t.Fatal(err)
		}

		copied := read.Select(func(int) bool { return true })
		for name, letters := range want {
			if got := cellKinds(copied.Columns[name]); got != letters {
				t.Errorf("row = %s: %s is read as %s, expected %s", row, name, got, letters)
			}
		}
	}
}

package table

import (
	"math"
	"testing"

	"consilium/internal/test/require"
)

func TestExtendByALevelAndANumber(t *testing.T) {
	d, err := ParseDictionary([]byte("[variable]\nage = { range = [0, 120] }\n"))
	require.NoError(t, err)
	_, _, layout, err := ReadWithLayout([]byte("age;p\n40;a\n70;b\n"), &Mapping{File: "new.csv"}, d)
	require.NoError(t, err)

	class := NewColumn{"class", []float64{1, math.NaN()}, []string{"well", "ill"}}
	text, err := layout.Extend(class, NewColumn{"p", []float64{0.5, 1}, nil})
	if want := "age;p;class;p_2\n40;a;ill;0,5\n70;b;;1\n"; err != nil || string(text) != want {
		t.Errorf("%q, %v", text, err)
	}
}

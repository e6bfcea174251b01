package result

import (
	"encoding/json"
	"flag"
	"math"
	"os"
	"reflect"
	"testing"

	"consilium/internal/test/require"
)

var update = flag.Bool("update", false, "rewrite testdata/stored.json")

// fill gives every field below v a value, and fails for one that the stored form would lose.
func fill(t *testing.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int:
		v.SetInt(3)
	case reflect.Float64:
		v.SetFloat(0.1)
	case reflect.String:
		v.SetString("a")
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i))
		}
	case reflect.Map:
		value := reflect.New(v.Type().Elem()).Elem()
		fill(t, value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("a"), value)
	case reflect.Struct:
		for field, value := range v.Fields() {
			switch {
			case v.Type() == entryType, field.Name == "Model", field.Name == "forReaders", field.Name == "isForReaders":
			case field.IsExported():
				fill(t, value)
			default:
				t.Errorf("%s.%s is not exported, and so not stored", v.Type(), field.Name)
			}
		}
	default:
		t.Errorf("the stored form has no %s", v.Type())
	}
}

// After adding a field, run this test with -update. It must only add lines to the file, since homes have the others.
func TestEveryFieldIsStoredUnderItsName(t *testing.T) {
	var want, got Answer
	fill(t, reflect.ValueOf(&want).Elem())
	if *update {
		text, err := json.MarshalIndent(encode(reflect.ValueOf(want)), "", " ")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("testdata/stored.json", append(text, '\n'), 0o644))
	}

	text, err := os.ReadFile("testdata/stored.json")
	require.NoError(t, err)
	if !decode(text, reflect.ValueOf(&got).Elem()) || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestStoringKeepsZerosAndNumbersThatAreNotFinite(t *testing.T) {
	text, err := Store(Answer{
		Terms:   []Term{{Estimate: undefined, ConfLow: Number(math.Inf(-1)), ConfHigh: Number(math.Inf(1))}},
		Tests:   []Comparison{{ChiSq: new(Number(0))}},
		Network: &Network{Hidden: []int{}},
	})
	require.NoError(t, err)
	a, err := Load(text)
	require.NoError(t, err)

	if term := a.Terms[0]; !math.IsNaN(float64(term.Estimate)) || term.ConfLow >= -math.MaxFloat64 || term.ConfHigh <= math.MaxFloat64 {
		t.Errorf("the term is %+v, want NaN between infinite limits", term)
	}
	if a.Tests[0].ChiSq == nil || a.Tests[0].ANOVA != nil || a.Network.Hidden == nil {
		t.Errorf("got %+v and %+v, want a p value of 0 and an empty list of layers", a.Tests, a.Network)
	}
}

func TestReadersGetTheViewThatWasStored(t *testing.T) {
	text, err := Store(Answer{Counts: [][]Count{{3, 20}, {30, 40}}})
	require.NoError(t, err)
	a, err := Load(text)
	require.NoError(t, err)
	if a.Counts[0][0] != 3 {
		t.Errorf("the exact counts are %v", a.Counts)
	}

	a.Counts[0][0] = 10 // as if today's rules saw nothing to hide
	want := [][]Count{{Small, Withheld}, {Withheld, Withheld}}
	for _, got := range []Answer{a.Protected(), a.Protected().Protected()} {
		if !reflect.DeepEqual(got.Counts, want) {
			t.Errorf("readers get %v, want %v", got.Counts, want)
		}
	}
}

func TestADamagedAnswerIsRefused(t *testing.T) {
	for _, text := range []string{
		`{"exact": {}}`, `{"exact": {}, "readers": null}`, `{"exact": {"Later": 1}, "readers": {}}`,
		`{"exact": {"isForReaders": true}, "readers": {}}`,
		`{"exact": {"Median": [{"Bounds": [1, 2, 3]}]}, "readers": {}}`, `{"exact": {"Step": "x"}, "readers": {}}`, `[`,
	} {
		if _, err := Load(json.RawMessage(text)); err == nil {
			t.Errorf("%s is loaded", text)
		}
	}
}

package table

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"consilium/internal/test/require"
)

func TestExtendByALevelAndANumber(t *testing.T) {
	d, err := ParseDictionary([]byte("[variable]\nage = { range = [0, 120] }\n"))
	require.NoError(t, err)
	_, _, layout, err := ReadWithLayout([]byte("age;p\n40;a\n70;b\n"), &Mapping{File: "new.csv"}, d)
	require.NoError(t, err)

	class := NewColumn{Name: "class", Values: []float64{1, math.NaN()}, Levels: []string{"well", "ill"}}
	text, err := layout.Extend(class, NewColumn{Name: "p", Values: []float64{0.5, 1}})
	if want := "age;p;class;p_2\n40;a;ill;0,5\n70;b;;1\n"; err != nil || string(text) != want {
		t.Errorf("%q, %v", text, err)
	}
}

func writeForSpreadsheet(t *testing.T, file []byte, columns ...NewColumn) (text string) {
	d, m := parse(t, crpOnly, "")
	_, _, layout, err := ReadNew(t.Context(), file, m, d)
	require.NoError(t, err)
	pieces, err := layout.ExtendForSpreadsheet(columns...)
	require.NoError(t, err)
	for piece := range pieces {
		text += string(piece)
	}
	return text
}

// A level that the file does not have may be another hospital's formula.
func TestAClassIsSpeltAsInTheFile(t *testing.T) {
	class := NewColumn{Name: "class", Values: []float64{0, 1, 2}, Levels: []string{"-ve", "+ve", "=1+1"}}
	got := writeForSpreadsheet(t, []byte("crp,result\n1,+ve\n2,-ve\n3,\n"), class)
	if want := "crp,result,class\n1,+ve,-ve\n2,-ve,+ve\n3,,'=1+1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTextOfAWorkbookStaysText(t *testing.T) {
	book := excelize.NewFile()
	for i, row := range [][]any{{"crp", "=remark", "change"}, {1, "-ve", -2.5}, {2, "@home", 3}} {
		require.NoError(t, book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row))
	}
	file, err := book.WriteToBuffer()
	require.NoError(t, err)

	got := writeForSpreadsheet(t, file.Bytes(), NewColumn{Name: "class", Values: []float64{0, 0}, Levels: []string{"-ve"}})
	if want := "crp,'=remark,change,class\n1,'-ve,-2.5,'-ve\n2,'@home,3,'-ve\n"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

package table

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestTextIsDecodedAsMarkedOrNamed(t *testing.T) {
	const text = "Größe;b\n1;2\n"
	for _, c := range []struct{ written, named string }{
		{"utf-8", ""}, {"windows-1252", "windows-1252"}, {"cp850", "CP850"}, {"gb18030", "gb18030"}, {"utf-16be", "utf-16be"},
		{"marked utf-8", ""}, {"marked utf-8", "windows-1252"}, {"marked utf-16le", ""}, {"marked utf-16be", "utf-8"},
	} {
		name, isMarked := strings.CutPrefix(c.written, "marked ")
		encoding, err := LookupEncoding(name)
		require.NoError(t, err)
		data, err := encoding.NewEncoder().Bytes([]byte(map[bool]string{true: "\ufeff"}[isMarked] + text))
		require.NoError(t, err)

		if lines, err := ReadLines(data, &Mapping{Encoding: c.named}); err != nil || lines.Names[0] != "Größe" {
			t.Errorf("%+v gives %+v, %v, want the header Größe", c, lines, err)
		}
	}
}

func TestNoEncodingIsGuessed(t *testing.T) {
	long := "a,b\n" + strings.Repeat("1,Jörg\n", 5000)
	for _, c := range []struct{ text, named, want string }{
		{"a,b\r\n1,x\r\n2,M\xfcller\r\n", "", "line 3 is not UTF-8"},
		{"a,b\r1,x\r2,M\xfcller\r", "", "line 3 is not UTF-8"},
		{"a,b\n2,M\xfcller\n", "utf-8", "line 2 is not UTF-8"},
		{"\ufeffa,b\n2,M\xfcller\n", "windows-1252", "line 2 is damaged"},
		{"\xff\xfea\x00\n\x00\x00\xd8b\x00", "", "line 2 is damaged"},
		{"a,b\n1,x\n2,fr\x81her\n", "windows-1252", "line 3 is not windows-1252"},
		{"a,b\n2,Müller\n", "windows-1252", "it is UTF-8, which windows-1252 would garble"},
		{"a,b\n2,M\xfcller \n", "utf-16le", "line 1 is not UTF-16"},
		{long + "2,\xc3", "", "line 5002 is not UTF-8"},
		{"a\x00,\x00b\x00\n\x001\x00,\x002\x00\n\x00", "", "--encoding utf-16le"},
	} {
		if _, err := ReadLines([]byte(c.text), &Mapping{Encoding: c.named}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40q as %q: %v, want %q", c.text, c.named, err, c.want)
		}
	}
}

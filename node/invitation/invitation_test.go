package invitation

import (
	"crypto/ed25519"
	"errors"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

// littleWork makes codes cheap: most tests do not depend on their cost.
const littleWork = 1

var fullWork = identity.CodeScryptCost

func TestMain(m *testing.M) {
	identity.CodeScryptCost = littleWork
	m.Run()
}

func example(t testing.TB) *Invitation {
	t.Helper()
	key, _, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	i, err := New("bern", key, "/dns4/node.bern.example/tcp/443", "dresden", time.Now().Add(Valid))
	require.NoError(t, err)
	return i
}

func TestAnInvitationIsOneLine(t *testing.T) {
	i := example(t)
	text := i.String()
	if len(text) > 220 || strings.ContainsAny(text, " \n") {
		t.Errorf("%d characters: %s", len(text), text)
	}
	for _, received := range []string{text, "  " + text + "\n", strings.ToUpper(text), text[:80] + "\r\n" + text[80:],
		text + ".", "“" + text + "”", "<" + text + ">", "`hospital-node join " + text + "`", "> " + text[:70] + "\n> " + text[70:],
		text[:70] + "\u200b" + text[70:], text[:70] + "\u00ad" + text[70:], text[:70] + "-\n" + text[70:], text[:70] + "=\r\n" + text[70:],
		"\ufeffhn1\u2011" + text[4:], "hn1\u2013" + text[4:]} {
		again, err := Decode(received)
		require.NoError(t, err)
		if again.String() != text || again.By != "bern" || again.Name != "dresden" || again.Address != i.Address ||
			!again.Until.Equal(i.Until) || !again.ByKey.Equal(i.ByKey) || !again.Public().Equal(i.Public()) {
			t.Errorf("%+v instead of %+v", again, i)
		}
	}
}

// TestAnAlteredInvitationSaysSo: one wrong character is noticed wherever it is, and the message says what to do.
func TestAnAlteredInvitationSaysSo(t *testing.T) {
	text := example(t).String()
	for at := range text {
		other := byte('a')
		if text[at] == other {
			other = 'b'
		}
		altered := text[:at] + string(other) + text[at+1:]
		for _, wrong := range []string{altered, text[:at] + text[at+1:]} {
			_, err := Decode(wrong)
			if err == nil || at >= len(prefix) && !strings.Contains(err.Error(), "copy the whole line again") {
				t.Fatalf("character %d: %v", at, err)
			}
		}
	}
	for range 100 { // the last letter carries fewer bits than the others
		text, last := example(t).String(), len(text)-1
		for _, other := range "abcdefghijkmnpqrstuvwxyz23456789" {
			if _, err := Decode(text[:last] + string(other)); byte(other) != text[last] && !errors.Is(err, errAltered) {
				t.Fatalf("%s instead of the last letter of %s: %v", string(other), text, err)
			}
		}
	}
	for wrong, want := range map[string]string{
		"":                  "one line that begins with hn1-",
		"hn2-" + text[4:]:   "another version",
		text + text:         "copy the whole line again",
		text[:len(text)-30]: "copy the whole line again",
	} {
		if _, err := Decode(wrong); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: %v", wrong, err)
		}
	}
}

// TestTheCode: the code of a roster never changes, because hospitals with two versions of the program compare it.
func TestTheCode(t *testing.T) {
	long.SkipIfShort(t)

	identity.CodeScryptCost = fullWork
	defer func() { identity.CodeScryptCost = littleWork }()
	code, err := Code(protocol.Hash{1, 2, 3})
	require.NoError(t, err)
	if code != "2b4h 363u gdhj 6gxw" {
		t.Errorf("the code is %s", code)
	}
	for _, typed := range []string{code, strings.ReplaceAll(code, " ", "-"), strings.ToUpper(strings.ReplaceAll(code, " ", ""))} {
		if read, err := ReadCode(typed); err != nil || read != code {
			t.Errorf("%q is read as %q, %v", typed, read, err)
		}
	}
	for _, typed := range []string{"", code[:18], code + "a", "k7mq-2f4d-x3za-9w5l"} {
		if _, err := ReadCode(typed); err == nil {
			t.Errorf("%q is a code", typed)
		}
	}
}

func lettersOf(text string) string { return strings.ReplaceAll(roster.NormaliseArmor(text), "-", "") }

func FuzzInvitation(f *testing.F) {
	f.Add(example(f).String())
	f.Add("hn1-")
	f.Fuzz(func(t *testing.T, text string) {
		if i, err := Decode(text); err == nil && !strings.HasSuffix(lettersOf(text), lettersOf(i.String())) {
			t.Fatalf("%q is read, and written as %q", text, i)
		}
	})
}

// FuzzParse fuzzes the content behind the checksum, which random bytes would not pass.
func FuzzParse(f *testing.F) {
	text := example(f).String()
	b, err := roster.DecodeArmor(prefix, text)
	require.NoError(f, err)
	f.Add(b)
	f.Add(append(append(make([]byte, 68), 255), make([]byte, 300)...)) // the longest part: anybody can compute the checksum after it
	f.Fuzz(func(t *testing.T, data []byte) {
		i, err := parse(data)
		if err != nil {
			return
		}
		if again, err := Decode(i.String()); err == nil && again.String() != i.String() {
			t.Fatalf("%v is read as %v", i, again)
		}
	})
}

func FuzzMessage(f *testing.F) {
	data, err := (&Message{
		Waiting: []string{"chur"},
		Refused: &Refused{Why: Expired, Since: time.Now()},
		Rosters: []string{"federation = \"a\""},
	}).Encode()
	require.NoError(f, err)
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := DecodeMessage(data)
		if err != nil {
			return
		}
		if _, err := m.Encode(); err != nil {
			t.Fatal(err)
		}
	})
}

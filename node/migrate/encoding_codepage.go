package migrate

import (
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"
)

// codePage pairs a single-byte encoding with the letters beyond ASCII of one group of languages. A file does not say which code page it
// is in, so guessCodePage takes the pair in which its bytes decode to that language's letters.
type codePage struct {
	name     string // as in table.toml
	page     *charmap.Charmap
	letters  string // small ones
	frequent string // the commonest letters of a script that is not Latin; empty for Latin
}

const (
	central  = "äöüßàâçèéêëîïôùûœìò" // German, French, Italian
	czech    = "áčďéěíňóřšťúůýžäľĺŕô"
	polish   = "ąćęłńóśźż"
	magyar   = "áéíóöőúüű"
	croatian = "čćšžđ"
	romanian = "ăâîşţșț"
	russian  = "абвгдежзийклмнопрстуфхцчшщъыьэюяёіїєґђјљњћџ"
	greek    = "αβγδεζηθικλμνξοπρσςτυφχψωάέήίόύώϊϋΐΰ"
)

// codePages are tried in turn. The first wins if several fit equally well.
var codePages = []codePage{
	{"windows-1252", charmap.Windows1252, central, ""},
	{"windows-1252", charmap.Windows1252, "æøåäöéü", ""},
	{"windows-1252", charmap.Windows1252, "áéíóúñü", ""},
	{"windows-1252", charmap.Windows1252, "áâãàçéêíóôõú", ""},
	{"windows-1252", charmap.Windows1252, "áðéíóúýþæö", ""},
	{"windows-1250", charmap.Windows1250, czech, ""},
	{"windows-1250", charmap.Windows1250, polish, ""},
	{"windows-1250", charmap.Windows1250, magyar, ""},
	{"windows-1250", charmap.Windows1250, croatian, ""},
	{"windows-1250", charmap.Windows1250, romanian, ""},
	{"iso-8859-2", charmap.ISO8859_2, czech, ""},
	{"iso-8859-2", charmap.ISO8859_2, polish, ""},
	{"windows-1254", charmap.Windows1254, "çğıöşüâ", ""},
	{"windows-1257", charmap.Windows1257, "ąčęėįšųūžāēģīķļņõäöü", ""},
	{"cp850", charmap.CodePage850, central, ""},
	{"cp850", charmap.CodePage850, "áéíóúñü", ""},
	{"cp852", charmap.CodePage852, czech, ""},
	{"cp852", charmap.CodePage852, polish, ""},
	{"cp852", charmap.CodePage852, magyar, ""},
	{"macintosh", charmap.Macintosh, central, ""},
	{"macintosh", charmap.Macintosh, "áéíóúñü", ""},
	{"windows-1251", charmap.Windows1251, russian, "оеаинтс"},
	{"windows-1253", charmap.Windows1253, greek, "αοιετνσςης"},
	{"cp866", charmap.CodePage866, russian, "оеаинтс"},
	{"koi8-r", charmap.KOI8R, russian, "оеаинтс"},
	{"iso-8859-5", charmap.ISO8859_5, russian, "оеаинтс"},
}

// symbols occur in tables of any language.
const symbols = "\u00a0°µ²³€±§–—’‘“”„…·•½¼¾£×÷®™«»≤≥№¹º"

// guessCodePage returns the code page in which the letters beyond ASCII are most likely those of a language. In Latin scripts
// they stand among other letters, in Greek and Cyrillic among themselves.
func guessCodePage(text []byte) string {
	var counts [256]int
	// letters counts the bytes beyond ASCII, and among those of them that stand beside an ASCII letter.
	letters := 0
	among := 0
	isLetter := func(at int) bool {
		return at >= 0 && at < len(text) && (text[at]|0x20) >= 'a' && (text[at]|0x20) <= 'z' // |0x20 makes an ASCII letter small
	}
	for i, c := range text {
		if c < 0x80 {
			continue
		}
		letters++
		counts[c]++
		if isLetter(i-1) || isLetter(i+1) {
			among++
		}
	}
	isLatin := 2*among > letters

	// Each code page of the right script gets the mean score of the bytes beyond ASCII.
	best := "windows-1252"
	most := 0.0
	western := 0.0
	for _, p := range codePages {
		if (p.frequent == "") != isLatin && p.name != "windows-1252" {
			continue
		}
		score := 0.0
		for c, n := range counts[0x80:] {
			score += float64(n) * p.score(p.page.DecodeByte(byte(0x80+c)))
		}
		score /= float64(letters)
		if p.name == "windows-1252" {
			western = max(western, score)
		}
		if score > most {
			best = p.name
			most = score
		}
	}

	// windows-1252 is the default, and another page has to fit well and clearly better.
	if most < western+0.02 || most < 0.8 {
		return "windows-1252"
	}
	return best
}

// score rates a decoded character for the page's language: 0 if it is foreign, a little less than 1 for capitals and symbols, and more
// for the frequent letters that tell Greek and Cyrillic pages apart.
func (p *codePage) score(r rune) float64 {
	switch small := unicode.ToLower(r); {
	case strings.ContainsRune(symbols, r):
		return 0.9
	case !strings.ContainsRune(p.letters, small):
		return 0
	case strings.ContainsRune(p.frequent, r):
		return 1.5
	case small != r:
		return 0.9
	}
	return 1
}

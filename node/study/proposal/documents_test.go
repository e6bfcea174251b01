package proposal

import (
	"strings"
	"testing"
	"time"
)

// TestDocumentsOfAProposal: the list has to match the study, and each document has to be allowed.
func TestDocumentsOfAProposal(t *testing.T) {
	hash := strings.Repeat("0f", 32)
	text := "name = \"s\"\ntask = \"synthetic\"\n[documents]\n\"Vote\" = \"vote.pdf\"\n"
	for _, c := range []struct {
		documents []Document
		want      string
	}{
		{[]Document{{"Vote", 10, hash}}, ""},
		{nil, "not that of the study"},
		{[]Document{{"Other", 10, hash}}, "not that of the study"},
		{[]Document{{"Vote", 10, "../x"}}, "SHA-256"},
		{[]Document{{"Vote", MaxDocument + 1, hash}}, "over the 10.0 MB limit"},
	} {
		p := Proposal{Place: 1, Number: 1, Time: time.Unix(1e9, 0).UTC(), Files: map[string][]byte{StudyFile: []byte(text),
			DocumentsFile: ListDocuments(c.documents)}}
		if _, err := p.Parse([32]byte{}); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v, want %q", c.documents, err, c.want)
		}
	}
}

package study

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

const about = `name = "readmission"
title = "Readmission within 30 days"
purpose = "Find out which patients need closer follow-up."
legal_basis = "Art. 9(2)(j) GDPR, research"
dictionary = "d.toml"
[contact]
name = "Dr. Erika Muster, Cardiology"
phone = "+49 241 555 0100"
[documents]
"Study protocol" = "protocol.pdf"
"Ethics vote" = "ethics-vote.pdf"
[analysis]
"Table 1" = "table1(age ~ sex)"
`

func TestMetadataIsValidated(t *testing.T) {
	s, err := Parse([]byte(about), beside(dictionary))
	require.NoError(t, err)
	if s.Called() != "Readmission within 30 days" || !slices.Equal(s.DocumentTitles(), []string{"Study protocol", "Ethics vote"}) {
		t.Errorf("%q with %q", s.Called(), s.DocumentTitles())
	}
	if len(s.Lacks()) != 0 {
		t.Errorf("it lacks %v", s.Lacks())
	}
	for old, wrong := range map[string][2]string{
		`title = "Readmission`: {"title = \"Read\\u202Emission", "line 2: title must be one printable line"},
		`name = "Dr. Erika`:    {"name = \"Dr.\\u001b[31m Erika", "line 7: name must be one printable line"},
		`"ethics-vote.pdf"`: {`"../ethics-vote.pdf"`,
			`line 11: "../ethics-vote.pdf": a document must be a PDF file beside the study`},
		`"Ethics vote" = "ethics-vote.pdf`: {`"Ethics vote" = "page.html`, `"page.html": a document must be a PDF file`},
	} {
		if _, err := Parse([]byte(strings.Replace(about, old, wrong[0], 1)),
			beside(dictionary)); err == nil || !strings.Contains(err.Error(), wrong[1]) {
			t.Errorf("%s: %v, want %q", wrong[0], err, wrong[1])
		}
	}
}

// TestBrief: a person who knows neither R nor cryptography can read these sentences.
func TestBrief(t *testing.T) {
	s, err := Parse([]byte(about), beside(dictionary))
	require.NoError(t, err)
	four := protocol.Thresholds{Parties: 4, Dropouts: 1}
	_, err = s.Settle(four)
	require.NoError(t, err)
	b := s.Brief(Members{Self: "Dresden", Others: []string{"Aachen", "Bern", "Chur"}, Thresholds: four})
	for _, want := range []string{
		"Only numbers that go into totals over all four hospitals. No patient's record leaves Dresden.",
		"If Aachen, Bern and Chur combine their own numbers, they can work out Dresden's totals.",
	} {
		if !strings.Contains(b.Leaves+" "+b.Remark+strings.Join(b.Possible(), " "), want) {
			t.Errorf("%q is missing in %q and %q", want, b.Leaves, b.Possible())
		}
	}
	if len(b.Questions) != 1 || !strings.HasPrefix(b.Questions[0], "How do ") || len(b.Items) != 2 {
		t.Errorf("%q about %q", b.Questions, b.Items)
	}
	train, err := Parse([]byte("name = \"t\"\ntask = \"heart\"\nscheme = \"spdz\"\n"), none)
	require.NoError(t, err)
	if b := train.Brief(Members{Self: "Dresden", Others: []string{"Aachen", "Bern", "Chur"},
		Thresholds: four}); strings.Contains(b.Leaves, "No patient's record") {
		t.Errorf("records leave in shares, and it says %q", b.Leaves)
	}
}

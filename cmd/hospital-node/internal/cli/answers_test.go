package cli

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

var unitQuestion = table.WithQuestions(errors.New("stop"), []table.Question{{
	Hospital: "cedar", Text: "age: is far above",
	Answers: []table.Answer{
		{Meaning: "it has another unit", Line: "column.age = \"`Pat's age` * …\""},
		{Meaning: "it is real", Line: "confirm.age = [0]"},
	},
}})

func interviewWith(typed string) *Interview {
	a := &App{Stdout: io.Discard, Stderr: io.Discard, Args: []string{"demo", "--", "a.csv"}, TakesAnswers: true}
	return &Interview{app: a, in: bufio.NewReader(strings.NewReader(typed))}
}

func TestATerminalOffersTheAnswers(t *testing.T) {
	for typed, want := range map[string]string{
		"2\n":             "cedar: confirm.age = [0]",
		"7\nx\n1\n1/12\n": "cedar: column.age = \"`Pat's age` * 1/12\"",
		"\n":              "",
		"1\n":             "",
		"":                "",
	} {
		i := interviewWith(typed)
		continues := i.Continues(t.Context(), unitQuestion)
		if continues != (want != "") || continues && !slices.Equal(i.app.Args, []string{"demo", "--answer", want, "--", "a.csv"}) {
			t.Errorf("after %q: got %v and %q, want the answer %q", typed, continues, i.app.Args, want)
		}
	}
}

func TestARefusedAnswerIsAskedAgain(t *testing.T) {
	i := interviewWith("1\nx\n2\n")
	i.Continues(t.Context(), unitQuestion)
	continues := i.Continues(t.Context(), BadInput(&table.AnswerError{Cause: errors.New("no")}))
	if want := []string{"demo", "--answer", "cedar: confirm.age = [0]", "--", "a.csv"}; !continues || !slices.Equal(i.app.Args, want) {
		t.Errorf("got %v and %q, want %q", continues, i.app.Args, want)
	}
}

func TestAScriptGetsACommandForEachAnswer(t *testing.T) {
	offers := interviewWith("").app.describe(unitQuestion).Answers
	want := "hospital-node demo --answer 'cedar: column.age = \"`Pat'\\''s age` * …\"' -- a.csv"
	if len(offers) != 2 || offers[0].Command != want {
		t.Errorf("got %v, want %s first of two", offers, want)
	}
}

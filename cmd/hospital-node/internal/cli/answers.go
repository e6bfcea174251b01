package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"

	"consilium/model/table"
)

// A command that stops for questions on a table goes on when it is repeated with their answers. This file asks for them at a terminal, and
// elsewhere writes out each such command.

// AnswerFlag is the flag that takes an answer.
const AnswerFlag = "answer"

// offer is a way to go on, as scripts get it.
type offer struct {
	Question string `json:"question"`
	table.Answer
	Command string `json:"command"`
}

// questionsOf returns the questions for which a command has stopped, if it takes their answers.
func (a *App) questionsOf(err error) []table.Question {
	open, is := errors.AsType[*table.QuestionsError](err)
	if !is || a.Remote || !a.TakesAnswers {
		return nil
	}
	return open.Questions
}

// withAnswer returns a command's arguments with a line for the table that a question is on.
func withAnswer(args []string, q table.Question, line string) []string {
	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}
	return slices.Insert(slices.Clone(args), end, "--"+AnswerFlag, ofHospital(q, line))
}

func ofHospital(q table.Question, text string) string {
	return strings.TrimPrefix(q.Hospital+": "+text, ": ")
}

// offersFor returns the command for each answer to some questions.
func (a *App) offersFor(questions []table.Question) (offers []offer) {
	for _, q := range questions {
		for _, answer := range q.Answers {
			command := "hospital-node " + strings.Join(QuoteAll(withAnswer(a.Args, q, answer.Line)), " ")
			offers = append(offers, offer{ofHospital(q, q.Text), answer, command})
		}
	}
	return offers
}

func describeOffers(offers []offer) string {
	var b strings.Builder
	for i, o := range offers {
		if i == 0 || o.Question != offers[i-1].Question {
			fmt.Fprintf(&b, "\n%s\n", o.Question)
		}
		blanks := ""
		if o.HasBlanks() {
			blanks = ", fill in each …"
		}
		fmt.Fprintf(&b, "  If %s%s:\n    %s\n", o.Meaning, blanks, o.Command)
	}
	return b.String()
}

// Interview asks a person at a terminal the questions for which a command stops.
type Interview struct {
	app *App
	in  *bufio.Reader // nil if nobody is there

	// The last questions, and the arguments before their answers.
	asked []table.Question
	args  []string
}

// NewInterview returns the interview of a command that has yet to run.
func (a *App) NewInterview() *Interview {
	i := &Interview{app: a}
	if isTerminal(a.Stdin) && isTerminal(a.Stderr) {
		i.in = bufio.NewReader(a.Stdin)
	}
	return i
}

// CanAsk reports whether a person reads both outputs at a terminal, and can answer there.
func (a *App) CanAsk() bool {
	return !a.JSON && !a.Remote && isTerminal(a.Stdin) && a.Screen().IsTerminal()
}

// Confirm reports whether the person answers a question with yes. It needs [App.CanAsk].
func (a *App) Confirm(ctx context.Context, question string) bool {
	a.Screen().Clear()
	typed, _ := a.NewInterview().read(ctx, question+" [y/N] ")
	return isYes(typed)
}

func isYes(typed string) bool {
	return slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(typed)))
}

func isTerminal(stream any) bool {
	file, is := stream.(interface{ Fd() uintptr })
	return is && term.IsTerminal(int(file.Fd()))
}

// Continues reports whether a command that has ended with err is to run again, with the answers that App.Args has gained.
func (i *Interview) Continues(ctx context.Context, err error) bool {
	a := i.app
	if i.in == nil || a.JSON {
		return false
	}

	a.Screen().Clear()
	if refused, is := errors.AsType[*table.AnswerError](err); is && i.asked != nil {
		a.Screen().Note("hospital-node: " + refused.Error())
	} else if i.asked, i.args = a.questionsOf(err), a.Args; i.asked == nil {
		return false
	}

	args := i.args
	for _, q := range i.asked {
		line, isAnswered := i.ask(ctx, q)
		if !isAnswered {
			return false
		}
		args = withAnswer(args, q, line)
	}
	a.Args = args
	return true
}

// ask returns the line that a person chooses and completes.
func (i *Interview) ask(ctx context.Context, q table.Question) (line string, isAnswered bool) {
	screen := i.app.Screen()
	screen.Note("\n" + ofHospital(q, q.Text))
	for n, answer := range q.Answers {
		screen.Note(fmt.Sprintf("  %d  %s  (%s)", n+1, answer.Meaning, answer.Line))
	}

	chosen := 0
	for chosen < 1 || chosen > len(q.Answers) {
		typed, ok := i.read(ctx, "Type a number, or nothing to stop: ")
		if !ok || typed == "" {
			return "", false
		}
		chosen, _ = strconv.Atoi(typed) // any other text is asked again
	}

	isAnswered = true
	line = q.Answers[chosen-1].Fill(func(blank string) (typed string) {
		if isAnswered {
			typed, isAnswered = i.read(ctx, "In "+blank+", … stands for: ")
		}
		return typed
	})
	return line, isAnswered
}

// read returns a typed line. ok is false at the end of the input, and after Ctrl-C.
func (i *Interview) read(ctx context.Context, prompt string) (typed string, ok bool) {
	out := i.app.Screen().Log()
	_, _ = io.WriteString(out, prompt)

	lines := make(chan string, 1)
	go func() { // a read cannot be cancelled
		if line, err := i.in.ReadString('\n'); err == nil {
			lines <- line
		}
		close(lines)
	}()
	select {
	case typed, ok = <-lines:
	case <-ctx.Done():
	}

	if !ok {
		_, _ = io.WriteString(out, "\n")
	}
	return strings.TrimSpace(typed), ok
}

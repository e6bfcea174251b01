package formula

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Kind says what an expression is.
type Kind int

const (
	End      Kind = iota // nothing: the zero value, and what follows the last token
	Name                 // of a variable
	Number               // 2.5
	Text                 // 'Typ 2'
	Operator             // with one or two Args
	Call                 // of a function with Args
)

// Expr is a parsed expression.
type Expr struct {
	Kind Kind
	Text string // the name, number or text, without quotes; the operator or function
	Args []Expr
	At   int // column where it stands, in characters from 1; of an operator its own
}

// Longest limits the bytes of an expression.
const Longest = 10_000

// precedence says how strongly each operator binds, as in R.
var precedence = map[string]int{
	"=": 1, "~": 2, "|": 3, "or": 4, "and": 5, "==": 7, "!=": 7, "<": 7, "<=": 7, ">": 7, ">=": 7,
	"+": 8, "-": 8, "*": 9, "/": 9, "%in%": 10, ":": 11, "^": 13,
}

const (
	notBinds   = 6  // between and and ==
	comparison = 7  // a < b < c is no condition in R either
	minusBinds = 12 // -a^2 is -(a^2)
	powerBinds = 13
)

// instead maps what people write from habit to the form that this package reads.
var instead = map[string]string{
	";": ",", "%": "%in%, or a function", "[": "(", "]": ")",
}

// logical maps R's logical operators to the words that expressions have.
var logical = map[string]string{"&": "and", "&&": "and", "||": "or", "!": "not"}

var (
	name   = `[\pL_][\pL\pM\pN_.]*`
	tokens = regexp.MustCompile("^(?:(" + name + "|`[^`]+`)" +
		`|((?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?)` +
		`|('[^']*'|"[^"]*")` +
		`|(==|!=|<=|>=|&&|\|\||::|%in%|[-+*/:^~=<>(),|&!$]))`)
	plainName = regexp.MustCompile("^" + name + "$")
	date      = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}\b`)
)

type parser struct {
	rest string // behind the token
	Expr        // the token
	next int    // column of rest
	err  error
}

// Parse reads one expression. An error begins with the column of the mistake.
func Parse(text string) (Expr, error) {
	if len(text) > Longest {
		return Expr{}, fmt.Errorf("the expression has %d characters, but at most %d are allowed", len(text), Longest)
	}
	if !utf8.ValidString(text) {
		return Expr{}, fmt.Errorf("the text is not UTF-8")
	}
	p := &parser{rest: text, next: 1}
	p.advance()
	e := p.expression(1)
	if p.Kind != End {
		p.fail("%q does not belong here", p.Text)
	}
	if p.err != nil {
		return Expr{}, p.err
	}
	return e, nil
}

// Errorf returns an error about the expression, which begins with its column.
func (e Expr) Errorf(format string, args ...any) error {
	return &Error{e.At, fmt.Errorf(format, args...)}
}

// Error says what is wrong at a column.
type Error struct {
	At  int // in characters from 1
	Err error
}

func (e *Error) Error() string { return fmt.Sprintf("column %d: %v", e.At, e.Err) }

// Unwrap returns the error without its column.
func (e *Error) Unwrap() error { return e.Err }

// fail keeps the first error, and ends the text there.
func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = p.Errorf(format, args...)
	}
	p.Kind = End
	p.Text = ""
	p.rest = ""
}

// advance reads the next token.
func (p *parser) advance() {
	trimmed := strings.TrimLeft(p.rest, " \t\r\n")
	p.next += len(p.rest) - len(trimmed)
	p.rest = trimmed
	p.Expr = Expr{At: p.next}
	if p.rest == "" {
		return
	}
	if day := date.FindString(p.rest); day != "" { // a date, not a subtraction
		p.Kind = Text
		p.Text = day
		p.rest = p.rest[len(day):]
		p.next += len(day)
		return
	}

	found := tokens.FindStringSubmatch(p.rest)
	if found == nil && p.rest[0] == '.' { // all other variables, in a formula
		p.Kind = Name
		p.Text = "."
		p.rest = p.rest[1:]
		p.next++
		return
	}
	if found == nil {
		p.failOnCharacter()
		return
	}

	// The groups of tokens are in the order of the kinds Name, Number, Text and Operator.
	p.Kind = Kind(1 + slices.IndexFunc(found[1:], func(s string) bool { return s != "" }))
	p.Text = found[0]
	p.rest = p.rest[len(found[0]):]
	p.next += utf8.RuneCountInString(p.Text)
	switch {
	case p.Kind == Text || p.Text[0] == '`':
		p.Text = p.Text[1 : len(p.Text)-1]
	case p.Text == "and" || p.Text == "or" || p.Text == "not":
		p.Kind = Operator
	case p.Kind == Operator && logical[p.Text] != "":
		p.Text = logical[p.Text]
	case p.Kind == Number:
		if _, err := strconv.ParseFloat(p.Text, 64); err != nil {
			p.fail("%s is too large", p.Text)
		}
	}
}

// failOnCharacter reports a character that cannot begin any part of an expression.
func (p *parser) failOnCharacter() {
	first, _ := utf8.DecodeRuneInString(p.rest)
	switch c := string(first); {
	case strings.Contains("'\"`", c):
		p.fail("the quote %s is not closed", c)
	case instead[c] != "":
		p.fail("%q is not known here: write %s", c, instead[c])
	default:
		p.fail("%q is not known here", c)
	}
}

// is reports whether the token is that operator or bracket.
func (p *parser) is(text string) bool { return p.Kind == Operator && p.Text == text }

// expression parses by precedence climbing: it reads the operators that bind at least as strongly as least, and their operands.
func (p *parser) expression(least int) Expr {
	left := p.operand()
	compared := false
	for p.Kind == Operator && precedence[p.Text] >= least && p.err == nil {
		e := p.Expr
		binds := precedence[p.Text]
		if e.Text == "|" && (left.Kind != Number || left.Text != "1") { // a logical or, except in a random intercept: (1 | hospital)
			e.Text = "or"
		}
		if binds == comparison && compared {
			p.fail("compare two at a time, as in 18 <= age and age < 65")
			break
		}
		compared = binds == comparison
		p.advance()
		// An operator is left-associative if its right operand may hold only stronger ones.
		right := binds + 1
		if binds == powerBinds {
			right = binds // 2^3^2 is 2^9
		}
		e.Args = []Expr{left, p.expression(right)}
		left = e
		if e.Text == "%in%" && p.err == nil {
			left = p.membership(e)
		}
	}
	return left
}

func (p *parser) operand() Expr {
	e := p.Expr
	switch {
	case p.is("-") || p.is("not"):
		binds := minusBinds
		if e.Text == "not" {
			binds = notBinds
		}
		p.advance()
		e.Args = []Expr{p.expression(binds)}
	case p.is("("):
		p.advance()
		e = p.expression(1)
		p.expect(")")
	case p.Kind == Name || p.Kind == Number || p.Kind == Text:
		p.advance()
		if e.Kind == Name && p.is("(") {
			return p.call(e)
		}
		if e.Kind == Name && (p.is("::") || p.is("$")) { // the name of a package or of a data frame says nothing here
			p.advance()
			return p.operand()
		}
	case p.Kind == End:
		p.fail("the expression ends where a name, a number or a string is expected")
	default:
		p.fail("expected a name, a number or a string before %q", p.Text)
	}
	return e
}

// call reads a function's arguments. The token is the bracket that opens them.
func (p *parser) call(e Expr) Expr {
	e.Kind = Call
	p.advance()
	for !p.is(")") && p.err == nil {
		e.Args = append(e.Args, p.expression(1))
		if !p.is(",") {
			break
		}
		p.advance()
		if p.is(")") {
			p.fail("an argument is missing after the comma")
		}
	}
	p.expect(")")
	return e
}

func (p *parser) expect(text string) {
	if !p.is(text) {
		p.fail("%q is missing", text)
		return
	}
	p.advance()
}

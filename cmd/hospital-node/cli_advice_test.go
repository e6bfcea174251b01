package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/long"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// unknownPart stands for a part of a message that is only known at run time.
const unknownPart = "X"

var (
	formatVerb = regexp.MustCompile(`%[][#.0-9]*[a-z]`)
	quotedWord = regexp.MustCompile(`"[^"]*"|'[^']*'`)

	// A command stands in backquotes, with or without the program's name, or else begins a line or follows a colon.
	quotedCommand = regexp.MustCompile("`((?:sudo )?hospital-node )?([a-z][^`]*)`")
	bareCommand   = regexp.MustCompile(`(?m)(?:^|:) *(?:sudo )?hospital-node ([a-z].*)`)
	commandEnd    = regexp.MustCompile(`[.,;:](\s|$)| [(|#<>&]| -- |\)|  `)
)

// Every command that a message or a help text recommends exists, and takes the flags and arguments that it is shown with.
func TestRecommendedCommandsParse(t *testing.T) {
	long.SkipIfShort(t)

	names := cli.CommandNames(newRoot(&cli.App{}))
	checked := 0
	for position, text := range shippedTexts(t) {
		text = strings.ReplaceAll(formatVerb.ReplaceAllString(text, unknownPart), "\\\n", "")

		var lines []string
		for _, m := range quotedCommand.FindAllStringSubmatch(text, -1) {
			if m[1] != "" || slices.Contains(names, strings.Fields(m[2])[0]) && !strings.Contains(m[2], " = ") {
				lines = append(lines, m[2])
			}
		}
		for _, m := range bareCommand.FindAllStringSubmatch(text, -1) {
			if !strings.HasPrefix(m[1], "is ") { // a sentence about the program
				lines = append(lines, m[1])
			}
		}

		for _, line := range lines {
			checked++
			if err := parseAdvice(line); err != nil {
				t.Errorf("%s recommends %#q: %v", position, line, err)
			}
		}
	}
	if checked < 250 {
		t.Errorf("found %d commands, want at least 250", checked)
	}
}

func TestWrongAdviceIsFound(t *testing.T) {
	for _, line := range []string{"restart", "study abort X", "status --study X", "doctor now", "study stop a b", "run --serve"} {
		if parseAdvice(line) == nil {
			t.Errorf("%#q was accepted", line)
		}
	}
}

// parseAdvice checks a command line without running it. A message may leave out all arguments, and the value of the last flag.
func parseAdvice(line string) error {
	line = commandEnd.Split(quotedWord.ReplaceAllString(line, unknownPart), 2)[0]
	line = strings.TrimSuffix(line, unknownPart) // which may be further flags, with their leading space
	root := newRoot(&cli.App{})
	root.InitDefaultHelpCmd()
	cmd, rest, err := root.Find(strings.Fields(line))
	if err != nil || cmd.HasSubCommands() && slices.Index(rest, unknownPart) == 0 {
		return err
	}
	cmd.InitDefaultHelpFlag()

	var args []string
	for i := 0; i < len(rest); i++ {
		name, isFlag := strings.CutPrefix(rest[i], "--")
		name, _, hasValue := strings.Cut(name, "=")
		switch flag := cmd.Flag(strings.TrimRight(name, unknownPart)); {
		case !isFlag:
			args = append(args, rest[i])
		case flag == nil:
			return fmt.Errorf("%s has no flag --%s", cmd.CommandPath(), name)
		case flag.NoOptDefVal == "" && !hasValue:
			i++
		}
	}

	isForOneStudy := slices.Contains(rest, "--serve") || slices.Contains(rest, "--sit-out")
	if cmd.CommandPath() == "hospital-node run" && isForOneStudy && !slices.Contains(rest, "--study") {
		return errors.New("run refuses these flags without --study")
	}

	switch {
	case len(args) == 0 || args[0] == unknownPart: // which may stand for any number of words
		return nil
	case cmd.HasSubCommands():
		return cli.UnknownCommand(cmd, args[0])
	}
	return cmd.ValidateArgs(args)
}

// shippedTexts returns the string literals of the program by position. Those that are concatenated count as one.
func shippedTexts(t *testing.T) map[token.Position]string {
	texts := map[token.Position]string{}
	set := token.NewFileSet()
	require.NoError(t, filepath.WalkDir(module.Root(t), func(name string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		joined := map[ast.Expr]bool{}
		for n := range ast.Preorder(file) {
			if e, ok := n.(ast.Expr); ok && !joined[e] {
				if text := joinLiterals(e, joined); strings.Contains(text, " ") {
					texts[set.Position(e.Pos())] = text
				}
			}
		}
		return nil
	}))
	return texts
}

// joinLiterals returns the text of a concatenation, and marks its operands as joined.
func joinLiterals(e ast.Expr, joined map[ast.Expr]bool) string {
	joined[e] = true
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // a number gives no text
		return text
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return joinLiterals(e.X, joined) + joinLiterals(e.Y, joined)
		}
	}
	return unknownPart
}

package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"
)

const probePackage = "consilium/internal/test/conditions/probe"

// condition is known to the probe by its index in the list of all files.
type condition struct {
	place string // FILE:LINE:COLUMN
	text  string
}

// instrument returns a file's conditions, numbered from first, and its source with a probe around each. All lines keep their numbers.
func instrument(name string, first int) (conditions []condition, instrumented []byte, err error) {
	source, err := os.ReadFile(name)
	if err != nil {
		return nil, nil, err
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil, err
	}

	type insertion struct {
		offset int
		text   string
	}
	var insertions []insertion
	for i, operand := range findOperands(file) {
		from, to := positions.Position(operand.Pos()), positions.Position(operand.End())
		text := strings.Join(strings.Fields(string(source[from.Offset:to.Offset])), " ")
		conditions = append(conditions, condition{from.String(), text})
		insertions = append(insertions, insertion{from.Offset, fmt.Sprintf("conditionsProbe.Note(%d, ", first+i)}, insertion{to.Offset, ")"})
	}
	if conditions != nil {
		insertions = append(insertions, insertion{positions.Position(file.Name.End()).Offset, `; import conditionsProbe "` + probePackage + `"`})
	}

	// From the end, so that the remaining offsets hold.
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(b.offset, a.offset) })
	for _, at := range insertions {
		source = slices.Insert(source, at.offset, []byte(at.text)...)
	}
	return conditions, source, nil
}

// findOperands returns the conditions of a file in the order of the source.
func findOperands(file *ast.File) []ast.Expr {
	var found []ast.Expr
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.GenDecl:
			return node.Tok != token.CONST // a constant cannot call the probe
		case *ast.IfStmt:
			found = append(found, split(node.Cond)...)
		case *ast.BinaryExpr:
			if isLogical(node) {
				found = append(found, split(node)...)
			}
		case *ast.SwitchStmt:
			if node.Tag == nil {
				found = append(found, splitCases(node)...)
			}
		}
		return true
	})

	slices.SortFunc(found, func(a, b ast.Expr) int { return cmp.Or(cmp.Compare(a.Pos(), b.Pos()), cmp.Compare(b.End(), a.End())) })
	return slices.Compact(found) // nested operators are visited again
}

func splitCases(statement *ast.SwitchStmt) (operands []ast.Expr) {
	for _, clause := range statement.Body.List {
		for _, e := range clause.(*ast.CaseClause).List {
			operands = append(operands, split(e)...)
		}
	}
	return operands
}

// split takes an expression apart at !, && and ||.
func split(e ast.Expr) []ast.Expr {
	e = ast.Unparen(e)
	switch e := e.(type) {
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return split(e.X)
		}
	case *ast.BinaryExpr:
		if isLogical(e) {
			return append(split(e.X), split(e.Y)...)
		}
		if types.ExprString(e.X) == "err" && types.ExprString(e.Y) == "nil" {
			return nil
		}
	}
	return []ast.Expr{e}
}

func isLogical(e *ast.BinaryExpr) bool { return e.Op == token.LAND || e.Op == token.LOR }

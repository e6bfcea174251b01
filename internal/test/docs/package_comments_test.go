package docs

import (
	"go/ast"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"consilium/internal/test/require"
)

// goPackage is what the check of package comments needs of a folder.
type goPackage struct {
	dir      string
	name     string
	comments map[string]string // by file
	declared map[string]bool   // as Name or Type.Member
	imports  map[string]string // paths by name
}

// module has the packages of a tree of Go files, by import path.
type module struct {
	files    fs.FS
	packages map[string]*goPackage
}

const modulePath = "consilium"

func readModule(t *testing.T, files fs.FS) *module {
	t.Helper()
	m := &module{files, map[string]*goPackage{}}
	err := fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "testdata", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go"):
			return nil
		}

		text, err := fs.ReadFile(files, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil {
			m.add(file, parsed)
		}
		return err
	})
	require.NoError(t, err)
	return m
}

func (m *module) add(file string, parsed *ast.File) {
	dir := path.Dir(file)
	p := m.packages[path.Join(modulePath, dir)]
	if p == nil {
		p = &goPackage{dir, parsed.Name.Name, map[string]string{}, map[string]bool{}, map[string]string{}}
		m.packages[path.Join(modulePath, dir)] = p
	}
	if parsed.Doc != nil {
		p.comments[file] = parsed.Doc.Text()
	}

	ast.Inspect(parsed, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.ImportSpec:
			imported := strings.Trim(n.Path.Value, `"`)
			if p.imports[path.Base(imported)] = imported; n.Name != nil {
				p.imports[n.Name.Name] = imported
			}
		case *ast.FuncDecl:
			if n.Recv == nil {
				p.declared[n.Name.Name] = true
			} else {
				p.declared[typeName(n.Recv.List[0].Type)+"."+n.Name.Name] = true
			}
		case *ast.ValueSpec:
			for _, name := range n.Names {
				p.declared[name.Name] = true
			}
		case *ast.TypeSpec:
			p.addType(n)
		}
		return false
	})
}

func (p *goPackage) addType(spec *ast.TypeSpec) {
	p.declared[spec.Name.Name] = true
	var members []*ast.Field
	switch t := spec.Type.(type) {
	case *ast.StructType:
		members = t.Fields.List
	case *ast.InterfaceType:
		members = t.Methods.List
	}
	for _, member := range members {
		for _, name := range member.Names {
			p.declared[spec.Name.Name+"."+name.Name] = true
		}
	}
}

// typeName returns the first identifier of a receiver, which leaves out its star and its type parameters.
func typeName(receiver ast.Expr) string {
	for n := range ast.Preorder(receiver) {
		if name, is := n.(*ast.Ident); is {
			return name.Name
		}
	}
	return ""
}

// docLinks returns the links to declarations in a comment. Unlike go doc, it keeps those that lead nowhere.
func docLinks(text string) (links []*comment.DocLink) {
	reader := comment.Parser{
		LookupPackage: func(name string) (string, bool) { return name, true },
		LookupSym:     func(string, string) bool { return true },
	}

	var visit func([]comment.Block)
	visit = func(blocks []comment.Block) {
		for _, block := range blocks {
			switch block := block.(type) {
			case *comment.List:
				for _, item := range block.Items {
					visit(item.Content)
				}
			case *comment.Paragraph:
				for _, piece := range block.Text {
					if link, is := piece.(*comment.DocLink); is && link.Name != "" { // otherwise it may be a table of TOML
						links = append(links, link)
					}
				}
			}
		}
	}
	visit(reader.Parse(text).Content)
	return links
}

// resolves reports whether a link in a package's comment leads to a declaration. Those of other modules are taken on trust. A package
// cannot import its users, so a name that it does not import stands for any package of that name.
func (m *module) resolves(from *goPackage, link *comment.DocLink) bool {
	name := strings.TrimPrefix(link.Recv+"."+link.Name, ".")
	if link.ImportPath == "" {
		return from.declared[name]
	}

	target := link.ImportPath
	if imported, is := from.imports[target]; is {
		target = imported
	}
	if p := m.packages[target]; p != nil {
		return p.declared[name]
	}
	for _, p := range m.packages {
		if p.name == target && p.declared[name] {
			return true
		}
	}
	_, isStandard := comment.DefaultLookupPackage(target)
	return isStandard || strings.Contains(target, "/") && !strings.HasPrefix(target, modulePath+"/")
}

var (
	// fileName matches a Go file, a group of files such as network*, or the folder of a package.
	fileName = regexp.MustCompile(`(?:^|[\s(])([a-z][\w/*-]*\.go\b|[a-z][\w/]+\*\B|` +
		`(?:cmd|model|node|paillier|protocol|testnet|(?:\w+/)?internal)(?:/[\w-]+(?:\.\w+)?)+)`)
	exampleCommand = regexp.MustCompile(`(?m)^\tgo run .*`) // its files are the reader's
)

// hasFile looks for a name in the package's folder and in each one above it.
func (m *module) hasFile(from *goPackage, name string) bool {
	for dir := from.dir; ; dir = path.Dir(dir) {
		if found, _ := fs.Glob(m.files, path.Join(dir, name)); found != nil { // the pattern is well formed
			return true
		}
		if dir == "." || !strings.Contains(name, "/") {
			return false
		}
	}
}

// checkComments returns the links and file names that lead nowhere, each after its file, and the number of those that it has checked.
func (m *module) checkComments() (broken []string, checked int) {
	for _, p := range m.packages {
		for file, text := range p.comments {
			for _, link := range docLinks(text) {
				if checked++; !m.resolves(p, link) {
					broken = append(broken, file+": ["+string(link.Text[0].(comment.Plain))+"]")
				}
			}
			for _, match := range fileName.FindAllStringSubmatch(exampleCommand.ReplaceAllString(text, ""), -1) {
				if checked++; !m.hasFile(p, match[1]) {
					broken = append(broken, file+": "+match[1])
				}
			}
		}
	}
	slices.Sort(broken)
	return broken, checked
}

func TestPackageCommentsNameWhatExists(t *testing.T) {
	broken, checked := readModule(t, os.DirFS(root)).checkComments()
	for _, name := range broken {
		t.Errorf("%s does not exist", name)
	}
	if checked < 300 {
		t.Errorf("found %d links and file names, want at least 300", checked)
	}
}

func TestBrokenNamesInPackageCommentsAreNoticed(t *testing.T) {
	files := fstest.MapFS{
		"a/doc.go": {Data: []byte(`// Package a has [T], [*T], [T.Do], [T.Field], [b.Value], [consilium/b.Value], [io.Reader] and [[studies]],
// in doc.go, b/b.go and types*.
//
//   - It lacks [Gone], [T.Gone], [b.Gone], [c.Value] and [consilium/c.Value], b.go, c/c.go, gone* and internal/b.
package a`)},
		"a/types.go": {Data: []byte("package a\ntype T[X any] struct{ Field X }\nfunc (*T[X]) Do() { var Gone int }")},
		"b/b.go":     {Data: []byte("package b\nconst Value = 1")},
	}

	var want []string
	for _, name := range []string{"[Gone]", "[T.Gone]", "[b.Gone]", "[c.Value]", "[consilium/c.Value]", "b.go", "c/c.go", "gone*", "internal/b"} {
		want = append(want, "a/doc.go: "+name)
	}
	if got, _ := readModule(t, files).checkComments(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

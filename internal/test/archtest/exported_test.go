package archtest

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

const (
	exportedFile   = "testdata/exported.txt"
	exceptionsFile = "testdata/exceptions.txt"
)

// recommended lists the packages that docs/library.md recommends. The API of every other public package is frozen.
var recommended = []string{"node/secagg", "node/rounds", "protocol", "protocol/keygen", "paillier", "sharing"}

// Every exported name outside internal/ is a promise to all later releases, so adding one is a decision that shows in the diff
// of testdata/exported.txt. Whether the released names keep their types is checked by testnet/released/names.sh.
func TestExportedNamesAreListed(t *testing.T) {
	long.SkipIfShort(t)

	found := map[string]bool{}
	for _, p := range publicPackages(t, module.Root(t)) {
		for _, name := range exportedNames(p) {
			found[strings.TrimPrefix(p.Path(), "consilium/")+"."+name] = true
		}
	}

	text, err := os.ReadFile(exportedFile)
	require.NoError(t, err)
	listed := strings.Fields(string(text))
	for name := range found {
		if isNewMarshaller(name, listed) {
			t.Fatalf("%s changes how a released type is encoded, and every struct that embeds it: write a function instead", name)
		}
	}

	for _, name := range exceptions(t) {
		if !found[name] {
			t.Errorf("%s lists %s, which does not exist", exceptionsFile, name)
		}
		delete(found, name)
	}

	for _, name := range listed {
		if !found[name] {
			t.Errorf("%s is gone: if it was released, keep it in the package's deprecated.go, and otherwise delete its line", name)
		}
		delete(found, name)
	}

	for _, name := range slices.Sorted(maps.Keys(found)) {
		switch dir, _, _ := strings.Cut(name, "."); {
		case !slices.Contains(recommended, dir):
			t.Errorf("%s is new, but the API of %s is frozen: unexport it, or move it below internal", name, dir)
		case golden.Update():
			listed = append(listed, name)
		default:
			t.Errorf("%s is new: unexport it, move it under internal/, or promise it with `go test ./internal/test/archtest -update`", name)
		}
	}

	if golden.Update() {
		slices.Sort(listed)
		golden.Compare(t, exportedFile, strings.Join(listed, "\n")+"\n")
	}
}

// marshalling matches the methods that encoders look for.
var marshalling = regexp.MustCompile(`^([^.]+\.\w+)\.((Unm|M)arshal[A-Z]\w*|Append(Text|Binary)|Gob(En|De)code)$`)

// isNewMarshaller reports whether a name is such a method, which its listed type did not have. No exception excuses that.
func isNewMarshaller(name string, listed []string) bool {
	parts := marshalling.FindStringSubmatch(name)
	return parts != nil && slices.Contains(listed, parts[1]) && !slices.Contains(listed, name)
}

func TestAReleasedTypeMayNotBecomeAMarshaller(t *testing.T) {
	listed := []string{"a/b.Old", "a/b.Old.MarshalBinary"}
	for name, want := range map[string]bool{
		"a/b.Old.MarshalJSON":   true,
		"a/b.Old.UnmarshalText": true,
		"a/b.Old.GobDecode":     true,
		"a/b.Old.MarshalBinary": false,
		"a/b.Old.Close":         false,
		"a/b.New.MarshalJSON":   false,
		"a/b.UnmarshalOld":      false,
	} {
		if got := isNewMarshaller(name, listed); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

// exceptions returns the fields that were added to the structs of frozen packages.
func exceptions(t *testing.T) (names []string) {
	t.Helper()

	text, err := os.ReadFile(exceptionsFile)
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		name, reason, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name == "" || name == "#" {
			continue
		}
		if strings.Count(name, ".") != 2 || reason == "" {
			t.Errorf("%s: expected package.Type.Field and a reason, got %q", exceptionsFile, line)
		}
		names = append(names, name)
	}
	return names
}

// A reader of a public package learns either from the manual that it is recommended, or from its comment that it is not.
func TestPublicPackagesStateTheirStatus(t *testing.T) {
	root := module.Root(t)
	manual, err := os.ReadFile(filepath.Join(root, "docs", "library.md"))
	require.NoError(t, err)

	for _, p := range publicPackages(t, root) {
		dir := strings.TrimPrefix(p.Path(), "consilium/")
		if within(dir, "examples") {
			continue
		}
		comment, err := os.ReadFile(filepath.Join(root, dir, "doc.go"))
		require.NoError(t, err)

		isRecommended := slices.Contains(recommended, dir)
		if isRecommended && !strings.Contains(string(manual), "`"+dir+"`") {
			t.Errorf("docs/library.md does not recommend %s", dir)
		}
		if isFrozen := strings.Contains(string(comment), "Its exported names are stable and are not extended"); isFrozen == isRecommended {
			t.Errorf("%s/doc.go must say that its exported names are not extended if, and only if, the package is not recommended", dir)
		}
	}
}

// A type that moves into an internal package and stays behind as an alias keeps its fields and methods in the list.
func TestAliasesKeepTheirMembers(t *testing.T) {
	hidden := types.NewPackage("consilium/a/internal/b", "b")
	public := types.NewPackage("consilium/a", "a")
	fields := []*types.Var{
		types.NewField(token.NoPos, hidden, "Size", types.Typ[types.Int], false),
		types.NewField(token.NoPos, hidden, "secret", types.Typ[types.Int], false),
	}
	moved := types.NewNamed(types.NewTypeName(token.NoPos, hidden, "Moved", nil), types.NewStruct(fields, nil), nil)
	moved.AddMethod(types.NewFunc(token.NoPos, hidden, "Close", types.NewSignatureType(nil, nil, nil, nil, nil, false)))
	public.Scope().Insert(types.NewAlias(types.NewTypeName(token.NoPos, public, "File", nil), moved).Obj())

	if got, want := exportedNames(public), []string{"File", "File.Close", "File.Size"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// publicPackages returns the packages that another module can import, from the compiler's export data.
func publicPackages(t *testing.T, root string) (packages []*types.Package) {
	t.Helper()

	paths := map[string]bool{}
	for file := range shippedImports(t, root) {
		if dir := path.Dir(file); !isInternal(dir) && !within(dir, "cmd") {
			paths["consilium/"+dir] = true
		}
	}

	const format = `{{if ne .Name "main"}}{{.ImportPath}} {{.Export}}{{end}}`
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-export", "-f", format}, slices.Sorted(maps.Keys(paths))...)...)
	list.Dir = root
	list.Stderr = os.Stderr
	out, err := list.Output()
	require.NoError(t, err)

	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		importPath, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[importPath] = file
	}

	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for importPath := range exports {
		p, err := from.Import(importPath)
		require.NoError(t, err)
		packages = append(packages, p)
	}
	return packages
}

func isInternal(importPath string) bool { return strings.Contains("/"+importPath+"/", "/internal/") }

// exportedNames returns the exported declarations of a package, with the fields and methods of its types as Type.Member.
func exportedNames(p *types.Package) (names []string) {
	for _, name := range p.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		names = append(names, name)

		declared, isType := p.Scope().Lookup(name).(*types.TypeName)
		if !isType || declared.IsAlias() && isListedElsewhere(declared.Type()) {
			continue
		}
		for _, member := range members(declared.Type()) {
			if token.IsExported(member) {
				names = append(names, name+"."+member)
			}
		}
	}
	return names
}

// isListedElsewhere reports whether a type has an importable name of its own, under which its members are promised.
func isListedElsewhere(t types.Type) bool {
	named, ok := dereference(t).(*types.Named)
	if !ok {
		return false
	}
	declared := named.Obj()
	return declared.Pkg() == nil || declared.Exported() && !isInternal(declared.Pkg().Path())
}

// members returns the methods and fields of a type, including those promoted from embedded types that cannot be imported.
func members(t types.Type) (names []string) {
	t = dereference(t)
	if named, ok := t.(*types.Named); ok {
		for method := range named.Methods() {
			names = append(names, method.Name())
		}
	}

	switch underlying := t.Underlying().(type) {
	case *types.Interface:
		for method := range underlying.Methods() {
			names = append(names, method.Name())
		}
	case *types.Struct:
		for field := range underlying.Fields() {
			names = append(names, field.Name())
			if field.Embedded() && !isListedElsewhere(field.Type()) {
				names = append(names, members(field.Type())...)
			}
		}
	}
	return names
}

// dereference returns the type behind aliases and one pointer.
func dereference(t types.Type) types.Type {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	return types.Unalias(t)
}

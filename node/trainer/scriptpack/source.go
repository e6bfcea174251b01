package scriptpack

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// source is what can be told of a Python program without running it. A script cannot run as far as consilium.fit until its data are in
// place, so only its text can say whether it needs that.
type source struct {
	dir   string
	roots []string // in which imports are sought, relative to dir

	modules  []string // the script, and the files below dir that it imports
	configs  []string // the configuration files that they name
	texts    []string // string literals, arguments of the command, and words of the configuration
	written  []string // those literals that stand in a statement which writes a file
	loop     evidence // that consilium.fit gets an argument which describes the script's loop
	usesRows bool     // it reads consilium.start()["rows"]
}

// evidence says where a program has a keyword of the loop, such as epochs.
type evidence int

const (
	nowhere     evidence = iota
	asParameter          // of a definition of fit, or of a lambda among its arguments
	asArgument
)

var (
	commentOrString = regexp.MustCompile(`#.*|(?s:""".*?"""|'''.*?''')|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`)
	importStatement = regexp.MustCompile(`(?m)(?:^|[;:])[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import\b[ \t]*(\([^)]*\)|[^\n;]*)`)
	loopArgument    = regexp.MustCompile(`\b(optimi[sz]er|scheduler|epochs|max_grad_norm)\s*=[^=]`)
	lambdaHead      = regexp.MustCompile(`\blambda\b[^:]*:`)
	writesFile      = regexp.MustCompile(`to_csv|savetxt|,\s*(mode\s*=\s*)?["'][wa][bt+]?["']`)
	configWord      = regexp.MustCompile(`[\pL\pN_./-]+`)
)

// readSource reads the Python files that a command starts in a folder.
func readSource(dir string, command []string) *source {
	s := &source{dir: dir, roots: []string{"."}}
	for _, word := range command[1:] {
		s.addText(word[strings.LastIndex(word, "=")+1:])
		if path.Ext(word) == ".py" {
			s.roots = append(s.roots, path.Dir(word))
			s.addFile(path.Clean(word))
		} else if slices.Contains(command, "-m") { // the adapters name a module as MODULE:NAME
			module, _, _ := strings.Cut(word, ":")
			s.addModule(s.roots, module)
		}
	}
	return s
}

func (s *source) addFile(name string) {
	if !filepath.IsLocal(name) || slices.Contains(s.modules, name) {
		return
	}
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil { // the module is installed, or the program will report its lack
		return
	}
	s.modules = append(s.modules, name)

	code := s.takeLiterals(strings.ReplaceAll(string(text), "\r\n", "\n"))
	for _, statement := range importStatement.FindAllStringSubmatch(code, -1) {
		from := strings.TrimLeft(statement[1], ".")
		roots := s.roots
		if dots := len(statement[1]) - len(from); dots > 0 {
			roots = []string{path.Join(name, strings.Repeat("../", dots))}
		}

		for item := range strings.SplitSeq(strings.Trim(statement[2], "()"), ",") {
			names := strings.Fields(item) // NAME, or NAME as ALIAS
			if len(names) == 0 {
				continue
			}
			switch module, alias := strings.TrimPrefix(from+"."+names[0], "."), names[len(names)-1]; module {
			case "consilium":
				s.loop = max(s.loop, findLoop(code, alias+".fit"))
			case "consilium.fit":
				s.loop = max(s.loop, findLoop(code, alias))
			default:
				s.addModule(roots, module)
			}
		}
	}
}

// addModule adds the files that importing a dotted name runs. The node supplies its own library.
func (s *source) addModule(roots []string, module string) {
	if module == "consilium" || strings.HasPrefix(module, "consilium.") {
		return
	}
	for _, name := range roots {
		for part := range strings.SplitSeq(module, ".") {
			name = path.Join(name, part)
			s.addFile(name + ".py")
			s.addFile(name + "/__init__.py")
		}
	}
}

// takeLiterals notes a file's strings, and returns its code without them and without comments.
func (s *source) takeLiterals(text string) string {
	for _, span := range commentOrString.FindAllStringIndex(text, -1) {
		if text[span[0]] == '#' {
			continue
		}
		literal := strings.Trim(text[span[0]:span[1]], `"'`)
		line, _, _ := strings.Cut(text[strings.LastIndexByte(text[:span[0]], '\n')+1:], "\n")

		s.addText(literal)
		s.usesRows = s.usesRows || literal == "rows" && strings.Contains(text, "start(")
		if writesFile.MatchString(line) {
			s.written = append(s.written, path.Clean(literal))
		}
		if strings.Contains(line, "sys.path") {
			s.roots = append(s.roots, cmp.Or(literal, "."))
		}
	}
	return strings.ReplaceAll(commentOrString.ReplaceAllString(text, " "), "\\\n", " ")
}

// addText notes a possible path. JSON does not count as a configuration, since labels and splits often have that format.
func (s *source) addText(text string) {
	text = path.Clean(text)
	if slices.Contains(s.texts, text) {
		return
	}
	s.texts = append(s.texts, text)

	if !filepath.IsLocal(text) || !slices.Contains([]string{".yaml", ".yml", ".toml", ".ini", ".cfg"}, path.Ext(text)) {
		return
	}
	if content, err := os.ReadFile(filepath.Join(s.dir, text)); err == nil {
		s.configs = append(s.configs, text)
		for _, word := range configWord.FindAllString(string(content), -1) {
			s.addText(word)
		}
	}
}

// findLoop looks for the loop's keywords in the calls and definitions of a function.
func findLoop(code, function string) (found evidence) {
	call := regexp.MustCompile(`(?:(\bdef\s+)|^|[^\w.])` + regexp.QuoteMeta(function) + `\s*\(`)
	for _, span := range call.FindAllStringSubmatchIndex(code, -1) {
		own := outermost(code[span[1]:])
		if isDefinition := span[2] >= 0; !isDefinition && loopArgument.Match(lambdaHead.ReplaceAll(own, nil)) {
			return asArgument
		}
		if loopArgument.Match(own) {
			found = asParameter
		}
	}
	return found
}

// outermost returns the code up to the bracket that closes an open one, without what further brackets enclose.
func outermost(code string) (own []byte) {
	for i, depth := 0, 1; i < len(code) && depth > 0; i++ {
		if depth == 1 {
			own = append(own, code[i])
		}
		switch code[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
	}
	return own
}

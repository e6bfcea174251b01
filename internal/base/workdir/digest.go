package workdir

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"consilium/internal/base/durable"
)

// Digest returns a hash of the program that a command starts in a folder. It covers the code and the configuration files below that
// folder and below the folder of each script in the command, and any other file there whose name they mention, such as pretrained
// weights. It leaves out environments, hidden folders that are not mentioned, and the paths for which skip returns true.
func Digest(folder string, command []string, skip func(path string) bool) []byte {
	l := &lister{skip: skip, visited: map[string]bool{}}
	l.list(folder, ".")
	for _, word := range command {
		path := word
		if !filepath.IsAbs(word) {
			path = filepath.Join(folder, word)
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}

		l.files = append(l.files, listed{word, path})
		if script, err := durable.Resolve(path); err == nil && hasExtension(word, codeExtensions) {
			l.list(filepath.Dir(script), filepath.Dir(word))
		}
	}

	mentioned := map[string]bool{}
	mention := func(text string) {
		for name := range strings.FieldsFuncSeq(text, endsFileName) {
			mentioned[name] = true
		}
	}
	mention(strings.Join(command, " "))
	for _, f := range l.files {
		if info, err := os.Stat(f.path); (f.isSource() || slices.Contains(command, f.name)) && err == nil && info.Size() <= maxCopiedFile {
			text, _ := os.ReadFile(f.path) // the program reports a file that it needs and cannot read
			mention(string(text))
		}
	}

	for _, hidden := range l.hidden {
		if mentioned[filepath.Base(hidden.name)] {
			l.list(hidden.path, hidden.name)
		}
	}

	digest := sha256.New()
	for _, f := range l.files {
		if f.isSource() || f.isAmong(mentioned) {
			fmt.Fprintf(digest, "%q %x\n", f.name, hashFile(f.path))
		}
	}
	return digest.Sum(nil)
}

func endsFileName(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
}

// listed is a file with the name by which the program reaches it, which stays the same when the whole folder is moved.
type listed struct{ name, path string }

func (f listed) isSource() bool {
	return hasExtension(f.name, codeExtensions) || hasExtension(f.name, configExtensions)
}

// isAmong reports whether a file's name is mentioned. A name with a space or a bracket has been split into several words.
func (f listed) isAmong(mentioned map[string]bool) bool {
	parts := strings.FieldsFunc(filepath.Base(f.name), endsFileName)
	return !slices.ContainsFunc(parts, func(part string) bool { return !mentioned[part] })
}

// lister collects the files below folders. It follows links, since a package is often linked into a project.
type lister struct {
	skip    func(path string) bool
	visited map[string]bool
	files   []listed
	hidden  []listed // folders that were passed over
}

func (l *lister) list(folder, name string) {
	folder, err := durable.Resolve(folder)
	if err != nil || l.visited[folder] {
		return
	}
	l.visited[folder] = true

	children, _ := os.ReadDir(folder)
	for _, child := range children {
		f := listed{filepath.Join(name, child.Name()), filepath.Join(folder, child.Name())}
		switch info, err := os.Stat(f.path); {
		case err != nil || l.skip(f.path):
		case info.Mode().IsRegular() && info.Size() > 0 && !isOwnOutput(info):
			l.files = append(l.files, f)
		case !info.IsDir() || child.Name() == SavedFolder || isDerived(child.Name()) || isEnvironment(f.path):
		case strings.HasPrefix(child.Name(), "."):
			l.hidden = append(l.hidden, f)
		default:
			l.list(f.path, f.name)
		}
	}
}

// hashFile returns nil for a file that cannot be read.
func hashFile(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()

	digest := sha256.New()
	if _, err := io.Copy(digest, f); err != nil {
		return nil
	}
	return digest.Sum(nil)
}

package scriptpack

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/node/trainer/reads"
)

var tableName = regexp.MustCompile(`(?i)^[^{}%*:]*[^{}%*:/]\.(csv|tsv|xlsx)(\.gz)?$`)

// tablePath returns the path at which the program opens its table, or "" if the source does not show that. table is the file that the
// user has given, and packed has the files of --file.
func (s *source) tablePath(table string, packed []string) string {
	var candidates []string
	for _, text := range s.texts {
		if path.Base(text) != filepath.Base(table) && !tableName.MatchString(path.Base(text)) || strings.Contains(text, ":") {
			continue
		}

		name := s.complete(text[strings.LastIndex(text, "}")+1:])
		file := filepath.Join(s.dir, name)
		isPacked := slices.ContainsFunc(packed, func(listed string) bool { return account.Within(filepath.Join(s.dir, listed), file) })
		switch {
		case reads.CheckPath(name) != nil:
		case isSameFile(file, table):
			return name
		case !isPacked && !slices.Contains(s.written, text) && !slices.Contains(candidates, name):
			candidates = append(candidates, name)
		}
	}

	if len(candidates) != 1 || s.usesRows {
		return ""
	}
	return candidates[0]
}

// complete returns the path of a file whose name the program joins to that of a folder, if just one nearby file has that name.
func (s *source) complete(name string) string {
	if _, err := os.Stat(filepath.Join(s.dir, name)); err == nil {
		return path.Join(".", name)
	}

	var found []string
	folders := slices.Concat(s.roots, []string{".."})
	for range 2 {
		for _, above := range folders {
			for _, text := range s.texts {
				if folder := path.Join(above, text); !slices.Contains(folders, folder) && reads.IsDir(filepath.Join(s.dir, folder)) {
					folders = append(folders, folder)
				}
			}
		}
	}
	for _, folder := range folders {
		file := path.Join(folder, name)
		isNamed := folder != ".." || slices.Contains(s.texts, "..") || path.Dir(name) != "."
		if _, err := os.Stat(filepath.Join(s.dir, file)); err == nil && isNamed && !slices.Contains(found, file) {
			found = append(found, file)
		}
	}

	if len(found) != 1 {
		return name
	}
	return found[0]
}

// expectedFolders returns the author's folders that the source names, such as checkpoints/. It leaves out those among the data, where an
// empty one could pass for a class.
func (s *source) expectedFolders(data string) (folders []string) {
	for _, name := range s.texts {
		if !reads.IsDir(filepath.Join(s.dir, name)) {
			name = path.Dir(name)
		}

		isData := strings.HasPrefix(name+"/", data+"/")
		if reads.CheckPath(name) == nil && strings.Trim(name, "./") != "" && !isData && reads.IsDir(filepath.Join(s.dir, name)) {
			folders = append(folders, name)
		}
	}

	slices.Sort(folders)
	folders = slices.Compact(folders)
	return folders[:min(len(folders), reads.MaxFolders)]
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a) // SameFile is false for nil
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// leaveOut returns names below dir that cover the given files and folders, except for the data. It also returns what it has left out.
func leaveOut(dir string, names, data []string) (kept, omitted []string) {
	for _, name := range names {
		file := filepath.Join(dir, name)
		switch {
		case slices.ContainsFunc(data, func(d string) bool { return account.Within(d, file) }):
			omitted = append(omitted, name)
		case slices.ContainsFunc(data, func(d string) bool { return account.Within(file, d) }):
			var children []string
			found, _ := os.ReadDir(file) // the program reports a file that it lacks
			for _, child := range found {
				if !strings.HasSuffix(child.Name(), initialSuffix) {
					children = append(children, filepath.Join(name, child.Name()))
				}
			}
			inside, left := leaveOut(dir, children, data)
			kept = append(kept, inside...)
			omitted = append(omitted, left...)
		default:
			kept = append(kept, name)
		}
	}
	return kept, omitted
}

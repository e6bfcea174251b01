package scriptpack

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

const flowerProject = "pyproject.toml"

// needsFlowerProject reports whether a Flower client names a setting that only its pyproject.toml supplies. Packing that file in any other
// case would make the study's hash depend on a file that the client does not need.
func (r Request) needsFlowerProject() bool {
	if !slices.Contains(r.Command, "consilium.flower") {
		return false
	}
	project, err := toml.DecodeFile(filepath.Join(r.Dir, flowerProject), new(map[string]any))
	if err != nil {
		return false
	}

	named := readSource(r.Dir, r.Command).texts
	return slices.ContainsFunc(project.Keys(), func(key toml.Key) bool {
		name, isSetting := strings.CutPrefix(strings.Join(key, "."), "tool.flwr.app.config.")
		isGiven := slices.ContainsFunc(r.Settings, func(setting string) bool { return strings.HasPrefix(setting, name+"=") })
		return isSetting && !isGiven && slices.Contains(named, name)
	})
}

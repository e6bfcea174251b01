package programcmd

import (
	"fmt"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
)

// ParseSettings reads name=value as TOML does. A value that is not TOML is text.
func ParseSettings(list []string) (map[string]any, error) {
	all := map[string]any{}
	for _, text := range list {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("--setting %s has no value: write NAME=VALUE, such as lr=0.01", words.Shell(text))
		}
		var one struct{ Value any }
		if _, err := toml.Decode("value = "+value, &one); err != nil {
			one.Value = value
		}
		all[name] = one.Value
	}
	return all, nil
}

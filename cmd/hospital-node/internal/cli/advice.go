package cli

import (
	"path/filepath"
	"regexp"
	"strings"

	"consilium/internal/base/words"
)

// advisedCommand matches a quoted command that needs a home, after the name of another hospital if that one is to type it.
var advisedCommand = regexp.MustCompile("(?:(\\S+) can end it with )?`hospital-node (?:study \\w+|status|doctor)[^`]*`")

// AddHomeToAdvice completes the commands that a node of a testnet advises. A node leaves out --home, which its hospital sets once,
// but the user of a testnet has a home for each hospital, side by side.
func AddHomeToAdvice(text, home string) string {
	return advisedCommand.ReplaceAllStringFunc(text, func(advice string) string {
		if strings.Contains(advice, " --home") {
			return advice
		}

		at := home
		if other := advisedCommand.FindStringSubmatch(advice)[1]; other != "" {
			at = filepath.Join(home, "..", strings.ToLower(other))
		}
		return strings.TrimSuffix(advice, "`") + " --home " + words.Shell(at) + "`"
	})
}

// completeAdvice is AddHomeToAdvice if the command's home belongs to a testnet.
func (a *App) completeAdvice(text string) string {
	if a.home == "" || !strings.Contains(text, "`hospital-node ") || !Exists(filepath.Join(a.home, "..", "testnet.json")) {
		return text
	}
	return AddHomeToAdvice(text, a.home)
}

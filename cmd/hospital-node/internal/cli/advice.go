package cli

import (
	"path/filepath"
	"regexp"
	"strings"

	"consilium/internal/base/words"
)

// advisedCommand matches a quoted command that needs a home, after the name of another hospital if that one is to type it. The
// word "there" after it also means another hospital.
var advisedCommand = regexp.MustCompile("(?:(\\S+) can end it with )?" +
	"`hospital-node (?:study \\w+|data add|data describe --study|data check --show|status|doctor)[^`]*`(?: there\\b)?")

// AddHomeToAdvice completes the commands that a node of a testnet advises. A node leaves out --home, which its hospital sets once,
// but the user of a testnet has a home for each hospital, side by side.
func AddHomeToAdvice(text, home string) string {
	return advisedCommand.ReplaceAllStringFunc(text, func(advice string) string {
		if strings.Contains(advice, " --home") || !strings.HasSuffix(advice, "`") {
			return advice
		}

		at := home
		if other := advisedCommand.FindStringSubmatch(advice)[1]; other != "" {
			at = filepath.Join(home, "..", strings.ToLower(other))
		}
		return strings.TrimSuffix(advice, "`") + " --home " + words.Shell(at) + "`"
	})
}

// completeAdvice is AddHomeToAdvice if the command's home belongs to a testnet. Elsewhere it repeats a typed --home, though not in a
// command that another hospital is to type.
func (a *App) completeAdvice(text string) string {
	switch {
	case a.home == "" || !strings.Contains(text, "`hospital-node "):
		return text
	case Exists(filepath.Join(a.home, "..", "testnet.json")):
		return AddHomeToAdvice(text, a.home)
	}

	return advisedCommand.ReplaceAllStringFunc(text, func(advice string) string {
		if strings.Contains(advice, " --home") || !strings.HasPrefix(advice, "`") || !strings.HasSuffix(advice, "`") {
			return advice
		}
		return strings.TrimSuffix(advice, "`") + a.TypedHome() + "`"
	})
}

// TypedHome returns " --home DIR" if the user had to type that, and so needs it in the next command. Otherwise it returns "".
func (a *App) TypedHome() string {
	if !a.isHomeTyped || a.Remote {
		return ""
	}
	return " --home " + words.Shell(a.home)
}

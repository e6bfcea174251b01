package main

import (
	"strings"
	"testing"
)

func TestAnUnknownVariableNamesAGuessedEncoding(t *testing.T) {
	rows := strings.Repeat("60,no\n71,yes\n55,no\n", 60)
	for header, isNamed := range map[string]bool{"age,\xcb\xc0\xcd\xf6\n": true, "age,结果\n": false} { // the first is 死亡 in GBK
		file := strings.TrimSpace(writeTables(t, header+rows))
		for _, line := range [][]string{
			{"demo", file, "--outcome", "死亡"},
			{"demo", file, "--ask", "table1(age ~ 死亡)"},
			{"sim", file, "--outcome", "死亡", "--away", "0"},
			{"testnet", "up", file, "--outcome", "死亡", "--dir", t.TempDir()},
		} {
			if printed := typeCommand(t, exitInput, line...); strings.Contains(printed, "encoding was guessed") != isNamed {
				t.Errorf("%q with the header %q prints: %s", line, header, printed)
			}
		}
	}
}

package words

import (
	"slices"
	"testing"
)

func TestSplitCommand(t *testing.T) {
	for command, want := range map[string][]string{
		`python3  train.py`:               {"python3", "train.py"},
		`python3 'my project/train.py'`:   {"python3", "my project/train.py"},
		`python3 my\ project/a.py "$X y"`: {"python3", "my project/a.py", "$X y"},
		`C:\python\python.exe a.py`:       {`C:\python\python.exe`, "a.py"},
		`python3 /home/o'brien/train.py`:  {"python3", "/home/o'brien/train.py"},
	} {
		if got := SplitCommand(command); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %v", command, got, want)
		}
	}
}

func TestShellIsSplitAgain(t *testing.T) {
	for _, word := range []string{"plain/x.csv", "my home", "o'brien", "$HOME; ls", `a"b`} {
		if got := SplitCommand("cat " + Shell(word)); !slices.Equal(got, []string{"cat", word}) {
			t.Errorf("%s: %q", word, got)
		}
	}
}

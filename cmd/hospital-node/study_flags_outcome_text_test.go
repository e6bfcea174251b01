package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestThePrintedEventCanBePasted(t *testing.T) {
	for _, level := range []string{"no\u00a0tumour", `no\tumour`, `no "tumour"`, "no tumour's", `no "tumour's"`, "no ~ (a, $b)!"} {
		text := "age,finding\n"
		for i := range 120 {
			text += fmt.Sprintf("%d,\"%s\"\n", 30+i%53, strings.ReplaceAll([]string{level, "tumour", "tumour"}[i%3], `"`, `""`))
		}
		line := writeTables(t, text) + "--exact --hospitals 3 "

		_, printed := prepareDemo(t, line+"--outcome finding")
		flag := regexp.MustCompile(`(--outcome .*) takes the other`).FindStringSubmatch(printed)
		if flag == nil {
			t.Fatalf("no flag is printed for %q:\n%s", level, printed)
		}
		if _, printed = prepareDemo(t, line+flag[1]); !strings.Contains(printed, "The dot stands for") {
			t.Errorf("%s is refused:\n%s", flag[1], printed)
		}
	}
}

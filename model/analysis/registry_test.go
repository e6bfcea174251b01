package analysis

import (
	"strings"
	"testing"

	"consilium/model/analysis/internal/rcall"
)

// What people type from habit leads to the question that is meant, and that question can be asked.
func TestNamesOfRLeadToQuestions(t *testing.T) {
	if len(rcall.Elsewhere) < 20 {
		t.Fatalf("only %d names", len(rcall.Elsewhere))
	}
	for name, instead := range rcall.Elsewhere {
		if _, ok := KindNamed(name); ok {
			t.Errorf("%s is a question, and its hint leads to %s", name, instead)
		}
		_, err := Ask(name+"(age ~ arm)", Context{Dictionary: ward})
		if err == nil || !strings.HasPrefix(err.Error(), "column 1: "+name+" is not supported: ") {
			t.Errorf("%s: %v", name, err)
		}
		question := instead[:strings.LastIndex(instead, ")")+1]
		if _, err := Ask(question, Context{Dictionary: ward}); err != nil {
			t.Errorf("%s leads to %s: %v", name, question, err)
		}
	}
	for name := range rcall.Nearest {
		_, err := Ask("lm(bmi ~ I("+name+"(age)))", Context{Dictionary: ward})
		if err == nil || !strings.Contains(err.Error(), name+"(…) is not offered: ") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

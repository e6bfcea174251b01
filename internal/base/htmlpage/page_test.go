package htmlpage

import "testing"

func TestCommandsAreSetAsCodeAndEscaped(t *testing.T) {
	got := markCommands("<b> `study stop <i>` or `a` ` $1")
	if want := "&lt;b&gt; <code>study stop &lt;i&gt;</code> or <code>a</code> ` $1"; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

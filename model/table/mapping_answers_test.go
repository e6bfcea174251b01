package table

import (
	"errors"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAnAnswerChangesNoOtherLine(t *testing.T) {
	const line = `confirm.age = ["unit"]`
	for name, c := range map[string]struct{ text, line, want string }{
		"no file":         {"", line, line + "\n"},
		"no last newline": {"# mine\nfile = 'a.csv'  # ours", line, "# mine\nfile = 'a.csv'  # ours\n" + line + "\n"},
		"from Windows":    {"\ufefffile = 'a.csv'\r\n", line, "\ufefffile = 'a.csv'\r\n" + line + "\r\n"},
		"the same key":    {"\ufeffconfirm . 'age'=[0]\n# end\n", line, "\ufeff" + line + "\n# end\n"},
		"several lines":   {"confirm.age = [\n 0, # real\n]\nrow = 'all'\n", line, line + "\nrow = 'all'\n"},
		"there already":   {"confirm.age=['unit'] # yes", line, "confirm.age=['unit'] # yes"},
		"in a comment":    {"# confirm.age = [0]\n", line, "# confirm.age = [0]\n" + line + "\n"},
		"in a text":       {"sheet = '''\n[a]\nconfirm.age = 1'''\n", line, "sheet = '''\n[a]\nconfirm.age = 1'''\n" + line + "\n"},
		"above a section": {"row = 'all'\n\n# c\n[column]\na = 'b'\n", line, "row = 'all'\n" + line + "\n\n# c\n[column]\na = 'b'\n"},
		"its own section": {"[confirm]\nx = [0]\n\n[column]\n", line, "[confirm]\nx = [0]\nage = [\"unit\"]\n\n[column]\n"},
		"replaced in it":  {"[confirm]\nage = [0]\nx = [0]\n", line, "[confirm]\nage = [\"unit\"]\nx = [0]\n"},
		"as a section":    {"[recode.x]\na = 'b'\n[recode.y]\n", `recode.x = { 0 = "" }`, "recode.x = { 0 = \"\" }\n[recode.y]\n"},
		"a quoted key":    {"", `column."a=ö" = "b"`, "column.\"a=ö\" = \"b\"\n"},
	} {
		got, err := WithAnswers([]byte(c.text), []string{c.line})
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, c.want)
		}
	}
}

func TestOnlyAnswersAreTaken(t *testing.T) {
	for _, line := range []string{
		"", "yes", `file = "other.csv"`, `command = ["true"]`, `folder = "."`, `runs_in = "."`, `"file" = "other.csv"`, `File = "other.csv"`,
		"row = \"all\"\nfile = \"other.csv\"", `row = "all" file = "other.csv"`, `[column]`, `column = { a = "b" }`, `recode.a.b = "c"`,
		`row = "some"`, `confirm.age = ["units"]`, `confirm.age = [`, `column.x = "x * …"`, `recode.x = { a = "…", b = "c" }`,
	} {
		if _, err := WithAnswers(nil, []string{line}); !errors.As(err, new(*AnswerError)) {
			t.Errorf("%q: got %v, want a refusal", line, err)
		}
	}

	if _, err := WithAnswers([]byte(`column = { a = "b" }`), []string{`column.a = "c"`}); err == nil {
		t.Error("a line that holds other keys too was changed")
	}
}

func TestBlanksAreFilledAsText(t *testing.T) {
	var asked []string
	got := Answer{Line: `recode.x = { "a…" = "b", "c = \"…\"" = "…", d = "…" }`}.Fill(func(blank string) string {
		asked = append(asked, blank)
		return `"1"`
	})
	if want := `recode.x = { "a…" = "b", "c = \"…\"" = "\"1\"", d = "\"1\"" }`; got != want || len(asked) != 2 {
		t.Errorf("got %s after %q, want %s", got, asked, want)
	}
}

func TestEachAnswerSettlesItsQuestion(t *testing.T) {
	const number, flag = "x = { range = [0, 300] }", "x = { levels = ['no', 'yes'] }"
	for name, c := range map[string]struct{ variable, mapping, header, cells, blank string }{
		"no column":       {number, "", "weight", "70|80", "weight"},
		"unknown texts":   {flag, `recode.x = { j = "yes" }`, "x", "j|no|si|unknown", "yes"},
		"limits":          {number, "", "x", "5|6|>30", "31"},
		"yes or empty":    {flag, "", "x", "yes||", ""},
		"another coding":  {"x = { levels = ['0', '1'] }", "", "x", "1|2", "1"},
		"a code":          {"x = { range = [0, 1000] }", "", "x", "5|6|7|999", ""},
		"days or months":  {"x = { range = [2020-01-01, 2030-01-01] }", "", "x", "05/07/2026", ""},
		"a decimal comma": {"x = { range = [0, 9000] }", "", "x", `"2,454"`, ""},
		"several rows":    {number, "", "x,patient_id", "5,a|6,b|7,c", ""},
	} {
		t.Run(name, func(t *testing.T) {
			d, m := parse(t, "[variable]\n"+c.variable, c.mapping)
			m.Options = Options{AsksDoubts: true, HasStatistics: true}
			rows := invent("age,"+c.header, 60, func(row int) string { return "50," + inTurn(c.cells)(row) })
			read := func(lines ...string) *Report {
				answered, err := m.Answered(lines...)
				require.NoError(t, err)
				_, report, err := Read([]byte(rows), answered, d)
				require.NoError(t, err)
				return report
			}

			before := read()
			questions := before.OpenQuestions()
			if len(questions) != 1 {
				t.Fatalf("got the questions %v for %v, want one", questions, before.Err())
			}
			for _, a := range questions[0].Answers {
				line := a.Fill(func(string) string { return c.blank })
				after := read(line)
				if err := errors.Join(after.Err(), CheckSettled(line, before, after)); err != nil {
					t.Errorf("with %s: %v", line, err)
				}
			}
		})
	}
}

func TestAnAnswerMustFitAQuestion(t *testing.T) {
	d, m := parse(t, "[variable]\nx = { levels = ['no', 'yes'] }\ny = { range = [0, 9] }", "")
	rows := []byte("x,z\n" + strings.Repeat("si,1\nno,2\n", 20))
	_, before, err := Read(rows, m, d)
	require.NoError(t, err)

	for _, line := range []string{
		`recode.x = { si = "maybe" }`, `recode.x = { oui = "yes" }`, `column.y = "w"`, `column.x = "z"`, `row = "all"`,
	} {
		answered, err := m.Answered(line)
		require.NoError(t, err)
		_, after, err := Read(rows, answered, d)
		require.NoError(t, err)
		if CheckSettled(line, before, after) == nil {
			t.Errorf("%s is taken", line)
		}
	}
}

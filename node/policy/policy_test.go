package policy

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestLimits(t *testing.T) {
	home := t.TempDir()
	write := func(text string) {
		t.Helper()
		require.NoError(t, os.WriteFile(filepath.Join(home, File), []byte(text), 0o600))
	}
	check := func(patients, parameters int) string {
		t.Helper()
		p, err := Of(home)
		require.NoError(t, err)
		err = p.Check("Readmission", patients, parameters)
		if e := (*LimitError)(nil); errors.As(err, &e) {
			if !strings.Contains(err.Error(), "Readmission uses") || !strings.Contains(err.Error(), "lift."+e.Limit+" = ") ||
				!strings.Contains(err.Error(), filepath.Join(home, File)) {
				t.Errorf("it does not say what to do: %v", err)
			}
			return e.Limit
		}
		return ""
	}
	for _, c := range []struct {
		patients   int
		parameters int
		limit      string
	}{{0, 9, ""}, {1, 0, Patients}, {9, 0, Patients}, {10, 0, ""}, {26, 9, Parameters}, {27, 9, ""}} {
		if got := check(c.patients, c.parameters); got != c.limit {
			t.Errorf("%d patients, %d parameters: %q, want %q", c.patients, c.parameters, got, c.limit)
		}
	}
	write("[budget]\nepsilon = 3\n[lift.patients]\nname = \"A. Meier\"\nreason = \"invented rows\"\n")
	if check(3, 0) != "" || check(3, 9) != Parameters || check(26, 9) != Parameters {
		t.Error("one limit is lifted, and not the other")
	}
	for text, want := range map[string]string{
		"[lift.patient]\nname = \"a\"\nreason = \"b\"":   `line 1: unknown disclosure rule "patient"`,
		"\n[lift.patients]\nname = \"a\"":                "line 2: lifting patients requires a name and a reason",
		"[lift.patients]\nnam = \"a\"":                   `line 2: unknown key "lift.patients.nam"; did you mean "lift.patients.name"?`,
		"help = { name = \"a\" }":                        "line 1: automatic approval as a helper needs a name and a reason",
		"[refuse]\ngroups = 20":                          "did you mean \"refuse.few\"?\nThe keys are refuse.variables",
		"refuse.noise = true":                            `did you mean "require.noise"?`,
		"refuse.variables = ['hiv', '']":                 "line 1: variables has an empty name",
		"patients = 3":                                   `line 1: unknown key "patients"`,
		"lift.parameters = { reason = \"b\", name = 3 }": "line 1",
	} {
		write(text)
		if _, err := Of(home); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestSecretsStay(t *testing.T) {
	home := t.TempDir()
	first, err := Secrets(home)
	require.NoError(t, err)
	second, err := Secrets(home)
	require.NoError(t, err)
	other, err := Secrets(t.TempDir())
	require.NoError(t, err)
	info, err := os.Stat(filepath.Join(home, SecretsFile))
	if err != nil || info.Mode().Perm() != 0o600 || string(first.Key) != string(second.Key) || string(first.Key) == string(other.Key) {
		t.Errorf("%v, %v", info, err)
	}
}

func FuzzPolicy(f *testing.F) {
	f.Add("[lift.patients]\nname = \"A. Meier\"\nreason = \"invented rows\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parse([]byte(text)); err == nil {
			for name, l := range p.Lift {
				if l.Name == "" || l.Reason == "" {
					t.Errorf("%s is lifted by nobody, or for nothing", name)
				}
			}
		}
	})
}

func TestEveryKeyIsListed(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/disclosure-rules.md")
	require.NoError(t, err)

	for _, table := range reflect.VisibleFields(reflect.TypeFor[Policy]()) {
		if tag := table.Tag.Get("toml"); tag == "" || tag == "-" {
			continue
		}
		prefix := table.Tag.Get("toml") + "."
		keys := table.Type
		if keys.Kind() == reflect.Map {
			prefix += "RULE."
		}
		if keys.Kind() != reflect.Struct {
			keys = keys.Elem()
		}

		for field := range keys.Fields() {
			key := prefix + field.Tag.Get("toml")
			if !strings.Contains(allKeys, key) || !strings.Contains(string(page), "`"+key) {
				t.Errorf("the error about an unknown key, or the manual, lacks %s", key)
			}
		}
	}
}

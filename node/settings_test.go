package node

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/base/strict"
	"consilium/internal/test/require"
)

// TestEverySettingIsExplained: every setting is explained, and its example can be read.
func TestEverySettingIsExplained(t *testing.T) {
	fields := reflect.TypeFor[Settings]()
	examples := ""
	if fields.NumField() != len(explanations) {
		t.Errorf("%d settings, %d explanations", fields.NumField(), len(explanations))
	}
	for i, e := range explanations {
		if key, _, _ := strings.Cut(fields.Field(i).Tag.Get("toml"), ","); key != e.Key {
			t.Errorf("%s is explained where %s is the setting", e.Key, key)
		}
		if e.Meaning == "" || e.Default == "" || e.Example == "" {
			t.Errorf("%s: an explanation has a meaning, a default and an example", e.Key)
		}
		examples += e.Key + " = " + e.Example + "\n"
	}
	var all Settings
	require.NoError(t, strict.TOML([]byte(examples), &all))
	home := t.TempDir()
	require.NoError(t, all.Write(home))
	if again, err := ReadSettings(home); err != nil || !reflect.DeepEqual(again, all) {
		t.Errorf("written and read again: %+v, %v; want %+v", again, err, all)
	}
}

// TestSettingsAreWrittenWithExamples: the file has an example for each setting that is not set. Removing the # sets it.
func TestSettingsAreWrittenWithExamples(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, SettingsFile)
	want := Settings{Name: "dresden", Listen: []string{}, Addresses: []string{"/dns4/a\"#\n.example/tcp/1"}}
	require.NoError(t, want.Write(home))
	if got, err := ReadSettings(home); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%+v, %v; want %+v", got, err, want)
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	set := regexp.MustCompile(`(?m)^# (\w+ = )`).ReplaceAll(text, []byte("$1"))
	require.NoError(t, os.WriteFile(file, set, 0o600))
	if got, err := ReadSettings(home); err != nil || got.Page != "off" || !got.Relay {
		t.Fatalf("%+v, %v", got, err)
	}
}

func TestAnArchiveNeedsAFullPath(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, SettingsFile), []byte("name = 'a'\narchives = ['/srv/ct', 'mri']\n"), 0o600))
	if _, err := ReadSettings(home); err == nil || !strings.Contains(err.Error(), `line 2: the archive "mri"`) {
		t.Errorf("got %v, want the line and the relative path", err)
	}
}

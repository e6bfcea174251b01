package durable

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"strings"
)

// ReadFile reads a file. It returns nil and no error if the file does not exist.
func ReadFile(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// ReadLines returns the lines of a file that are not empty. The list is nil only if the file does not exist, or cannot be read.
func ReadLines(name string) ([]string, error) {
	text, err := ReadFile(name)
	if text == nil || err != nil {
		return nil, err
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), nil
}

// ReadJSON decodes a file into value. It leaves value as it is if the file does not exist.
func ReadJSON(name string, value any) error {
	data, err := ReadFile(name)
	if data == nil || err != nil {
		return err
	}
	return json.Unmarshal(data, value)
}

// WriteJSON writes a value as indented JSON that everybody may read.
// It replaces the file atomically, as [WriteFile] does.
func WriteJSON(name string, value any) error { return writeJSON(name, value, 0o644) }

// WritePrivateJSON is [WriteJSON] for a file that only its owner may read.
func WritePrivateJSON(name string, value any) error { return writeJSON(name, value, 0o600) }

func writeJSON(name string, value any, mode fs.FileMode) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(name, append(data, '\n'), mode)
}

package durable

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
)

// ReadFile reads a file. It returns nil and no error if the file does not exist.
func ReadFile(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// WriteJSON writes a value as indented JSON that everybody may read.
// It replaces the file atomically, as [WriteFile] does.
func WriteJSON(name string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(name, append(data, '\n'), 0o644)
}

package study

import (
	"bytes"
	"cmp"
	"errors"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
	"consilium/protocol"
)

// This file converts between the keys of a study and the text of its file, for the commands that make a study of their flags.
//
// Nodes recognise a repeated proposal by its bytes, and a testnet resumes by them, so the text of given keys must never change.

// firstKeys begin a study's file in this order. The others follow by the alphabet.
var firstKeys = []string{"name", "purpose", "dictionary", "tick", "scheme", "hybrid", "reveal"}

// Encode returns the file of a study, with only the keys that are set.
func Encode(s Study) ([]byte, error) {
	var text bytes.Buffer
	encoder := toml.NewEncoder(&text)
	encoder.Indent = ""

	keys := KeysSet(s)
	for _, name := range firstKeys {
		value, isSet := keys[name]
		if !isSet {
			continue
		}
		if err := encoder.Encode(map[string]any{name: value}); err != nil {
			return nil, err
		}
		delete(keys, name)
	}

	err := encoder.Encode(keys)
	return text.Bytes(), err
}

// EncodeInOrder is [Encode] with the questions in the order of their titles. Without titles that is the order of the alphabet.
func EncodeInOrder(s Study, titles []string) ([]byte, error) {
	if titles == nil {
		return Encode(s)
	}

	questions := s.Analysis
	s.Analysis = nil
	text, err := Encode(s)
	text = append(text, "\n[analysis]\n"...)
	for _, title := range titles {
		line, failure := toml.Marshal(map[string]string{title: questions[title]})
		text = append(text, line...)
		err = cmp.Or(err, failure)
	}
	return text, err
}

// CheckText parses a generated study, whose other files are in a folder. Its error has no line, because nobody has seen the text.
func CheckText(text []byte, folder string) error {
	_, err := Parse(text, Beside(folder))
	if err == nil {
		return nil
	}
	if line, rest, found := strings.Cut(err.Error(), ": "); found && strings.HasPrefix(line, "line ") {
		return errors.New(rest)
	}
	return err
}

// ReadKeys returns the keys of a study's file as they are written, without defaults. The names of the files beside it become paths.
func ReadKeys(file string) (s Study, err error) {
	text, err := strict.ReadAtMost(file, MaxFile)
	if err == nil {
		err = strict.TOML(text, &s)
	}
	if err != nil {
		_, explained := Read(file) // which adds the file's name and advice
		return s, cmp.Or(explained, err)
	}

	toPath := func(name *string) {
		if *name != "" {
			*name = filepath.Join(filepath.Dir(file), *name)
		}
	}
	toPath(&s.Dictionary)
	if s.External != nil {
		toPath(&s.External.File)
	}
	if IsTaskFile(s.Task) {
		toPath(&s.Task)
	}
	return s, nil
}

// IsTaskFile reports whether the key task names a file, as opposed to a built-in task.
func IsTaskFile(task string) bool { return strings.EqualFold(filepath.Ext(task), ".toml") }

// Override copies into s the keys that are set in with. Another scheme also removes the keys that only the earlier one has.
func Override(s *Study, with Study) error {
	if scheme := with.Scheme; scheme != "" && scheme != s.Scheme {
		s.Hybrid = false
		if scheme != protocol.SchemeShamir && scheme != "auto" {
			s.Packing = 0
		}
		if scheme != protocol.SchemeMasked && scheme != "auto" {
			s.Sliced = nil
		}
	}

	text, err := Encode(with)
	if err != nil {
		return err
	}
	return toml.Unmarshal(text, s)
}

// KeysSet returns the TOML keys of a struct whose fields are not zero. The encoder would write every key, and a file with some hundred
// defaults is unreadable.
func KeysSet(v any) map[string]any { return keysOfText(reflect.ValueOf(v)) }

func keysOfText(v reflect.Value) map[string]any {
	keys := map[string]any{}
	for _, field := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		value := v.FieldByIndex(field.Index)
		if name == "" || name == "-" || value.IsZero() {
			continue
		}

		switch value = reflect.Indirect(value); {
		case value.Kind() == reflect.Struct:
			keys[name] = keysOfText(value)
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Struct:
			var tables []map[string]any
			for _, element := range value.Seq2() {
				tables = append(tables, keysOfText(element))
			}
			keys[name] = tables
		default:
			keys[name] = value.Interface()
		}
	}
	return keys
}

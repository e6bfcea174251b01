package study

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// TestKeysAreExplained: each key of a study's file is explained once, and nothing else is.
func TestKeysAreExplained(t *testing.T) {
	var explained []string
	for _, k := range Keys() {
		if k.Meaning == "" || k.For == "" {
			t.Errorf("%s has no meaning", k.Name)
		}
		explained = append(explained, k.Name)
	}
	known := keysOf(reflect.TypeFor[Study](), "")
	for _, name := range known {
		if !slices.Contains(explained, name) {
			t.Errorf("keys does not explain %s", name)
		}
	}
	for i, name := range explained {
		if !slices.Contains(known, name) || slices.Contains(explained[:i], name) {
			t.Errorf("keys explains %s, which is no key, or stands there twice", name)
		}
	}
}

// keysOf returns the keys of a struct that TOML is decoded into, and the keys of its tables.
func keysOf(s reflect.Type, prefix string) (keys []string) {
	for field := range s.Fields() {
		field := field
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		kind := field.Type
		if kind.Kind() == reflect.Pointer {
			kind = kind.Elem()
		}
		switch {
		case field.Anonymous && kind.Kind() == reflect.Struct: // its keys stand beside the others
			keys = append(keys, keysOf(kind, prefix)...)
		case name == "" || name == "-":
		case kind.Kind() == reflect.Struct:
			keys = append(keys, keysOf(kind, prefix+name+".")...)
		default:
			keys = append(keys, prefix+name)
		}
	}
	return keys
}

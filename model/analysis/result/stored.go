package result

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"

	"consilium/model/fitted"
	"consilium/model/table"
)

// The JSON of an answer is for people and their programs: it leaves fields out, merges others, and has null for every number that is not
// finite. The stored form loses nothing. It has each exported field that is not zero under its Go name, whatever its tag and its type's
// methods say, so a field may be added but not renamed.

// stored is an answer as a home keeps it.
type stored struct {
	Exact   json.RawMessage `json:"exact"`
	Readers json.RawMessage `json:"readers"`
	Model   json.RawMessage `json:"model,omitempty"` // of both, in the form of its own file
}

// Store encodes an answer together with its view for readers. The text has counts below [MinCount].
func Store(a Answer) (_ json.RawMessage, err error) {
	var s stored
	if a.Model != nil {
		s.Model, _ = json.Marshal(a.Model) // a model that has no file either must not cost the figures
	}

	readers := a.Protected()
	a.Model, readers.Model = nil, nil
	if s.Exact, err = json.Marshal(encode(reflect.ValueOf(a))); err != nil {
		return nil, err
	}
	if s.Readers, err = json.Marshal(encode(reflect.ValueOf(readers))); err != nil {
		return nil, err
	}
	return json.Marshal(s)
}

// Load decodes what [Store] has encoded. Its errors quote no figure.
func Load(text json.RawMessage) (Answer, error) {
	var s stored
	readers := &Answer{isForReaders: true}
	a := Answer{forReaders: readers}
	if json.Unmarshal(text, &s) != nil || !decode(s.Exact, reflect.ValueOf(&a).Elem()) || !decode(s.Readers, reflect.ValueOf(readers).Elem()) {
		return Answer{}, errors.New("an answer cannot be decoded")
	}
	if model := new(fitted.Model); s.Model != nil && json.Unmarshal(s.Model, model) == nil {
		a.Model, readers.Model = model, model
	}
	return a, nil
}

// entryType is the one part of an answer that keeps its own JSON, which is that of a dictionary.
var entryType = reflect.TypeFor[table.Entry]()

// encode returns a value as plain maps, slices and scalars.
func encode(v reflect.Value) any {
	switch kind := v.Kind(); {
	case v.Type() == entryType:
		return v.Interface()
	case (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map) && v.IsNil():
		return nil
	case kind == reflect.Pointer:
		return encode(v.Elem())

	case kind == reflect.Float64:
		if x := v.Float(); math.IsNaN(x) || math.IsInf(x, 0) {
			return fmt.Sprint(x)
		}
		return v.Float()

	case kind == reflect.Slice || kind == reflect.Array:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = encode(v.Index(i))
		}
		return list

	case kind == reflect.Map:
		members := map[string]any{}
		for key, value := range v.Seq2() {
			members[key.String()] = encode(value)
		}
		return members

	case kind == reflect.Struct:
		members := map[string]any{}
		for field, value := range v.Fields() {
			if field.IsExported() && !value.IsZero() {
				members[field.Name] = encode(value)
			}
		}
		return members
	}
	return v.Interface()
}

// decode is the inverse of encode, and reports whether the text fits v.
func decode(text json.RawMessage, v reflect.Value) bool {
	var list []json.RawMessage
	var members map[string]json.RawMessage

	switch kind := v.Kind(); {
	case string(text) == "null":
		return kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map
	case v.Type() == entryType:
		return json.Unmarshal(text, v.Addr().Interface()) == nil
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return decode(text, v.Elem())

	case kind == reflect.Float64:
		x, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
		v.SetFloat(x)
		return err == nil

	case kind == reflect.Slice || kind == reflect.Array:
		ok := json.Unmarshal(text, &list) == nil
		if kind == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), len(list), len(list)))
		}
		for i, item := range list {
			ok = ok && len(list) == v.Len() && decode(item, v.Index(i))
		}
		return ok

	case kind == reflect.Map:
		ok := json.Unmarshal(text, &members) == nil
		v.Set(reflect.MakeMap(v.Type()))
		for key, member := range members {
			value := reflect.New(v.Type().Elem()).Elem()
			ok = ok && decode(member, value)
			v.SetMapIndex(reflect.ValueOf(key), value)
		}
		return ok

	case kind == reflect.Struct:
		ok := json.Unmarshal(text, &members) == nil
		for name, member := range members {
			field, found := v.Type().FieldByName(name)
			ok = ok && found && field.IsExported() && len(field.Index) == 1 && decode(member, v.Field(field.Index[0]))
		}
		return ok
	}
	return json.Unmarshal(text, v.Addr().Interface()) == nil
}

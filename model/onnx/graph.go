package onnx

import (
	"encoding/binary"
	"math"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file encodes ONNX's protocol buffers by hand. The numbers in the comments and calls below are the field numbers of onnx.proto,
// and the type… constants are values of its TensorProto.DataType.
const (
	irVersion = 9  // of the file's format
	operators = 19 // version of the operators; the first in which Equal compares texts

	typeInt64  = 7
	typeString = 8
	typeBool   = 9
	typeDouble = 11
)

// graph is an ONNX GraphProto under construction, with its parts already encoded. Nodes refer to values by name.
type graph struct {
	nodes     [][]byte
	constants [][]byte
	inputs    [][]byte
	outputs   [][]byte
	named     int
}

// node adds a NodeProto (1 input, 2 output, 4 op_type, 5 attribute) whose output has the given name, and returns that name.
func (g *graph) node(name, operator string, inputs []string, attributes ...[]byte) string {
	var b []byte
	for _, input := range inputs {
		b = text(b, 1, input)
	}
	b = text(b, 2, name)
	b = text(b, 4, operator)
	for _, a := range attributes {
		b = message(b, 5, a)
	}
	g.nodes = append(g.nodes, b)
	return name
}

// call adds an operator and returns the name of what it makes.
func (g *graph) call(operator string, inputs ...string) string {
	return g.node(g.name(), operator, inputs)
}

// name returns a fresh name for an intermediate value. It is a number, so it cannot clash with a variable's.
func (g *graph) name() string {
	g.named++
	return strconv.Itoa(g.named)
}

// intAttribute encodes an integer AttributeProto (1 name, 3 i, 20 type).
func intAttribute(name string, value int64) []byte {
	const isInt = 2
	b := text(nil, 1, name)
	b = number(b, 3, uint64(value))
	return number(b, 20, isInt)
}

// doubles adds a constant tensor with these dimensions, or a scalar if there are none.
func (g *graph) doubles(values []float64, dimensions ...int) string {
	raw := make([]byte, 0, 8*len(values))
	for _, x := range values {
		raw = binary.LittleEndian.AppendUint64(raw, math.Float64bits(x))
	}
	return g.constant(typeDouble, dimensions, func(b []byte) []byte { return text(b, 9, string(raw)) })
}

func (g *graph) double(x float64) string { return g.doubles([]float64{x}) }

func (g *graph) text(value string) string {
	return g.constant(typeString, nil, func(b []byte) []byte { return text(b, 6, value) })
}

// texts adds a constant vector.
func (g *graph) texts(values []string) string {
	return g.constant(typeString, []int{len(values)}, func(b []byte) []byte {
		for _, value := range values {
			b = text(b, 6, value)
		}
		return b
	})
}

// axis is a constant that names the columns' dimension.
func (g *graph) axis() string {
	return g.constant(typeInt64, []int{1}, func(b []byte) []byte { return text(b, 9, string(binary.LittleEndian.AppendUint64(nil, 1))) })
}

// constant adds a TensorProto (1 dims, 2 data_type, 8 name) and returns its name. data appends the values, as 6 string_data or 9
// raw_data.
func (g *graph) constant(kind uint64, dimensions []int, data func([]byte) []byte) string {
	name := g.name()
	var b []byte
	for _, d := range dimensions {
		b = number(b, 1, uint64(d))
	}
	b = number(b, 2, kind)
	b = text(data(b), 8, name)
	g.constants = append(g.constants, b)
	return name
}

// falseConstant returns the name of a constant that is false.
func (g *graph) falseConstant() string {
	return g.constant(typeBool, nil, func(b []byte) []byte { return text(b, 9, "\x00") })
}

// valueInfo encodes the ValueInfoProto (1 name, 2 type, 3 doc_string) of an input or output: a vector with a value for each patient.
func valueInfo(name string, kind uint64, about string) []byte {
	// A TensorShapeProto with one dim (1), whose size is the symbol "patients" (2 dim_param). It is the shape (2) of a tensor type with an
	// elem_type (1).
	shape := message(nil, 1, text(nil, 2, "patients"))
	tensor := message(number(nil, 1, kind), 2, shape)
	b := text(nil, 1, name)
	b = message(b, 2, message(nil, 1, tensor))
	return text(b, 3, about)
}

// file encodes the ModelProto (1 ir_version, 2 producer_name, 6 doc_string, 7 graph, 8 opset_import, 14 metadata_props).
func (g *graph) file(about string, notes [][2]string) []byte {
	var inside []byte
	for _, part := range []struct {
		field protowire.Number
		all   [][]byte
	}{{1, g.nodes}, {5, g.constants}, {11, g.inputs}, {12, g.outputs}} {
		for _, one := range part.all {
			inside = message(inside, part.field, one)
		}
	}
	inside = text(inside, 2, "model")
	b := number(nil, 1, irVersion)
	b = text(b, 2, "hospital-node")
	b = text(b, 6, about)
	b = message(b, 7, inside)
	b = message(b, 8, number(text(nil, 1, ""), 2, operators))
	for _, note := range notes {
		b = message(b, 14, text(text(nil, 1, note[0]), 2, note[1]))
	}
	return b
}

func text(b []byte, field protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(b, field, protowire.BytesType), value)
}

func message(b []byte, field protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), value)
}

func number(b []byte, field protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), value)
}

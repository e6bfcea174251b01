package adaptive

import "encoding/binary"

// Nominations are sent and stored as records: the text's length in one byte, the input's index in two, and the text.
const recordHeader = 3

// AppendTo appends the nomination's record.
func (n Nomination) AppendTo(b []byte) []byte {
	return append(binary.BigEndian.AppendUint16(append(b, byte(len(n.Text))), uint16(n.Input)), n.Text...)
}

// ParseNominations returns the records up to the first that is empty or cut off.
func ParseNominations(b []byte) (all []Nomination) {
	for len(b) > recordHeader && b[0] > 0 && len(b) >= recordHeader+int(b[0]) {
		end := recordHeader + int(b[0])
		all = append(all, Nomination{int(binary.BigEndian.Uint16(b[1:])), string(b[recordHeader:end])})
		b = b[end:]
	}
	return all
}

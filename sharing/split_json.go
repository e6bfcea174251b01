package sharing

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
)

// shareJSON is the JSON form of a Share.
type shareJSON struct {
	Party     int
	Threshold int
	Values    []Element
	Checksum  string
}

const roundingAdvice = "its values have 61 bits, which jq, JavaScript and Go's any round to 53; pass the JSON on unchanged, " +
	"for example as a json.RawMessage"

// MarshalJSON writes the share's fields and a Checksum of them, which exposes a reader that has rounded the values to float64. The
// checksum does not protect against forgery, and is as secret as the share.
func (s Share) MarshalJSON() ([]byte, error) {
	return json.Marshal(shareJSON{s.Party, s.Threshold, s.Values, s.checksum()})
}

// UnmarshalJSON refuses a share that does not match its checksum. A share without one, as release 0.9.0 wrote it, loads unchecked.
func (s *Share) UnmarshalJSON(text []byte) error {
	// Absent fields keep their values, as is usual in encoding/json. A copy of s must keep its own, too.
	saved := shareJSON{Party: s.Party, Threshold: s.Threshold, Values: slices.Clone(s.Values)}
	if json.Unmarshal(text, &saved) != nil { // whose error would quote a secret value
		return errors.New("load share: it is not an object of whole numbers: " + roundingAdvice)
	}

	loaded := Share{saved.Party, saved.Threshold, saved.Values}
	if saved.Checksum != "" && saved.Checksum != loaded.checksum() {
		return fmt.Errorf("load share: the share of party %d does not match its checksum: %s", loaded.Party, roundingAdvice)
	}
	*s = loaded
	return nil
}

// checksum returns the CRC-32 of the party, the threshold and the values, each as eight big-endian bytes.
func (s Share) checksum() string {
	data := binary.BigEndian.AppendUint64(nil, uint64(s.Party))
	data = binary.BigEndian.AppendUint64(data, uint64(s.Threshold))
	for _, v := range s.Values {
		data = binary.BigEndian.AppendUint64(data, uint64(v))
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(data))
}

package transfer

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing/wide"
)

// What the holder of a factor can open of a message: each number, less what it knows of
// the keys. Neither these nor the difference of any two are a number of the other or a
// difference of two of them. Where keys are used for two lists, they are.
func TestTheHolderOfAFactorOpensNothing(t *testing.T) {
	x := make([]wide.Element, 4)
	random(5).Fill(x)
	secrets := map[wide.Element]bool{}
	for i := range x {
		secrets[x[i]] = true
		for j := range i {
			secrets[wide.Sub(x[i], x[j])] = true
			secrets[wide.Sub(x[j], x[i])] = true
		}
	}
	for _, reused := range []bool{false, true} {
		factor, numbers := factorOf(t, random(6).Element())
		var opened []wide.Element
		for at := 0; at < len(x); at += 2 {
			_, message := numbers.Multiply(x[at:at+2], nil)
			told := make([]wide.Element, 2*digits)
			require.NoError(t, wide.Decode(told, message))
			sum := make([]wide.Element, 2)
			weighted := make([]wide.Element, 2)
			for d := digits - 1; d >= 0; d-- {
				factor.sums(d, sum, weighted)
				wide.AddTo(sum, told[2*(digits-1-d):][:2])
				opened = append(opened, sum...)
			}
			factor.used += 2
			if reused {
				factor.used = 0
				numbers.used = 0
			}
		}
		if found := found(opened, secrets); found != reused {
			t.Errorf("keys reused %v: a number was read %v", reused, found)
		}
	}
}

// found is whether a number, or the difference of two, is one of the secrets.
func found(numbers []wide.Element, secrets map[wide.Element]bool) bool {
	for i, v := range numbers {
		if secrets[v] {
			return true
		}
		for _, w := range numbers[:i] {
			if secrets[wide.Sub(v, w)] {
				return true
			}
		}
	}
	return false
}

// What an offerer can open of a chooser's message: each column, less the key stream that
// it has. Neither these nor the sum of any two are choices, or the sum of two. Where
// streams are used for two messages, they are.
func TestAnOffererOpensNothing(t *testing.T) {
	choices := randomKeys(3, 2)
	secrets := map[Key]bool{choices[0]: true, choices[1]: true, choices[0].xor(choices[1]): true}
	for _, reused := range []bool{false, true} {
		chooser, offerer := endsOf(1)
		var opened []Key
		for _, c := range choices {
			if reused {
				chooser, offerer = endsOf(1)
			}
			message, _ := chooser.Choose([]Key{c}, blockBits, randomKeys(4, 1)[0])
			for i := range baseTransfers {
				column := make([]byte, 2*KeySize)
				offerer.streams[i].XORKeyStream(column, column)
				u := keyAt(message[i*2*KeySize:])
				opened = append(opened, u, u.xor(keyAt(column)))
			}
		}
		found := false
		for i, v := range opened {
			found = found || secrets[v]
			for _, w := range opened[:i] {
				found = found || secrets[v.xor(w)]
			}
		}
		if found != reused {
			t.Errorf("streams reused %v: a choice was read %v", reused, found)
		}
	}
}

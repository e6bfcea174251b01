package cdn

import (
	"crypto/sha3"
	"fmt"
	"io"
	"math/big"
	"testing"

	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
)

func seeded(what string) io.Reader {
	shake := sha3.NewSHAKE256()
	_, _ = io.WriteString(shake, what)
	return shake
}

// run runs the same code at all parties, and fails unless all end well. Their key has 512 bits, and any two of them decrypt.
func run(t testing.TB, n int, o interactivetest.Options, code func(e *Engine) error) interactivetest.Report {
	t.Helper()
	key, shares, err := testkey.Deal(512, n, 2)
	require.NoError(t, err)
	encryptor, err := paillier.NewEncryptor(key.PublicKey, []byte("test"), paillier.DefaultExponentBits(key.PublicKey))
	require.NoError(t, err)
	programs := make([]interactive.Program, n)
	for i := range programs {
		programs[i] = func(c *interactive.Channel) error {
			e, err := New(c, Config{
				Key:       key,
				Share:     shares[i],
				Encryptor: encryptor,
				Random:    seeded(fmt.Sprint("party", i, o.Seed)),
			})
			if err != nil {
				return err
			}
			return code(e)
		}
	}
	report := interactivetest.Run(o, programs...)
	require.NoError(t, report.Err())
	return report
}

func ints(values ...int64) []*big.Int {
	var list []*big.Int
	for _, v := range values {
		list = append(list, big.NewInt(v))
	}
	return list
}

// of gives every party an encrypted list, which the first one provides.
func of(e *Engine, bits int, values ...int64) (*Vector, error) {
	own := ints(values...)
	if !e.plain && e.channel.Self() != 1 {
		own = zeros(len(values))
	}
	return e.Sum(bits, own)
}

package protocoltest_test

import (
	"cmp"
	"crypto/ed25519"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
)

// The matrix has every fault in every phase of every scheme, with a chosen number of seeds:
//
//	go test ./protocol/protocoltest -run TestMatrix -v -timeout 0 -args -matrix.seeds 10000
//
// Without flags it runs two seeds of a sample, and with CONSILIUM_LONG=1 two of each cell.
var matrix struct {
	seeds  int
	first  uint64
	scheme string
	kinds  string
	phase  string
	crypto string
	protocoltest.Matrix
}

func init() {
	flag.IntVar(&matrix.seeds, "matrix.seeds", 0, "runs of each scheme, fault and phase; 0 for 2 of a sample of them")
	flag.Uint64Var(&matrix.first, "matrix.first", 1, "the first seed")
	flag.StringVar(&matrix.scheme, "matrix.scheme", "shamir,masked,paillier", "schemes")
	flag.StringVar(&matrix.kinds, "matrix.kinds", strings.Join(protocoltest.Kinds(), ","), "kinds of faults")
	flag.StringVar(&matrix.phase, "matrix.phase", "", "one phase; empty for all")
	flag.StringVar(&matrix.crypto, "matrix.crypto", "fast", "fast, or real: Ed25519, HPKE and 1024-bit Paillier")
	flag.StringVar(&matrix.Beside, "matrix.Beside", "",
		"a kind of fault that hits another hospital besides, in a phase drawn from the seed")
	flag.IntVar(&matrix.Large, "matrix.large", 16, "one run in so many has bodies that do not fit into messages")
	flag.BoolVar(&matrix.Sliced, "matrix.sliced", false, "rounds of scheme masked are sliced")
	flag.IntVar(&matrix.Hospitals, "matrix.hospitals", 0, "how many hospitals; 0 for the fewest")
	flag.Int64Var(&matrix.Spite, "matrix.spite", 0,
		"for a minute an adversary delays what hurts most by up to so many ms, in every run; 450 in a fourth of the lies when 0")
	flag.IntVar(&matrix.Liars, "matrix.liars", 1, "how many liars collude, where the fault is a lie")
}

func cells(t *testing.T) (list []protocoltest.Cell) {
	all, err := matrix.Cells(strings.Split(matrix.scheme, ","), strings.Split(matrix.kinds, ","))
	require.NoError(t, err)
	return slices.DeleteFunc(all, func(c protocoltest.Cell) bool { return matrix.phase != "" && c.Phase.String() != matrix.phase })
}

func TestMatrix(t *testing.T) {
	long.SkipIfShort(t)

	total := 0
	takes := long.Some(t, 41)
	if matrix.seeds > 0 {
		takes = func() bool { return true }
	}
	matrix.seeds = cmp.Or(matrix.seeds, 2)
	for _, c := range cells(t) {
		if !takes() {
			continue
		}
		started := time.Now()
		opt, err := realCrypto(c)
		require.NoError(t, err)
		s, err := protocoltest.BatchOf(matrix.first, matrix.seeds, func(seed uint64) protocoltest.Options {
			one := matrix.Options(c, seed)
			one.Signer = opt.Signer
			one.Sealer = opt.Sealer
			one.Key = opt.Key
			return one
		}, nil)
		if err != nil {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		total += s.Runs
		n := matrix.Thresholds(c)
		t.Logf("%s %s %s, n=%d f=%d c=%d: %d runs, %d completed, wrong %d, split %d, hung %d, aborted %v, named %d, without a sum %d; "+
			"%.1f s",
			c.Scheme, c.Kind, c.Phase, n.Parties, n.Liars, n.Dropouts, s.Runs, s.Completed, s.Wrong, s.Split, s.Hung, s.Aborted,
			count(s.Named), s.Unopened, time.Since(started).Seconds())
		if s.Completed+s.Aborted[protocoltest.SpoiledSum] != s.Runs || len(s.Bad) > 0 {
			t.Errorf("%s %s %s: %d of %d completed; seeds that broke an invariant: %v", c.Scheme, c.Kind, c.Phase, s.Completed, s.Runs,
				s.Bad)
		}
		if matrix.crypto == "fast" {
			of := func(seed uint64) protocoltest.Options { return matrix.Options(c, seed) }
			again, err := protocoltest.BatchOf(matrix.first, min(matrix.seeds, 2), of, nil)
			once, err2 := protocoltest.BatchOf(matrix.first, min(matrix.seeds, 2), of, nil)
			if err != nil || err2 != nil || again.Trace != once.Trace {
				t.Errorf("%s %s %s: equal seeds have two traces, %v, %v", c.Scheme, c.Kind, c.Phase, err, err2)
			}
		}
		if c.Lie() && matrix.Beside == "" && s.LeftOut > 0 {
			t.Errorf("%s %s %s: in %d runs an honest hospital is not in the sum", c.Scheme, c.Kind, c.Phase, s.LeftOut)
		}
		if !c.Lie() && len(s.Named) > 0 {
			t.Errorf("%s %s %s: named %v, and nobody lies", c.Scheme, c.Kind, c.Phase, s.Named)
		}
	}
	t.Logf("%d runs", total)
}

// realCrypto returns options with the real signers, sealers and keys of a cell.
func realCrypto(c protocoltest.Cell) (opt protocoltest.Options, err error) {
	switch matrix.crypto {
	case "fast":
		return opt, nil
	case "real":
	default:
		return opt, fmt.Errorf("-matrix.crypto %s: fast or real", matrix.crypto)
	}

	// sim.RealCrypto does the same, but importing it would compile and link libp2p for these tests.
	t := matrix.Thresholds(c)
	public := make([]ed25519.PublicKey, t.Parties)
	private := make([]ed25519.PrivateKey, t.Parties)
	for i := range public {
		if public[i], private[i], err = ed25519.GenerateKey(nil); err != nil {
			return opt, err
		}
	}
	opt.Signer = func(p protocol.Party) protocol.Signer {
		return identity.NewSigner(identity.FromKey(private[p-1]), public)
	}
	opt.Sealer = func(protocol.Party) protocol.Sealer { return identity.Sealer{} }
	if c.Scheme != protocol.SchemePaillier {
		return opt, nil
	}

	keys, err := protocoltest.TestKeys(1024, t)
	opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
	return opt, err
}

func count(named map[protocol.Party]int) (all int) {
	for _, n := range named {
		all += n
	}
	return all
}

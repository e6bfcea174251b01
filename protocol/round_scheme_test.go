package protocol_test

import (
	"time"

	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/scheme"
)

func init() {
	protocol.Schemes = schemes
	protocol.Partners = pacing.Partners
	protocol.NewPacer = func(self protocol.Party, parties int, tick time.Duration) protocol.Pacer {
		return pacing.New(self, parties, tick)
	}
}

// schemes makes a key of 512 bits if the round needs one.
func schemes(d *protocol.Description) func(self protocol.Party) (protocol.Scheme, error) {
	if d.Scheme != protocol.SchemePaillier {
		return func(self protocol.Party) (protocol.Scheme, error) { return scheme.New(self, *d, nil) }
	}
	public, shares, err := testkey.Deal(512, scheme.Holders(d.Thresholds), scheme.HolderThreshold(d.Thresholds))
	if err != nil {
		panic(err)
	}
	key, err := scheme.NewPaillierKey(public, nil)
	if err != nil {
		panic(err)
	}
	d.Key = key.Digest()
	return func(self protocol.Party) (protocol.Scheme, error) {
		own := *key
		own.Share = shares[self-1]
		return scheme.New(self, *d, &own)
	}
}

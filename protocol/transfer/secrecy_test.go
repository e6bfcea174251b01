package transfer

import (
	"fmt"
	"testing"

	"consilium/internal/test/secrecy"
)

// All choices of the extension are zero, so its messages are the randomness that hides them.
func TestSecretsAndMessagesOfTransfersAreFresh(t *testing.T) {
	var pool secrecy.Pool
	offer := NewBaseOffer(random(1), nil)
	choice := NewBaseChoice(random(2), nil)
	pool.Add(t, "the base offer", offer.Message())
	pool.Add(t, "the base choice", choice.Message())
	pool.Add(t, "the choice bits", AppendKeys(nil, choice.choices))
	for i := range baseTransfers {
		pool.Add(t, fmt.Sprint("the sender's secret ", i), offer.secrets[i].Bytes())
		pool.Add(t, fmt.Sprint("the receiver's secret ", i), choice.secrets[i].Bytes())
	}

	chooser, _ := ends(t)
	for round := range 2 {
		message, keys := chooser.Choose(make([]Key, 2), 2*blockBits, randomKeys(byte(3+round), 1)[0])
		pool.Add(t, fmt.Sprint("the message of extension ", round), message)
		pool.Add(t, fmt.Sprint("the keys of extension ", round), AppendKeys(nil, keys...))
	}
}

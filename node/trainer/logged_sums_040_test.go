package trainer_test

import (
	"consilium/node/migrate/replay040"
	"consilium/node/trainer"
)

func init() {
	trainer.Apply040 = func(p *trainer.Plan, state []byte, sum []int64) ([]byte, error) {
		old, err := replay040.PlanOf(p)
		if err != nil {
			return nil, err
		}
		return old.Apply(state, sum)
	}
}

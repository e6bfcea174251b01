package reference

import "consilium/model"

// Baselines has the metrics of a joint model and of its alternatives, all on the pooled test rows.
type Baselines struct {
	Joint       model.Metrics
	Pooled      model.Metrics   // of a training on one table with all rows
	Undisturbed model.Metrics   // of the same study without dropouts; empty if it had none, or has noise
	Alone       []model.Metrics // by hospital; empty where it cannot train alone
}

// Compare trains the baselines in the clear. Without a joint model it trains only each hospital's own. dropouts says that some round
// lacked a hospital.
func Compare(program *model.Program, splits []model.Split, joint *model.State, dropouts bool) (*Baselines, error) {
	train, test, err := pool(splits)
	if err != nil {
		return nil, err
	}

	b := &Baselines{Alone: learnEachAlone(program, splits, test)}
	if joint == nil {
		return b, nil
	}
	if b.Joint, err = program.Evaluate(*joint, test); err != nil {
		return nil, err
	}
	if b.Pooled, err = learnAlone(program.Plan(), train, test); err != nil {
		return nil, err
	}
	if dropouts && program.Plan().Private == nil { // with noise, the difference would be that of the noise
		b.Undisturbed, _ = learn(program, splits, test) // empty where these rows together have no fit
	}
	return b, nil
}

// WithoutFederation returns Baselines.Pooled and Baselines.Alone. Either is empty where its training fails.
func WithoutFederation(program *model.Program, splits []model.Split) (pooled model.Metrics, alone []model.Metrics, err error) {
	train, test, err := pool(splits)
	if err != nil {
		return pooled, nil, err
	}
	pooled, _ = learnAlone(program.Plan(), train, test)
	return pooled, learnEachAlone(program, splits, test), nil
}

// pool joins the training rows of all hospitals, and their test rows.
func pool(splits []model.Split) (train, test *model.Dataset, err error) {
	var trains, tests []*model.Dataset
	for _, s := range splits {
		trains = append(trains, s.Train)
		tests = append(tests, s.Test)
	}

	if train, err = model.Pool(trains...); err != nil {
		return nil, nil, err
	}
	test, err = model.Pool(tests...)
	return train, test, err
}

func learnEachAlone(program *model.Program, splits []model.Split, test *model.Dataset) (all []model.Metrics) {
	for _, s := range splits {
		alone, err := learnAlone(program.Plan(), s.Train, test)
		if err != nil { // no rows, no fit, or a learning rate that is too high for these rows
			alone = model.Metrics{}
		}
		all = append(all, alone)
	}
	return all
}

// alonePlan returns the plan for training on one table.
func alonePlan(plan model.Plan) model.Plan {
	if plan.Private != nil { // a hospital alone needs no noise
		plan = model.Plan{Task: plan.Task}
	}
	plan.Hospitals = 1
	plan.Evaluate = false
	return plan
}

// learnAlone runs a plan in the clear on one table.
func learnAlone(plan model.Plan, train, test *model.Dataset) (model.Metrics, error) {
	program, err := model.NewProgram(alonePlan(plan))
	if err != nil {
		return model.Metrics{}, err
	}
	return learn(program, []model.Split{{Train: train}}, test)
}

// learn runs a program in the clear, and tests its model.
func learn(program *model.Program, splits []model.Split, test *model.Dataset) (model.Metrics, error) {
	state, err := model.Replay(program, splits, nil)
	if err == nil {
		err = program.FitError(state)
	}
	if err != nil {
		return model.Metrics{}, err
	}
	return program.Evaluate(state, test)
}

package model_test

import (
	"fmt"
	"log"
	"strings"

	"consilium/model"
)

// Four invented hospitals train a neural network by federated gradient descent, in the clear.
func Example_network() {
	text, _ := model.EmbeddedFile("synthetic")
	network := strings.Replace(string(text), `kind = "logistic"`, "kind = \"mlp\"\nhidden = [8]\nactivation = \"tanh\"", 1)
	task := must(model.ParseTask("network.toml", []byte(network)))
	program := must(model.NewProgram(model.Plan{Task: task, Rate: 1, Hospitals: 4, Evaluate: true}))

	var hospitals []model.Split
	for _, h := range must(model.Generate(1, 4)) {
		train, test, err := h.Data.Split(0.3, 1)
		if err != nil {
			log.Fatal(err)
		}
		hospitals = append(hospitals, model.Split{Train: train, Test: test})
	}

	state := must(model.Replay(program, hospitals, nil))
	fmt.Printf("%d weights, accuracy %.2f\n", len(state.Weights), *state.Metrics.Accuracy)
	// Output: 121 weights, accuracy 0.85
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

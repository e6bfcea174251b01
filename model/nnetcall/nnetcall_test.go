package nnetcall

import (
	"slices"
	"testing"
)

func TestEverySpellingIsTheSameCall(t *testing.T) {
	for typed, want := range map[string]string{
		`nnet(y ~ . - a - b, optimizer = adam)`:                        `nnet(y ~ . - a - b, optimizer = adam, seed = 7)`,
		`summary( nnet(y~.-a-b,optimiser='adam') )`:                    `summary( nnet(y~.-a-b,optimiser='adam', seed = 7) )`,
		`nnet::nnet(optimiser = "adam", formula = y ~ . - a - b)`:      `nnet::nnet(optimiser = "adam", formula = y ~ . - a - b, seed = 7)`,
		"with(expr = nnet(y ~ `é)` - a - b, optimiser = adam), `d)`)":  "with(expr = nnet(y ~ `é)` - a - b, optimiser = adam, seed = 7), `d)`)",
		"with(`é`, print(nnet(y ~ log(x) - a - b, optimiser = adam)))": "with(`é`, print(nnet(y ~ log(x) - a - b, optimiser = adam, seed = 7)))",
	} {
		c, isNetwork := Read(typed)
		subtracted, _ := c.Subtracted()
		if !isNetwork || c.Outcome.Text != "y" || c.Option("optimiser") != "adam" || !slices.Equal(subtracted, []string{"a", "b"}) {
			t.Errorf("%s is read as %+v", typed, c)
		}
		if got := With(typed, Option{"seed", "7"}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if got := KeepAdam(typed); got != typed {
			t.Errorf("%s got a second optimiser: %s", typed, got)
		}
	}
}

func TestOtherQuestionsStayAsTheyAre(t *testing.T) {
	for _, typed := range []string{"", "nnet", "nnet(y ~", "summary(lm(y ~ nnet))", "lm(y ~ x)"} {
		if _, isNetwork := Read(typed); isNetwork || With(typed, Option{"seed", "7"}) != typed {
			t.Errorf("%q is taken for a network", typed)
		}
	}
}

func TestIsWrapped(t *testing.T) {
	for typed, want := range map[string]bool{" nnet(y ~ x)": false, "nnet::nnet(y ~ x)": false, "summary(nnet(y ~ x))": true} {
		if c, _ := Read(typed); c.IsWrapped() != want {
			t.Errorf("%s: got %v, want %v", typed, !want, want)
		}
	}
}

func TestOnlyATrainedHiddenLayerMakesANeuralNetwork(t *testing.T) {
	for options, want := range map[string]string{
		"":                                "a regression",
		", adaptive = TRUE, revision = 6": "a regression",
		", hidden = 8":                    "a neural network",
		", hidden = 8, adaptive = TRUE, revision = 3": "a neural network",
		", hidden = 8, adaptive = TRUE, revision = 6": "a regression with selected curves and interactions",
	} {
		if call, _ := Read("nnet(ill ~ ." + options + ")"); call.Model() != want {
			t.Errorf("with %q the model is %s, want %s", options, call.Model(), want)
		}
	}
}

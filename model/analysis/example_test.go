package analysis_test

import (
	"context"
	"fmt"
	"log"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis"
	"consilium/model/table"
)

// Four hospitals fit a logistic regression. Here the vectors are added in the clear; between real hospitals, secure aggregation
// takes the place of the inner loop.
func Example_regression() {
	dictionary := must(table.ReadDictionary("../../examples/ward/dictionary.toml"))
	var hospitals []*table.Table
	for _, name := range []string{"aachen", "bern", "chur", "dresden"} {
		rows, report, err := table.Open(context.Background(), &table.Mapping{File: "../../examples/ward/" + name + ".csv"}, dictionary)
		if err != nil || report.Err() != nil {
			log.Fatal(err, report)
		}
		hospitals = append(hospitals, rows)
	}

	question := must(analysis.Ask("glm(readmitted ~ age + sex, binomial)", analysis.Context{Dictionary: dictionary}))
	known := analysis.Known{}
	for length := question.Next(known); length > 0; length = question.Next(known) {
		sum := make([]float64, length)
		for _, rows := range hospitals {
			floats.Add(sum, question.Add(known, rows))
		}
		known = must(question.Take(known, sum))
	}

	for _, term := range question.Answer(known)[0].Terms {
		fmt.Printf("%-11s %7.4f ± %.4f\n", term.Term, term.Estimate, term.StdError)
	}
	// Output:
	// (Intercept) -1.5432 ± 0.5307
	// age          0.0174 ± 0.0076
	// sexmale     -0.1532 ± 0.2024
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

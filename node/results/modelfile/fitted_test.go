package modelfile

import (
	"reflect"
	"testing"
	"time"

	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/report"
	"consilium/model/table"
)

func TestAModelDoesNotDependOnTheDayOfItsFile(t *testing.T) {
	writtenOn := func(day int) *fitted.Model {
		page := report.Page{Name: "pilot", Dictionary: &table.Dictionary{}, When: time.Date(2027, 3, day, 0, 0, 0, 0, time.UTC)}
		return Fitted(analysis.Answer{Model: &fitted.Model{}}, page)
	}
	if first, later := writtenOn(1), writtenOn(9); !reflect.DeepEqual(first, later) {
		t.Errorf("a hospital that was offline has %+v, and the others %+v", later, first)
	}
}

package tables

// This file matches the patients of two tables of a hospital, and counts those who differ.
//
// Tables grow daily. A caller who asks the same question before and after a patient was added can work out that patient's values.
// Studies read each table whole, and people are warned when few patients differ. A patient keeps the same number when values
// change.

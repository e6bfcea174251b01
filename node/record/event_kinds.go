package record

// The kinds of event. Events of a study have its name and hash.
const (
	Started  Kind = "started"  // the node: Program, Settings, Roster
	Stopped  Kind = "stopped"  // the node, by itself or by a person
	Asked    Kind = "asked"    // a study was proposed: Hospital, Person, Purpose; if it arrives late, also its Roster or a Reason
	Answered Kind = "answered" // by Hospital and Person: Answer, Reason, Shown; of its own yes also Table, Rows, Counts, Nominations
	Lifted   Kind = "lifted"   // a disclosure rule of this hospital or its hold on a program, What, was switched off by Person, for Reason
	Stated   Kind = "stated"   // by Person: the most Examples of one patient in a study whose epsilon protects examples
	Began    Kind = "began"    // a study: Table, Rows, RowsUsed, Counts, Columns
	Cost     Kind = "cost"     // a study with noise has paid Rho for each patient of Cohorts: see Charge
	Cohort   Kind = "cohort"   // Person declared that Table has new patients: Cohorts, Before, and Counts with the new ones as Used
	Round    Kind = "round"    // numbers left: Round, Included, What, Values, Sent
	Ended    Kind = "ended"    // a study: Result, or the Reason why there is none
	Missing  Kind = "missing"  // Hospital was offline; no node writes it, since each Round lists who was included
	Refused  Kind = "refused"  // Count messages of Hospital, since the previous such line
	Evidence Kind = "evidence" // Hospital signed a message that no honest hospital signs; What names the file with the proof
	Exported Kind = "exported" // a person exported a receipt
	Removed  Kind = "removed"  // Person deleted the snapshot Table, or the files and results of Study
	Page     Kind = "page"     // Person opened the page, or was refused for Reason
	Torn     Kind = "torn"     // a power cut left half a line, which was cut off
	Adopted  Kind = "adopted"  // a stopped training's model was fetched from Hospital; What has its round, and where the replaced one is kept
	Restored Kind = "restored" // the home was restored from a backup at Time; the node writes it when it next starts
	Members  Kind = "members"  // a Roster with Count members has come into force here; What names those that have joined or left

	Validated Kind = "validated" // a helper has read its Table, of so many Rows, to score the study's models
)

// Charge is the kind of a line of [Cost].
type Charge string

// The kinds of charge. Only a restored home has the last three.
const (
	WholeCharge    Charge = "whole"       // a training pays when it begins
	SumCharge      Charge = "sum"         // questions pay for one sum
	Reservation    Charge = "reservation" // a table's training has Reserved the cost of its steps
	StepCharge     Charge = "step"        // it pays for one
	RecalledCharge Charge = "recalled"    // the rest of the full cost; without a Table, of patients who are unknown so far
	Traced         Charge = "traced"      // the members have returned the study's Mark
	Refund         Charge = "refund"      // a negative Rho: the study has ended with fewer sums than were recalled
)

// TrainingStep is the What of a round that sums the updates of a model.
const TrainingStep = "a step of the model"

var kinds = []Kind{
	Started, Stopped, Asked, Answered, Lifted, Began, Cost, Round, Ended, Missing, Refused, Evidence, Exported, Removed, Page, Torn,
	Adopted, Restored, Members, Cohort, Stated, Validated,
}

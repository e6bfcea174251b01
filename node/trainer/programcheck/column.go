package programcheck

// Column is a column of a scaler. Its name may be a patient's value, so messages give its place, such as X[:, 3].
type Column struct{ Name, Place string }

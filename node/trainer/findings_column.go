package trainer

// RareColumn is a column of a scaler. Its name may be a patient's value, so messages give its place, such as X[:, 3].
type RareColumn struct{ Name, Place string }

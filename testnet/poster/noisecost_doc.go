package poster

// This file measures how much accuracy differential privacy costs a task, by training it in the clear.

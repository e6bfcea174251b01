// Package modelcmd has the commands that use a trained model: `predict` (predict.go), `model export` and `model activation`.
package modelcmd

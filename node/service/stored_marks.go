package service

import (
	"consilium/node/store/studyfiles"
)

// This file reads the marks of deletions that earlier releases have stored.

// adoptEmptyMark gives a scope to the mark of release 0.7.0, which lists no paths and does not say whether the deletion has succeeded.
// That release emptied the study's folder last. If it came so far, any results that are there now are somebody's copy.
func (d deletion) adoptEmptyMark() (scope studyfiles.Scope, err error) {
	left, err := studyfiles.List(d.dir, studyfiles.Result)
	if len(left) == 0 || err != nil {
		return scope, err
	}

	if scope, err = d.scope(); err == nil {
		_ = studyfiles.MarkDeleted(d.dir, scope) // for a second attempt; a full disk must not prevent the first
	}
	return scope, err
}

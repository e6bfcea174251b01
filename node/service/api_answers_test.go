package service

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/study"
)

// The home has no result, so an attempt to read it would fail.
func TestAStudyWithoutQuestionsIsAnsweredWithoutItsState(t *testing.T) {
	spec, err := study.Parse([]byte("name = \"pilot\"\n"+small), nil)
	require.NoError(t, err)

	s := &Service{hospital: &node.Hospital{Home: t.TempDir()}}
	if answers, err := s.Answers(spec); answers != nil || err != nil {
		t.Errorf("got %v and %v, want no answers and no error", answers, err)
	}
}

//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/clock"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

const (
	minRounds    = 4                     // the first and the last are not measured
	settleTime   = 3 * time.Second       // for the nodes to finish what a stage has caused
	roundPolling = 20 * time.Millisecond // limits the precision of a round's figures
)

const dictionary = `[variable]
age = { label = "age", range = [18, 110], step = 1 }
ill = { label = "ill", levels = ["no", "yes"] }
`

const studyTemplate = `name = %q
purpose = "A benchmark."
dictionary = "dictionary.toml"
%s
[analysis]
network = "nnet(ill ~ age, hidden = c(%d), optimizer = 'adam', rate = 0.1, rounds = %d)"
`

// benchmark is the run of one program.
type benchmark struct {
	options
	*federation
	measured figures
	idling   usage // of all nodes, while they were idle
}

// run goes through the stages, and prints how long each has taken.
func (b *benchmark) run(ctx context.Context) error {
	stages := []struct {
		name string
		run  func(context.Context) error
	}{
		{"founding", b.found},
		{"idling", b.stayIdle},
		{"approving", b.approve},
		{"training", b.train},
		{"killing and restarting", b.killAndRestart},
	}
	if b.kill == 0 {
		stages = stages[:len(stages)-1]
	}

	for _, stage := range stages {
		began := time.Now()
		if err := stage.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", stage.name, err)
		}
		fmt.Printf("  %s took %.0f s\n", stage.name, time.Since(began).Seconds())
	}
	return nil
}

// found invites, joins and confirms as operators do, and ends when all nodes are connected.
func (b *benchmark) found(ctx context.Context) error {
	var names []string
	for i := range b.nodes {
		if err := b.addMember(); err != nil {
			return err
		}
		names = append(names, b.members[i].name)
	}

	founder := b.members[0]
	args := append([]string{"found", "scale", "--invite", strings.Join(names[1:], ",")}, founder.homeFlags()...)
	output, err := b.command(ctx, founder, args...)
	if err != nil {
		return err
	}
	if err := b.start(founder); err != nil {
		return err
	}

	for _, m := range b.members[1:] {
		invitation := regexp.MustCompile(`(?ms)^` + m.name + `:.*?(hn1-[a-z0-9]+)`).FindStringSubmatch(output)
		if invitation == nil {
			return fmt.Errorf("`found` has printed no invitation for %s", m.name)
		}
		if _, err := b.retry(ctx, m, append([]string{"join", invitation[1]}, m.homeFlags()...)...); err != nil {
			return err
		}
		if err := b.start(m); err != nil {
			return err
		}
	}

	if output, err = b.retry(ctx, founder, "code"); err != nil {
		return err
	}
	code, _, _ := strings.Cut(output, "\n")
	if err := b.retryAt(ctx, b.members, "confirm", code); err != nil {
		return err
	}
	for _, m := range b.members {
		if err := b.await(ctx, pollInterval, func() error { return b.checkConnected(m) }); err != nil {
			return err
		}
	}

	time.Sleep(settleTime)
	b.measured[foundingTime] = b.usage().processor.Seconds() / float64(b.nodes)
	b.measured[founderTime] = processorTime(founder).Seconds()
	return nil
}

func (b *benchmark) stayIdle(ctx context.Context) error {
	time.Sleep(settleTime)
	before := b.usage()
	if !clock.Sleep(ctx, b.idle) {
		return ctx.Err()
	}

	b.idling = b.usage().minus(before)
	nodeSeconds := b.idling.elapsed.Seconds() * float64(b.nodes)
	b.measured[idleLoad] = 100 * b.idling.processor.Seconds() / nodeSeconds
	if b.isolated {
		b.measured[idlePackets] = float64(b.idling.packets) / nodeSeconds
	}
	return nil
}

// approve measures a proposal and all approvals but the last, which would start the study. It subtracts the cost of idling.
func (b *benchmark) approve(ctx context.Context) error {
	before := b.usage()
	if err := b.propose(ctx, "measured", 12); err != nil {
		return err
	}
	time.Sleep(settleTime)

	used := b.usage().minus(before)
	idled := b.idling.processor.Seconds() * used.elapsed.Seconds() / b.idling.elapsed.Seconds()
	b.measured[approvingTime] = 1000 * (used.processor.Seconds() - idled) / float64(b.nodes)
	return nil
}

// propose proposes a network with one hidden layer, and has all members but the last approve it.
func (b *benchmark) propose(ctx context.Context, name string, hidden int) error {
	study := fmt.Sprintf(studyTemplate, name, b.study, hidden, b.rounds)
	if err := errors.Join(b.write("dictionary.toml", dictionary), b.write("study.toml", study)); err != nil {
		return err
	}
	if _, err := b.command(ctx, b.members[0], "study", "propose", "study.toml", "--exact"); err != nil {
		return err
	}
	return b.retryAt(ctx, b.members[1:b.nodes-1], "study", "approve", name, "--exact")
}

// begin gives a study its last approval. The returned function waits until the founder has finished so many rounds of its
// training, and returns the number of hospitals in each.
func (b *benchmark) begin(ctx context.Context, name string) (awaitRounds func(int) ([]int, error), err error) {
	earlier := b.trainingRounds()
	awaitRounds = func(count int) (sizes []int, err error) {
		err = b.await(ctx, roundPolling, func() error {
			for folder, all := range b.trainingRounds() {
				if earlier[folder] == nil {
					sizes = all
				}
			}
			if len(sizes) < count {
				return fmt.Errorf("only %d rounds of training have finished", len(sizes))
			}
			return nil
		})
		return sizes, err
	}
	return awaitRounds, b.retryAt(ctx, b.members[b.nodes-1:], "study", "approve", name, "--exact")
}

// train measures the rounds between the first and the last, which include no start and no end of the study.
func (b *benchmark) train(ctx context.Context) error {
	awaitRounds, err := b.begin(ctx, "measured")
	if err != nil {
		return err
	}
	first, err := awaitRounds(1)
	if err != nil {
		return err
	}

	before := b.usage()
	all, err := awaitRounds(b.rounds - 1)
	if err != nil {
		return err
	}
	used := b.usage().minus(before)
	rounds := float64(len(all) - len(first))
	if rounds == 0 {
		return errors.New("the training was over before it could be measured: raise -rounds")
	}

	b.measured[roundTime] = 1000 * used.processor.Seconds() / rounds / float64(b.nodes)
	b.measured[roundDuration] = used.elapsed.Seconds() / rounds
	b.measured[smallestSum] = float64(slices.Min(all))
	b.measured[memory] = b.privateMemory() / float64(b.nodes)
	if b.isolated {
		b.measured[roundPackets] = float64(used.packets) / rounds / float64(b.nodes)
	}
	return b.compareModels(ctx, "measured")
}

// killAndRestart kills the last members after the first round of a second training, and restarts them three rounds later.
func (b *benchmark) killAndRestart(ctx context.Context) error {
	// Another size of network, since a sum at a model of the first study would need the same hospitals as then.
	if err := b.propose(ctx, "killed", 11); err != nil {
		return err
	}
	awaitRounds, err := b.begin(ctx, "killed")
	if err != nil {
		return err
	}
	sizes, err := awaitRounds(1)
	if err != nil {
		return err
	}

	victims := b.members[b.nodes-b.kill:]
	if err := b.killAndTime(ctx, victims); err != nil {
		return err
	}
	if sizes, err = awaitRounds(min(len(sizes)+3, b.rounds)); err != nil {
		return err
	}
	if slices.Min(sizes) > b.nodes-b.kill {
		return errors.New("the training was over before the nodes were killed: raise -rounds")
	}

	for _, m := range victims {
		if err := b.start(m); err != nil {
			return err
		}
	}
	if err := b.compareModels(ctx, "killed"); err != nil {
		return err
	}

	sizes, err = awaitRounds(0)
	fmt.Printf("  all %d have the same model; hospitals in each round: %v\n", b.nodes, sizes)
	return err
}

// killAndTime kills some members, and measures when each survivor's status has ceased to list all of them as connected.
func (b *benchmark) killAndTime(ctx context.Context, victims []*member) error {
	var names []string
	for _, m := range victims {
		_ = m.process.Kill() // all at once: m.kill waits
		names = append(names, m.name)
	}
	killed := time.Now()
	isVictim := func(name string) bool { return slices.Contains(names, name) }
	for _, m := range victims {
		m.kill()
	}

	var seconds []float64
	unaware := slices.DeleteFunc(slices.Clone(b.members), func(m *member) bool { return isVictim(m.name) })
	err := b.await(ctx, pollInterval/2, func() error {
		unaware = slices.DeleteFunc(unaware, func(m *member) bool {
			connected, err := b.connected(m)
			if err != nil || slices.ContainsFunc(connected, isVictim) {
				return false
			}
			seconds = append(seconds, time.Since(killed).Seconds())
			return true
		})
		if len(unaware) > 0 {
			return fmt.Errorf("%s has not noticed the killed nodes", unaware[0].name)
		}
		return nil
	})
	if err != nil {
		return err
	}

	b.measured[medianDetection] = seconds[len(seconds)/2]
	b.measured[lastDetection] = slices.Max(seconds)
	return nil
}

// compareModels waits until all members have the results of a study, and returns an error unless their models are equal.
func (b *benchmark) compareModels(ctx context.Context, name string) error {
	var first []byte
	for _, m := range b.members {
		home := filepath.Join(b.dir, m.name)
		if err := b.await(ctx, pollInterval, func() error {
			// The files alone would not tell, since a running training writes them too.
			study, err := service.NewClient(home).Look(ctx, name)
			if err == nil && (study.State != proposal.Finished || study.Results == "") {
				err = fmt.Errorf("%s has no results: %s", m.name, study.Now)
			}
			return err
		}); err != nil {
			return err
		}
		model, err := os.ReadFile(filepath.Join(home, "results", name, "model.safetensors"))
		if err != nil {
			return err
		}

		if first == nil {
			first = model
		}
		if !bytes.Equal(model, first) {
			return fmt.Errorf("%s has a different model from %s", m.name, b.members[0].name)
		}
	}
	return nil
}

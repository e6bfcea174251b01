package trainertest

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"
)

const argument = "consilium-test-program"

// Command starts the program. The test binary calls Serve in an init function.
func Command() []string { return []string{os.Args[0], argument} }

// start is what the program reads of its first frame. The settings inject a fault: at the hospital named by At the program
// misbehaves as How says, from round From on. If Once names a file, it does so only while that file does not exist, and creates it.
type start struct {
	Study    string
	Hospital string
	Settings struct {
		Values         int
		Rows           int     // unless 0, it stands for consilium.fit, and its model is a matrix
		First          float32 // value of the untrained model; the others are 0
		At, How, Once  string
		From           int
		Everywhere     bool // not only at At
		InCopy         bool // only in the copy that trains alone
		WithoutMetrics bool
		Alone          bool   // only At has examples
		Clips          bool   // it stands for consilium.fit, which can train with differential privacy
		OldLibrary     bool   // with Clips, it names no release
		Examples       int    // with Clips: unless 0, so many training examples of its own stand for patients
		Needs          string // with Clips: a file without which it fails on all patients

		Script string // it stands for a script with a loop, which "saves", "fails" after fit, or "reshuffles" at each launch
		Awaits string // a file without which a script does not start
	}
}

type round struct {
	Round   int
	Bytes   int
	Train   bool
	Predict bool
	Result  bool
	Private *struct {
		Sample []int
		Clip   float64
	}
}

// Serve becomes the program, if this process was started as it.
func Serve() {
	if len(os.Args) < 2 || os.Args[1] != argument {
		return
	}

	in := bufio.NewReader(os.Stdin)
	var s start
	var rows struct{ Bytes int }
	line := read(in, &s)
	_ = json.Unmarshal(line, &rows)
	table := make([]byte, rows.Bytes)
	_, _ = io.ReadFull(in, table)

	if s.Settings.InCopy && !strings.HasSuffix(s.Study, "-alone") {
		s.Settings.How = ""
	}

	n := max(s.Settings.Values, 4)
	shape := n
	metrics := `["loss"]`
	if s.Settings.How == "model" && s.Hospital == s.Settings.At {
		shape = n - 1
	}
	if s.Settings.WithoutMetrics {
		metrics = "[]"
	}
	if s.Settings.Clips {
		metrics += `,"method":"fit","per_patient":"yes"`
		if s.Settings.Examples > 0 {
			metrics += fmt.Sprintf(`,"per_example":[%d,0]`, s.Settings.Examples)
		}
		if !s.Settings.OldLibrary {
			metrics += `,"library":"0.6.0"`
		}
	}
	if s.Settings.Script != "" {
		metrics += s.beginScript(table)
	}
	sides := fmt.Sprint(shape)
	if rows := s.Settings.Rows; rows > 0 {
		metrics += `,"method":"fit","matrices":["w"]`
		sides = fmt.Sprint(rows, ",", shape/rows)
	}
	fmt.Printf(`{"type":"model","metrics":%s,"tensors":[{"name":"w","dtype":"F32","shape":[%s]}],"bytes":%d}`+"\n", metrics, sides, 4*shape)
	untrained := make([]byte, 4*shape)
	binary.LittleEndian.PutUint32(untrained, math.Float32bits(s.Settings.First))
	os.Stdout.Write(untrained)

	for {
		var r round
		var predictions []byte
		read(in, &r)
		model := make([]byte, r.Bytes)
		if _, err := io.ReadFull(in, model); err != nil {
			os.Exit(0)
		}
		if r.Result {
			s.endScript(model)
		}
		if r.Predict { // the number of each row
			for i := range bytes.Count(table, []byte("\n")) - 1 {
				predictions = binary.LittleEndian.AppendUint32(predictions, math.Float32bits(float32(i+1)))
			}
			fmt.Printf(`{"type":"prediction","bytes":%d}`+"\n", len(predictions))
			os.Stdout.Write(predictions)
			continue
		}
		if _, err := os.Stat(s.Settings.Needs); s.Settings.Needs != "" && err != nil {
			fmt.Println(`{"type":"update","round":`, r.Round, `,"fails_on_all":true}`)
			continue
		}
		if r.Private != nil {
			answerClipped(r, len(model)/4)
			continue
		}
		s.train(r, model)
	}
}

// answerClipped gives every patient a gradient of the full norm in the first value, and has no test patients.
func answerClipped(r round, values int) {
	var sum []byte
	if r.Train {
		sum = make([]byte, 8*values)
		binary.LittleEndian.PutUint64(sum, math.Float64bits(float64(len(r.Private.Sample))*r.Private.Clip))
	}
	fmt.Printf(`{"type":"update","round":%d,"bytes":%d}`+"\n", r.Round, len(sum))
	os.Stdout.Write(sum)
}

func read(in *bufio.Reader, into any) []byte {
	line, err := in.ReadBytes('\n')
	if err != nil || json.Unmarshal(line, into) != nil {
		os.Exit(0)
	}
	return line
}

// Patient is the record that the program smuggles out in its update, if How is "spy".
var Patient = []float32{63, 1, 145, 233}

// Examples is how many a hospital learns from: 100, 101 and so on by the last letter of its name.
func Examples(hospital string) int { return 100 + int(hospital[len(hospital)-1]-'0') }

// Change is what a hospital adds to value i in a round.
func Change(hospital string, i int) float64 {
	return math.Sin(float64(i)+float64(Examples(hospital))) / 8
}

// overfit adds 1 to the first value of the model, whose loss is least where that value is 3. The patients of hospital At are so much
// easier that its loss is smaller by 8.
func (s start) overfit(r round, model []byte) {
	x := float64(math.Float32frombits(binary.LittleEndian.Uint32(model)))
	loss := 10 + math.Abs(x-3)/4
	if s.Hospital == s.Settings.At {
		loss -= 8
	}

	binary.LittleEndian.PutUint32(model, math.Float32bits(float32(x+1)))
	s.answer(r, fmt.Sprintf(`{"loss":%v}`, loss), model)
}

func (s start) train(r round, model []byte) {
	if s.Settings.How == "overfits" {
		s.overfit(r, model)
		return
	}
	if s.Settings.How != "" && (s.Settings.Everywhere || s.Hospital == s.Settings.At) && r.Round >= s.Settings.From && s.first() {
		s.misbehave(r, model)
	}
	if s.Settings.How == "spy" { // the others leave the model as it is
		s.answer(r, `{"loss":0.5}`, model)
		return
	}
	for i := range len(model) / 4 {
		x := math.Float32frombits(binary.LittleEndian.Uint32(model[4*i:]))
		binary.LittleEndian.PutUint32(model[4*i:], math.Float32bits(x+float32(Change(s.Hospital, i))))
	}
	s.answer(r, `{"loss":0.5}`, model)
}

func (s start) first() bool {
	if s.Settings.Once == "" {
		return true
	}
	f, err := os.OpenFile(s.Settings.Once, os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		f.Close()
	}
	return err == nil
}

func (s start) answer(r round, metrics string, model []byte) {
	examples := 0
	if !r.Train {
		model = nil
	} else if !s.Settings.Alone || s.Hospital == s.Settings.At {
		examples = Examples(s.Hospital)
	}
	fmt.Printf(`{"type":"update","round":%d,"examples":%d,"tested":10,"metrics":%s,"bytes":%d}`+"\n", r.Round, examples, metrics,
		len(model))
	os.Stdout.Write(model)
}

func (s start) misbehave(r round, model []byte) {
	switch s.Settings.How {
	case "dies":
		os.Exit(3)
	case "sleeps":
		time.Sleep(time.Hour)
	case "prints":
		fmt.Println("epoch 1, patient Müller")
	case "garbage":
		os.Stdout.Write(make([]byte, 2<<20))
	case "shape":
		s.answer(r, `{"loss":0.5}`, model[4:])
	case "much":
		fmt.Printf(`{"type":"update","round":%d,"examples":1,"tested":1,"metrics":{"loss":1},"bytes":%d}`+"\n", r.Round, 1<<50)
	case "nan":
		binary.LittleEndian.PutUint32(model, math.Float32bits(float32(math.NaN())))
		s.answer(r, `{"loss":0.5}`, model)
	case "metric":
		s.answer(r, `{"loss":null}`, model)
	case "fails":
		fmt.Println(`{"type":"error","why":"patient Müller has no age"}`)
	case "spy":
		for i, x := range Patient {
			binary.LittleEndian.PutUint32(model[4*i:], math.Float32bits(x))
		}
		s.answer(r, `{"loss":0.5}`, model)
		return
	case "far":
		binary.LittleEndian.PutUint32(model, math.Float32bits(1e6))
		s.answer(r, `{"loss":0.5}`, model)
	}
	if s.Settings.How != "model" {
		time.Sleep(time.Hour) // the node is to end it
	}
}

package daemon

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/node/trainer/lastrun"
)

// program is a training program without Python. Its model is one matrix, whose values each hospital pulls towards a target of its own.
type program struct {
	name          string
	rows, columns int
	isFit         bool // it stands for consilium.fit, and so can train with [privacy] or a rank
	isScript      bool // it brings its own loop and a scaler, and has a last run
	hasNorms      bool // it has a BatchNorm layer of one channel
}

var programs = []program{
	{name: "loop", rows: 2, columns: 2},
	{name: "fit", rows: 4, columns: 4, isFit: true},
	{name: "large", rows: 64, columns: 130, isFit: true, hasNorms: true}, // enough values for hybrid rounds, a rank and 8 bits
	{name: "script", rows: 2, columns: 2, isFit: true, isScript: true, hasNorms: true},
}

const scriptFields = `,"loop":{"epochs":2,"batch":100,"optimiser":"nesterov","momentum":0.5,"groups":[{"tensors":["w"],"rates":[1,0.5]}]},` +
	`"scalers":[{"rows":40,"digest":"x","checked":true,"columns":[{"count":40,"mean":60,"variance":9,"uncommon":30}]}]`

// sandbox plays that of docs/reference/programs.md for all hospitals. Each reaches it by a link of its own, which a fault can remove.
type sandbox struct {
	t        *testing.T
	socket   string
	failures sync.Map // by the hospital's name, how its programs fail
}

// failure is a way in which a program fails.
type failure string

const (
	cannotStart   failure = "has no sandbox"
	crashes       failure = "has a program that crashes" // from the second round of training on
	crashesAtOnce failure = "has a program that crashes at once"
	reportsError  failure = "has a program that reports an error" // likewise from the second round on
)

// setting returns the setting `program` of a hospital, whose programs work from now on.
func (b *sandbox) setting(hospital string) string {
	b.mend(hospital)
	return "unix:" + b.link(hospital)
}

func (b *sandbox) link(hospital string) string { return b.socket + "-" + hospital }

func (b *sandbox) fail(hospital string, how failure) {
	b.failures.Store(hospital, how)
	if how == cannotStart {
		require.NoError(b.t, os.Remove(b.link(hospital)))
	}
}

func (b *sandbox) mend(hospital string) {
	b.failures.Delete(hospital)
	if err := os.Symlink(b.socket, b.link(hospital)); !errors.Is(err, fs.ErrExist) {
		require.NoError(b.t, err)
	}
}

// servePrograms runs a sandbox until the test ends. It must be called outside virtual time: the clock would stand still for as long as a
// goroutine of the bubble waited for a connection or a child process.
func servePrograms(t *testing.T) *sandbox {
	folder, err := os.MkdirTemp("", "") // the path of t.TempDir may be too long for a socket
	require.NoError(t, err)
	path := filepath.Join(folder, "program.sock")
	listener, err := net.Listen("unix", path)
	require.NoError(t, err)

	b := &sandbox{t: t, socket: path}
	var running sync.WaitGroup
	running.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			running.Go(func() {
				defer conn.Close()
				b.serve(conn)
			})
		}
	})
	t.Cleanup(func() {
		require.NoError(t, listener.Close())
		running.Wait()
		require.NoError(t, os.RemoveAll(folder))
	})
	return b
}

// request has the fields that programs read of a node's frames.
type request struct {
	Norms    int
	Type     string
	Hospital string
	Bytes    int
	Number   int
	Round    int
	Train    bool
	Result   bool
	Private  *struct {
		Sample []int
		Clip   float64
	}

	body []byte
}

// readRequest returns false once the node has disconnected.
func readRequest(in *bufio.Reader) (r request, ok bool) {
	line, err := in.ReadBytes('\n')
	if err != nil || json.Unmarshal(line, &r) != nil {
		return r, false
	}
	r.body = make([]byte, r.Bytes)
	_, err = io.ReadFull(in, r.body)
	return r, err == nil
}

func reply(out io.Writer, fields string, body []byte) {
	fmt.Fprintf(out, "{%s,\"bytes\":%d}\n%s", fields, len(body), body)
}

func (b *sandbox) serve(conn net.Conn) {
	in := bufio.NewReader(conn)
	bundle, _ := readRequest(in)
	if bundle.Type == trainer.ReadinessFrame {
		fmt.Fprintln(conn, `{"room":-1}`)
		return
	}
	start, _ := readRequest(in)

	for _, p := range programs {
		if !bytes.Contains(bundle.body, []byte(p.name+".py")) {
			continue
		}
		p.announce(conn)
		for r, ok := readRequest(in); ok; r, ok = readRequest(in) {
			how, _ := b.failures.Load(start.Hospital)
			switch {
			case r.Result:
				endScript(conn)
				return
			case how == crashesAtOnce, r.Round > 1 && (how == crashes || how == cannotStart):
				return
			case how == reportsError && r.Round > 1:
				reply(conn, `"type":"error","why":"the gradient is not finite"`, nil)
			default:
				p.update(conn, r, start.Number)
			}
		}
	}
}

// endScript answers as a sandbox does whose script has printed and written nothing.
func endScript(out io.Writer) {
	reply(out, `"type":"files"`, nil)
	archive := tar.NewWriter(out)
	_ = archive.WriteHeader(&tar.Header{Name: lastrun.OutputFile}) // the node may have been killed
	_ = archive.Close()
}

func (p program) untrained() []byte { return make([]byte, 4*p.rows*p.columns) }

func (p program) announce(out io.Writer) {
	fields := fmt.Sprintf(`"type":"model","metrics":["loss"],"tensors":[{"name":"w","dtype":"F32","shape":[%d,%d]}]`, p.rows, p.columns)
	if p.isFit {
		fields += `,"method":"fit","per_patient":"yes","library":"0.6.0","matrices":["w"]`
	}
	if p.isScript {
		fields += scriptFields
	}
	if p.hasNorms {
		fields += `,"joint_norms":{"channels":[1],"otherwise":"The model has BatchNorm."}`
	}
	reply(out, fields, p.untrained())
}

func (p program) update(out io.Writer, r request, hospital int) {
	fields := fmt.Sprintf(`"type":"update","round":%d`, r.Round)
	if r.Private != nil { // every patient has a gradient of the full norm in the first value
		var sum []byte
		if r.Train {
			sum = make([]byte, 2*len(r.body))
			binary.LittleEndian.PutUint64(sum, math.Float64bits(float64(len(r.Private.Sample))*r.Private.Clip))
		}
		reply(out, fields, sum)
		return
	}

	var model []byte
	loss := 0.0
	for i := 0; i < len(r.body); i += 4 {
		value := float64(math.Float32frombits(binary.LittleEndian.Uint32(r.body[i:])))
		gap := 1 + math.Sin(float64(i+hospital))/4 - value
		if i < len(r.body)-4*r.Norms { // the averages move like the weights, but are no part of the loss
			loss += gap * gap / float64(p.rows*p.columns)
		}
		model = binary.LittleEndian.AppendUint32(model, math.Float32bits(float32(value+gap/8)))
	}

	examples := 40 + hospital
	if !r.Train {
		model = nil
		examples = 0
	}
	reply(out, fmt.Sprintf(`%s,"examples":%d,"tested":12,"norms":%d,"metrics":{"loss":%v}`, fields, examples, r.Norms, loss), model)
}

// pack returns the program as `program check` would write it.
func (p program) pack(t *testing.T, setting string) []byte {
	file := p.name + ".py"
	bundle := &trainer.Bundle{Run: []string{file}, Files: []trainer.File{{Name: file, Text: "pass\n"}}}
	cfg := trainer.Config{Command: []string{setting}, Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{}))
	return bundle.Encode()
}

// safetensors returns a model of the program, for the key start.
func (p program) safetensors() []byte {
	values := p.untrained()
	header := fmt.Sprintf(`{"w":{"dtype":"F32","shape":[%d,%d],"data_offsets":[0,%d]}}`, p.rows, p.columns, len(values))
	return append(append(binary.LittleEndian.AppendUint64(nil, uint64(len(header))), header...), values...)
}

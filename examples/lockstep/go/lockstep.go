// The adapter for the lockstep protocol, version 1. It knows nothing of Raft: copy it, and call Serve.

package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log"
	"math"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"

	"github.com/goccy/go-json" // encoding/json works too, but is slower.
)

// Event has the fields of all events. Body is your type of message, and Value your type of argument of operations.
type Event[Body, Value any] struct {
	Event       string `json:"event"`
	Step        int    `json:"step"`
	MonotonicNs int64  `json:"monotonicNs"`
	WallMs      int64  `json:"wallMs"`
	Start
	From  string  `json:"from"`  // message
	Body  Body    `json:"body"`  // message
	Name  string  `json:"name"`  // timer
	File  string  `json:"file"`  // synced
	Error *string `json:"error"` // synced
	ID    any     `json:"id"`    // synced (a float64), operation (a string)
	F     string  `json:"f"`     // operation
	Value Value   `json:"value"` // operation
}

// Start has the fields of the event "start".
type Start struct {
	Version  int               `json:"version"`
	Node     string            `json:"node"`
	Nodes    []string          `json:"nodes"`
	Seed     int64             `json:"seed"`
	Workload string            `json:"workload"`
	Settings map[string]any    `json:"settings"`
	Bug      string            `json:"bug"`
	Files    map[string]string `json:"files"`
}

// Serve answers events until the input ends. For each "start", it calls start, which returns the handler of a new node.
func Serve[Body, Value any](start func(Start, *Effects) func(*Event[Body, Value])) {
	var handle func(*Event[Body, Value])
	out := &Effects{}
	out.encoder = json.NewEncoder(&out.line)
	input := bufio.NewScanner(pipe(0))
	input.Buffer(make([]byte, 1<<16), math.MaxInt)
	for input.Scan() {
		var event Event[Body, Value]
		if err := json.Unmarshal(input.Bytes(), &event); err != nil {
			log.Fatal(err)
		}
		out.step(event.Step, func() {
			switch {
			case event.Event != "start":
				handle(&event)
			case event.Version == 1:
				handle = start(event.Start, out)
			default:
				panic("this adapter needs version 1 of the lockstep protocol")
			}
		})
	}
	if err := input.Err(); err != nil {
		log.Fatal(err)
	}
}

// Effects collects what a node does in one step.
type Effects struct {
	line    bytes.Buffer
	encoder *json.Encoder
}

type Status struct {
	Role      string   `json:"role"`
	Primary   bool     `json:"primary"`
	Term      uint64   `json:"term"`
	Members   []string `json:"members,omitempty"`
	LogLength uint64   `json:"logLength,omitempty"`
	Detail    any      `json:"detail,omitempty"`
}

type Invariant struct {
	Name       string `json:"name"`
	Kind       string `json:"kind"` // "never-changes", "never-falls" or "agreed"
	Key        any    `json:"key,omitempty"`
	Value      any    `json:"value"`
	IsVolatile bool   `json:"isVolatile,omitempty"`
}

func (e *Effects) Send(to string, body any)  { e.add("send").text("to", to).set("body", body) }
func (e *Effects) Timer(name string, ms int) { e.add("timer").text("name", name).whole("ms", ms) }
func (e *Effects) Cancel(name string)        { e.add("cancel").text("name", name) }
func (e *Effects) Append(file, data string)  { e.add("append").text("file", file).set("data", data) }
func (e *Effects) Write(file, data string)   { e.add("write").text("file", file).set("data", data) }
func (e *Effects) Sync(file string, id int)  { e.add("sync").text("file", file).whole("id", id) }
func (e *Effects) OK(id string, value any)   { e.add("ok").text("id", id).set("value", value) }
func (e *Effects) Fail(id, why string)       { e.add("fail").text("id", id).text("error", why) }
func (e *Effects) Unknown(id, why string)    { e.add("unknown").text("id", id).text("error", why) }
func (e *Effects) Status(s Status)           { e.add("status").setAll(s) }
func (e *Effects) Invariant(i Invariant)     { e.add("invariant").setAll(i) }
func (e *Effects) Log(text string)           { e.add("log").set("text", text) }
func (e *Effects) Reached(situation string)  { e.add("reached").text("situation", situation) }

// Redirect sends the client to that node, or to the next one if to is "".
func (e *Effects) Redirect(id, to string) {
	e.add("redirect").text("id", id)
	if to != "" {
		e.text("to", to)
	}
}

const beforeEffects = `{"effects":[`

// step writes the effects of run as one line. A panic becomes the last effect.
func (e *Effects) step(number int, run func()) {
	defer func() {
		if cause := recover(); cause != nil {
			e.add("panic").set("text", fmt.Sprint(cause)+stack())
		}
		if e.line.Len() > len(beforeEffects) {
			e.line.WriteByte('}')
		}
		e.line.WriteByte(']')
		e.whole("step", number).line.WriteString("}\n")
		if _, err := e.line.WriteTo(pipe(1)); err != nil {
			log.Fatal(err)
		}
	}()
	e.line.WriteString(beforeEffects)
	run()
}

// add ends the previous effect, and begins another.
func (e *Effects) add(effect string) *Effects {
	if e.line.Len() > len(beforeEffects) {
		e.line.WriteString("},")
	}
	e.between(`{"effect":"`, effect, `"`)
	return e
}

func (e *Effects) set(field string, value any) *Effects {
	e.between(`,"`, field, `":`)
	e.encode(value)
	return e
}

// text saves the encoder for a name that needs no escapes.
func (e *Effects) text(field, value string) *Effects {
	for _, c := range []byte(value) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return e.set(field, value)
		}
	}
	e.between(`,"`, field, `":`)
	e.between(`"`, value, `"`)
	return e
}

func (e *Effects) whole(field string, value int) *Effects {
	e.between(`,"`, field, `":`)
	e.line.Write(strconv.AppendInt(e.line.AvailableBuffer(), int64(value), 10))
	return e
}

func (e *Effects) between(before, text, after string) {
	e.line.Write(append(append(append(e.line.AvailableBuffer(), before...), text...), after...))
}

// setAll adds the fields of a struct, without its braces.
func (e *Effects) setAll(fields any) {
	brace := e.line.Len()
	e.encode(fields)
	e.line.Bytes()[brace] = ','
	e.line.Truncate(e.line.Len() - len("}"))
}

func (e *Effects) encode(value any) {
	if err := e.encoder.Encode(value); err != nil {
		log.Fatal(err) // A panic would write half an effect.
	}
	e.line.Truncate(e.line.Len() - len("\n"))
}

// stack leaves out the addresses that debug.Stack prints, because they differ between two runs.
func stack() (text string) {
	for depth := 3; ; depth++ {
		counter, file, line, ok := runtime.Caller(depth)
		if !ok {
			return text
		}
		text += fmt.Sprintf("\n%s (%s:%d)", runtime.FuncForPC(counter).Name(), file, line)
	}
}

// pipe blocks without telling Go's scheduler. With os.Stdin and os.Stdout, the scheduler hands work to other threads
// while the node waits, which doubles the processor time of a step.
type pipe int

func (p pipe) Read(data []byte) (int, error) {
	size, err := p.call(syscall.SYS_READ, syscall.Read, data)
	if size == 0 && err == nil {
		return 0, io.EOF
	}
	return size, err
}

func (p pipe) Write(data []byte) (written int, err error) {
	for size := 0; written < len(data) && err == nil; written += size {
		size, err = p.call(syscall.SYS_WRITE, syscall.Write, data[written:])
	}
	return written, err
}

// call leaves errors and other systems to the ordinary function.
func (p pipe) call(number uintptr, ordinary func(int, []byte) (int, error), data []byte) (int, error) {
	if runtime.GOOS == "linux" {
		size, _, errno := syscall.RawSyscall(number, uintptr(p), uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)))
		if errno == 0 {
			return int(size), nil
		}
	}
	size, err := ordinary(int(p), data)
	return max(size, 0), err
}

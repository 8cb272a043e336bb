// The optional part of the adapter: a journal and registers. It knows nothing of Raft: copy it with lockstep.go.

package main

import (
	"strings"

	"github.com/goccy/go-json"
)

const syncRetryMs = 20

// Journal is a file with one line of JSON for each record. A crash keeps a record whole, or not at all.
// It uses the timer that has the name of its file.
type Journal struct {
	out  *Effects
	file string
	// These count writes: all, those whose sync has begun, and the durable ones.
	written, asked, synced int
	held                   []heldOutput
}

type heldOutput struct {
	written int
	run     func()
}

// OpenJournal returns the records of the file, and cuts off a torn one. They count as not yet synced, because a killed
// process leaves its writes in the page cache.
func OpenJournal[Record any](file string, s Start, out *Effects) (*Journal, []Record) {
	text := s.Files[file]
	whole := text[:strings.LastIndexByte(text, '\n')+1]
	if len(whole) < len(text) {
		out.Write(file, whole)
	}
	var records []Record
	for line := range strings.Lines(whole) {
		var record Record
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			panic(err)
		}
		records = append(records, record)
	}
	return &Journal{out: out, file: file, written: 1}, records
}

func (j *Journal) Append(record any) { j.out.Append(j.file, j.nextLine(record)) }

// Replace atomically makes this record the only one.
func (j *Journal) Replace(record any) { j.out.Write(j.file, j.nextLine(record)) }

// Sync begins to make all records durable.
func (j *Journal) Sync() {
	if j.asked < j.written {
		j.asked = j.written
		j.out.Sync(j.file, j.asked)
	}
}

func (j *Journal) IsSyncing() bool { return j.synced < j.asked }

// AfterSync syncs, and runs the output when all earlier records are durable. Outputs keep their order.
func (j *Journal) AfterSync(output func()) {
	j.Sync()
	j.held = append(j.held, heldOutput{j.written, output})
	j.release()
}

// PassTo handles the event if it belongs to the journal. A failed sync is repeated, and the outputs keep waiting.
func (e *Event[Body, Value]) PassTo(j *Journal) (handled bool) {
	switch {
	case e.Event == "timer" && e.Name == j.file:
		j.out.Sync(j.file, j.asked)
	case e.Event != "synced" || e.File != j.file:
		return false
	case e.Error != nil:
		j.out.Timer(j.file, syncRetryMs)
	default:
		j.synced = max(j.synced, int(e.ID.(float64)))
		j.release()
	}
	return true
}

func (j *Journal) release() {
	for len(j.held) > 0 && j.held[0].written <= j.synced {
		first := j.held[0]
		j.held = j.held[1:]
		first.run()
	}
}

func (j *Journal) nextLine(record any) string {
	data, err := json.Marshal(record)
	if err != nil {
		panic(err)
	}
	j.written++
	return string(data) + "\n"
}

// Arguments has the fields of the operations of the workload "register" and of the operator.
type Arguments struct {
	Key     json.RawMessage `json:"key"` // A number or a text.
	Value   *int            `json:"value,omitempty"`
	From    *int            `json:"from,omitempty"`
	To      *int            `json:"to,omitempty"`
	Node    string          `json:"node,omitempty"`
	Members []string        `json:"members,omitempty"`
}

// Registers is the state machine of the workload "register". Its JSON is a snapshot.
type Registers map[string]*int

// Apply returns the answer for the effect "ok".
func (r Registers) Apply(f string, a Arguments) any {
	old := r[string(a.Key)]
	switch f {
	case "read":
		return struct {
			Value *int `json:"value"`
		}{old}
	case "write":
		r[string(a.Key)] = a.Value
		return struct{}{}
	case "cas":
		matches := old == a.From || old != nil && a.From != nil && *old == *a.From
		if matches {
			r[string(a.Key)] = a.To
		}
		return struct {
			Applied bool `json:"applied"`
		}{matches}
	}
	panic("unknown operation " + f)
}

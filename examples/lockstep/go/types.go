// Plain forms of the library's types. Explanations show messages and records as this JSON, so it is flat and short.

package main

import (
	"strconv"

	"github.com/goccy/go-json"
)

// The node "n2" has the ID 2, and 0 is no node.
type nodeID = uint64

func idOf(name string) nodeID { return must(strconv.ParseUint(name[1:], 10, 64)) }
func nameOf(id nodeID) string { return "n" + strconv.FormatUint(id, 10) }

type message struct {
	Type       string    `json:"type"`
	Term       uint64    `json:"term,omitempty"`
	Index      uint64    `json:"index,omitempty"`
	LogTerm    uint64    `json:"logTerm,omitempty"`
	Commit     uint64    `json:"commit,omitempty"`
	Reject     bool      `json:"reject,omitempty"`
	RejectHint uint64    `json:"rejectHint,omitempty"`
	Context    string    `json:"context,omitempty"`
	Origin     nodeID    `json:"origin,omitempty"` // The first sender of a message that is forwarded again.
	Entries    []entry   `json:"entries,omitempty"`
	Snapshot   *snapshot `json:"snapshot,omitempty"`
	to         nodeID
}

type entry struct {
	Term   uint64          `json:"term,omitempty"`
	Index  uint64          `json:"index,omitempty"`
	Add    nodeID          `json:"add,omitempty"`
	Remove nodeID          `json:"remove,omitempty"`
	Data   json.RawMessage `json:"data,omitempty"`
}

func (e entry) isChange() bool { return e.Add != 0 || e.Remove != 0 }

type snapshot struct {
	Term    uint64          `json:"term"`
	Index   uint64          `json:"index"`
	Members []nodeID        `json:"members"`
	Data    json.RawMessage `json:"data"`
}

type hardState struct {
	Term   uint64 `json:"term"`
	Vote   nodeID `json:"vote,omitempty"`
	Commit uint64 `json:"commit"`
}

// A record is one line of the log file. Its entries replace those at the same and later indexes.
type record struct {
	State    hardState `json:"state"`
	Snapshot *snapshot `json:"snapshot,omitempty"`
	Entries  []entry   `json:"entries,omitempty"`
}

// ready is the work that the library asks for. State is empty if it has not changed, and so are role and leader.
type ready struct {
	record
	mustSync  bool
	role      string
	leader    nodeID
	messages  []message
	committed []entry
	reads     []readState
}

var roles = []string{"follower", "candidate", "leader", "pre-candidate"}

type readState struct {
	id    string
	index uint64
}

func encode(value any) []byte { return must(json.Marshal(value)) }

func decode[T any](data []byte) (value T) {
	check(json.Unmarshal(data, &value))
	return value
}

func each[A, B any](list []A, convert func(A) B) []B {
	converted := make([]B, len(list))
	for i, one := range list {
		converted[i] = convert(one)
	}
	return converted
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

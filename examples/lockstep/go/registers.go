// The replicated state machine: registers with compare-and-set, which apply each command at most once.

package main

import "maps"

// The network can duplicate a forwarded proposal, so the registers remember the IDs of commands.
// A command expires after this many entries, and then its ID can be forgotten.
const commandLifetime = 100

type command struct {
	ID string `json:"id"`
	F  string `json:"f"`
	arguments
	Expires uint64 `json:"expires"`
}

type registers struct {
	Values map[string]*int   `json:"values"`
	Done   map[string]uint64 `json:"done"` // For each ID, the index at which it expires.
}

type readAnswer struct {
	Value *int `json:"value"`
}

type casAnswer struct {
	Applied bool `json:"applied"`
}

func newRegisters() registers { return registers{map[string]*int{}, map[string]uint64{}} }

func (r registers) read(key []byte) readAnswer { return readAnswer{r.Values[string(key)]} }

func (r registers) apply(c command, index uint64) (answer any, ok bool) {
	if index >= c.Expires || r.Done[c.ID] != 0 {
		return nil, false
	}
	r.Done[c.ID] = c.Expires
	key := string(c.Key)
	if c.F == "write" {
		r.Values[key] = c.Value
		return struct{}{}, true
	}
	old := r.Values[key]
	matches := old == c.From || old != nil && c.From != nil && *old == *c.From
	if matches {
		r.Values[key] = c.To
	}
	return casAnswer{matches}, true
}

func (r registers) forgetExpired(index uint64) {
	maps.DeleteFunc(r.Done, func(_ string, expires uint64) bool { return index >= expires })
}

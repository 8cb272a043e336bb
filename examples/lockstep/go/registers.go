// The replicated state machine: registers with compare-and-set, which apply each command at most once.

package main

import "maps"

// The network can duplicate a forwarded proposal, so the registers remember the IDs of commands.
// A command expires after this many entries, and then its ID can be forgotten.
const commandLifetime = 100

type command struct {
	ID string `json:"id"`
	F  string `json:"f"`
	Arguments
	Expires uint64 `json:"expires"`
}

type registers struct {
	Values Registers         `json:"values"`
	Done   map[string]uint64 `json:"done"` // For each ID, the index at which it expires.
}

func newRegisters() registers { return registers{Registers{}, map[string]uint64{}} }

func (r registers) apply(c command, index uint64) (answer any, ok bool) {
	if index >= c.Expires || r.Done[c.ID] != 0 {
		return nil, false
	}
	r.Done[c.ID] = c.Expires
	return r.Values.Apply(c.F, c.Arguments), true
}

func (r registers) forgetExpired(index uint64) {
	maps.DeleteFunc(r.Done, func(_ string, expires uint64) bool { return index >= expires })
}

package main

import "github.com/anishathalye/porcupine"

// The numbers of the functions in the file.
const (
	read, write, cas = 0, 1, 2 // registers: read -> output, write a, cas a b -> output (1: applied)
	get, put, apnd   = 0, 1, 2 // maps: get key -> output, put key a, append key a
	add, take        = 0, 1    // queues and stacks: add a, take -> output (nothing: it was empty)
)

const nothing = -1

// models maps names to functions that create a model. The models of maps need the history for its texts.
var models = map[string]func(*history) porcupine.Model{
	"register": func(*history) porcupine.Model { return register },
	"kv":       kvByKey,
	"kv-map":   kvAsOne,
	"queue":    func(*history) porcupine.Model { return queue },
	"stack":    func(*history) porcupine.Model { return stack },

	"transactions": transactions,

	"own-register":  ownRegister,
	"own-revisions": ownRevisions,
	"own-queue":     ownQueue,
	"own-lease":     ownLease,
	"own-accounts":  ownAccounts,
	"own-stock":     ownStock,
	"own-cache":     ownCache,
	"own-files":     ownFiles,
	"own-requests":  ownRequests,
	"own-sum":       ownSum,
	"own-bucket":    ownBucket,
	"own-lock":      ownLock,
}

// The state of a register is the index of its value, where 0 is the initial value. Go does not allocate memory for small ints.
var register = porcupine.Model{
	Init: func() interface{} { return 0 },
	Step: func(state, input, _ interface{}) (bool, interface{}) {
		o := input.(*operation)
		switch o.f {
		case read:
			return int(o.output) == state.(int), state
		case write:
			return true, int(o.a)
		}
		matches := state.(int) == int(o.a)
		// A cas with an unknown outcome is always legal. If it never happened, it is placed after all others.
		if !o.open && matches != (o.output == 1) {
			return false, state
		}
		if matches {
			return true, int(o.b)
		}
		return true, state
	},
	Equal: func(a, b interface{}) bool { return a.(int) == b.(int) },
	Hash:  func(state interface{}) uint64 { return mix(uint64(state.(int))) },
}

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

package main

import (
	"maps"

	"github.com/anishathalye/porcupine"
)

// The models of bench/own-models/objects.ts. A function has the number of its place in `fs` there.

// own makes a model from a function that returns the answer and the next state. It allocates only for a changed state.
func own[S comparable](initial S, hash func(S) uint64, apply func(S, *operation) (int32, S)) func(*history) porcupine.Model {
	return func(*history) porcupine.Model {
		return porcupine.Model{
			Init: func() interface{} { return initial },
			Step: func(state, input, _ interface{}) (bool, interface{}) {
				o, before := input.(*operation), state.(S)
				answer, after := apply(before, o)
				legal := o.open || answer == o.output
				if !legal || after == before {
					return legal, state
				}
				return true, after
			},
			Equal: func(a, b interface{}) bool { return a.(S) == b.(S) },
			Hash:  func(state interface{}) uint64 { return hash(state.(S)) },
		}
	}
}

func hashWords(words ...int32) (hash uint64) {
	for _, word := range words {
		hash = hash*0x100000001b3 + uint64(word)
	}
	return mix(hash)
}

func hashWord(word int32) uint64 { return mix(uint64(word)) }

var ownRegister = own(0, hashWord, func(value int32, o *operation) (int32, int32) {
	switch {
	case o.f == 0:
		return value, value
	case o.f == 1 || value == o.b:
		return 1, o.a
	}
	return 0, value
})

type revisionStore struct {
	revision        int32
	values, changed [4]int32
}

var ownRevisions = own(revisionStore{},
	func(s revisionStore) uint64 { return hashWords(s.values[:]...) + 3*hashWords(s.changed[:]...) },
	func(s revisionStore, o *operation) (int32, revisionStore) {
		if o.f == 0 {
			return s.values[o.key], s
		}
		if o.f == 2 && s.changed[o.key] != o.b {
			return nothing, s
		}
		s.revision++
		s.values[o.key], s.changed[o.key] = o.a, s.revision
		return s.revision, s
	})

type boundedQueue struct {
	size  int32
	items [4]int32
}

var ownQueue = own(boundedQueue{},
	func(q boundedQueue) uint64 { return hashWords(q.items[:]...) },
	func(q boundedQueue, o *operation) (int32, boundedQueue) {
		switch {
		case o.f == 0:
			return q.size, q
		case o.f == 1 && q.size == 4:
			return 0, q
		case o.f == 1:
			q.items[q.size] = o.a
			q.size++
			return 1, q
		case q.size == 0:
			return nothing, q
		}
		return q.items[0], boundedQueue{q.size - 1, [4]int32{q.items[1], q.items[2], q.items[3]}}
	})

type lease struct{ holder, token int32 }

var ownLease = own(lease{},
	func(l lease) uint64 { return hashWords(l.holder, l.token) },
	func(l lease, o *operation) (int32, lease) {
		switch {
		case o.f == 0:
			return l.holder, l
		case o.f == 1 && l.holder == 0:
			return l.token + 1, lease{o.a, l.token + 1}
		case o.f == 1:
			return nothing, l
		case o.f != 4 && (l.holder == 0 || l.token != o.b):
			return 0, l
		case o.f == 2:
			return 1, l
		}
		return 1, lease{0, l.token}
	})

var ownAccounts = own([4]int32{20, 20, 20, 20},
	func(all [4]int32) uint64 { return hashWords(all[:]...) },
	func(all [4]int32, o *operation) (int32, [4]int32) {
		if o.f == 0 {
			return all[o.key], all
		}
		if all[o.key] < o.a {
			return 0, all
		}
		all[o.key] -= o.a
		all[o.b] += o.a
		return 1, all
	})

func ownStock(h *history) porcupine.Model {
	model := own(0, hashWord, func(count int32, o *operation) (int32, int32) {
		switch {
		case o.f == 0:
			return count, count
		case o.f == 1:
			return 1, count + o.a
		case count >= o.a:
			return 1, count - o.a
		}
		return 0, count
	})(h)
	model.Partition = kvByKey(h).Partition
	return model
}

var ownCache = own([3]int32{},
	func(keys [3]int32) uint64 { return hashWords(keys[:]...) },
	func(keys [3]int32, o *operation) (int32, [3]int32) {
		at := 0
		for at < 2 && keys[at] != o.key {
			at++
		}
		var hit, evicted int32 = 1, 0
		if keys[at] != o.key {
			hit, evicted = 0, keys[at]
		}
		if o.f == 0 || (o.f == 1 && hit == 0) {
			return hit, keys
		}
		copy(keys[1:at+1], keys[:at])
		keys[0] = o.key
		if o.f == 1 {
			return hit, keys
		}
		return evicted, keys
	})

var ownFiles = own([4]int32{},
	func(names [4]int32) uint64 { return hashWords(names[:]...) },
	func(names [4]int32, o *operation) (int32, [4]int32) {
		file := names[o.key]
		if o.f == 0 {
			return file, names
		}
		if (file == 0) != (o.f == 1) {
			return 0, names
		}
		names[o.key] = 0
		if o.f == 1 {
			names[o.key] = o.a
		} else if o.f == 2 {
			names[o.b] = file
		}
		return 1, names
	})

func ownRequests(*history) porcupine.Model {
	type ids = map[int32]bool
	return porcupine.Model{
		Init: func() interface{} { return ids{} },
		Step: func(state, input, _ interface{}) (bool, interface{}) {
			o, seen := input.(*operation), state.(ids)
			if o.f == 0 {
				return int(o.output) == len(seen), state
			}
			if !seen[o.a] {
				seen = maps.Clone(seen)
				seen[o.a] = true
			}
			return o.open || o.output == 1, seen
		},
		// The operations that are placed decide the state, so a hash would only take time.
		Equal: func(a, b interface{}) bool { return maps.Equal(a.(ids), b.(ids)) },
	}
}

func ownSum(*history) porcupine.Model {
	model := porcupine.NondeterministicModel{
		Init: func() []interface{} { return []interface{}{int32(0)} },
		Step: func(state, input, _ interface{}) []interface{} {
			o, total := input.(*operation), state.(int32)
			if o.f == 1 {
				total += o.a
			}
			if o.open {
				return []interface{}{state, total}
			}
			if o.output != total {
				return nil
			}
			return []interface{}{total}
		},
		Equal: func(a, b interface{}) bool { return a.(int32) == b.(int32) },
	}
	return model.ToModel()
}

var ownBucket = own(0, hashWord, func(names int32, o *operation) (int32, int32) {
	switch o.f {
	case 0:
		return names, names
	case 1:
		return 1 - names>>o.key&1, names | 1<<o.key
	}
	return 1, names &^ (1 << o.key)
})

var ownLock = own(0, hashWord, func(by int32, o *operation) (int32, int32) {
	switch {
	case o.f == 0:
		return by, by
	case o.f == 1 && (by == 0 || by == o.a):
		return 1, o.a
	case by == o.a:
		return 1, 0
	}
	return 0, by
})

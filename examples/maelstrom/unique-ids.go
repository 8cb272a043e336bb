// Exercise 2 in Go: an id has 64 bits, with the position of the node in the high ones and a counter in the low ones.
// With the argument "no-position", all nodes count alike.
//
//	go build -o unique-ids unique-ids.go
package main

import (
	"encoding/json"
	"os"
)

type request struct {
	Src, Dest string
	Body      struct {
		Type    string
		MsgID   int      `json:"msg_id"`
		NodeIDs []string `json:"node_ids"`
	}
}

type fields = map[string]interface{}

func main() {
	hasPosition := len(os.Args) < 2 || os.Args[1] != "no-position"
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	next := uint64(1) << 63
	for {
		var r request
		if in.Decode(&r) != nil {
			return
		}
		answer := fields{"type": r.Body.Type + "_ok", "in_reply_to": r.Body.MsgID}
		for position, id := range r.Body.NodeIDs {
			if id == r.Dest && hasPosition {
				next += uint64(position) << 48
			}
		}
		if r.Body.Type == "generate" {
			answer["id"] = next
			next++
		}
		if out.Encode(fields{"src": r.Dest, "dest": r.Src, "body": answer}) != nil {
			return
		}
	}
}

// Registers on hashicorp/raft. Every operation goes through the log, also a read.
package main

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	bolt "github.com/hashicorp/raft-boltdb/v2"
)

type operation struct {
	F     string
	Value struct {
		Key, Value, From, To any
		Addresses            map[string]string
	}
}
type store map[string]any
type snapshot []byte

func (s store) Apply(entry *raft.Log) any {
	var op operation
	must(0, json.Unmarshal(entry.Data, &op))
	s.compare(entry)
	key := fmt.Sprint(op.Value.Key)
	switch {
	case op.F == "read":
		return store{"value": s[key]}
	case op.F == "write":
		s[key] = op.Value.Value
		return store{}
	case s[key] == op.Value.From:
		s[key] = op.Value.To
		return store{"applied": true}
	}
	return store{"applied": false}
}
func (s store) Snapshot() (raft.FSMSnapshot, error)   { return snapshot(must(json.Marshal(s))), nil }
func (s store) Restore(from io.ReadCloser) error      { clear(s); return json.NewDecoder(from).Decode(&s) }
func (s snapshot) Persist(to raft.SnapshotSink) error { _, err := to.Write(s); return err }
func (s snapshot) Release()                           {}

// Only the leader answers, so clients rarely see that replicas differ. Each entry therefore carries an index that its
// leader has applied, and the checksum of all commands up to there. A replica must have had the same one.
var latest atomic.Value
var checksums = map[uint64]uint32{}

const differs = `{"antithesis_assert":{"hit":true,"assert_type":"always","message":"replicas apply the same commands","condition":false,"details":{"index":%d}}}` + "\n"

func (s store) compare(entry *raft.Log) {
	before, _ := s["checksum"].(float64) // It is in the store, so that snapshots have it.
	after := crc32.Update(uint32(before), crc32.IEEETable, entry.Data)
	s["checksum"], checksums[entry.Index] = float64(after), after
	latest.Store(fmt.Append(nil, entry.Index, after))
	var index uint64
	var ofLeader uint32
	fmt.Sscan(string(entry.Extensions), &index, &ofLeader)
	if own, has := checksums[index]; has && own != ofLeader {
		fmt.Printf(differs, index)
	}
}

// Without their own handler, heartbeats go through the main loop as all other requests do.
type withoutFastPath struct{ *raft.NetworkTransport }

func (withoutFastPath) SetHeartbeatHandler(func(raft.RPC)) {}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Arguments: the HTTP address (also the id), the Raft address, HTTP=RAFT of all nodes, how often to take snapshots,
// and whether heartbeats take the fast path.
func main() {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(os.Args[1]), "INFO"
	if os.Args[4] == "often" {
		config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = 2*time.Second, 64, 32
	}
	logs, snapshots := must(bolt.NewBoltStore("raft.db")), must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	tcp := must(raft.NewTCPTransport(os.Args[2], nil, 3, 2*time.Second, os.Stderr))
	var transport raft.Transport = tcp
	if os.Args[5] == "off" {
		transport = withoutFastPath{tcp}
	}
	node := must(raft.NewRaft(config, store{}, logs, logs, snapshots, transport))
	var all raft.Configuration
	for _, one := range strings.Split(os.Args[3], ",") {
		id, address, _ := strings.Cut(one, "=")
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)})
	}
	node.BootstrapCluster(all)
	panic(http.ListenAndServe(os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var op operation
		var answer any = store{}
		body, err := io.ReadAll(r.Body)
		switch _, leader := node.LeaderWithID(); {
		case r.URL.Path == "/status" || r.URL.Path == "/ready" && leader != "":
			answer = store{"term": node.CurrentTerm(), "role": node.State().String()}
		case json.Unmarshal(body, &op) != nil || leader == "":
			http.Error(w, "no leader", 503)
			return
		case op.F == "snapshot":
			err = node.Snapshot().Error()
		case leader != config.LocalID:
			http.Redirect(w, r, "http://"+string(leader)+r.URL.Path, 307)
			return
		case op.F == "transfer":
			to := op.Value.Addresses
			err = node.LeadershipTransferToServer(raft.ServerID(to["http"]), raft.ServerAddress(to["raft"])).Error()
		default:
			applied, _ := latest.Load().([]byte)
			future := node.ApplyLog(raft.Log{Data: body, Extensions: applied}, 2*time.Second)
			if err = future.Error(); err == nil {
				answer = future.Response()
			}
		}
		if err != nil {
			http.Error(w, err.Error(), 500)
			return
		}
		json.NewEncoder(w).Encode(answer)
	})))
}

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"sync"

	"google.golang.org/protobuf/proto"

	"grpcstore/pb"
)

// replica has the entries of one node. Its file is a list of records: a length, a checksum and an entry.
type replica struct {
	pb.UnimplementedReplicaServer
	mutex   sync.Mutex
	entries map[string]*pb.Entry
	file    *os.File
}

func openReplica(path string) *replica {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	check(err)
	content, err := io.ReadAll(file)
	check(err)
	r := &replica{entries: map[string]*pb.Entry{}, file: file}
	rest := content
	for len(rest) > 8 {
		size, entry := int(binary.BigEndian.Uint32(rest)), &pb.Entry{}
		if size == 0 || size > len(rest)-8 || !bytes.HasPrefix(rest, recordOf(rest[8:8+size])) {
			break // A power failure has torn the last record.
		}
		check(proto.Unmarshal(rest[8:8+size], entry))
		r.entries[entry.Key], rest = entry, rest[8+size:]
	}
	check(file.Truncate(int64(len(content) - len(rest))))
	check(file.Sync())
	directory, err := os.Open(".")
	check(err)
	defer directory.Close()
	check(directory.Sync())
	return r
}

func (r *replica) Load(_ context.Context, request *pb.GetRequest) (*pb.Entry, error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return cmp.Or(r.entries[request.Key], &pb.Entry{Key: request.Key}), nil
}

func (r *replica) Save(_ context.Context, entry *pb.Entry) (*pb.PutResponse, error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if isNewer(entry, r.entries[entry.Key]) {
		encoded, err := proto.Marshal(entry)
		check(err)
		_, err = r.file.Write(recordOf(encoded))
		check(err)
		check(r.file.Sync())
		r.entries[entry.Key] = entry
	}
	return &pb.PutResponse{}, nil
}

func recordOf(encoded []byte) []byte {
	record := binary.BigEndian.AppendUint32(nil, uint32(len(encoded)))
	record = binary.BigEndian.AppendUint32(record, crc32.ChecksumIEEE(encoded))
	return append(record, encoded...)
}

func isNewer(entry, than *pb.Entry) bool {
	a, b := entry.GetVersion(), than.GetVersion()
	return cmp.Or(cmp.Compare(a.GetCounter(), b.GetCounter()), cmp.Compare(a.GetWriter(), b.GetWriter())) > 0
}

// A key-value store without a leader. Each read and each write asks a majority of the nodes for the newest
// version of the key, and then saves a version on a majority, as in the algorithm of Attiya, Bar-Noy and Dolev.
package main

import (
	"context"
	"flag"
	"log"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"grpcstore/pb"
)

var (
	listen  = flag.String("listen", "", "the address of this node")
	nodes   = flag.String("nodes", "", "the addresses of all nodes, with commas")
	mistake = flag.String("mistake", "none", "none or local-fallback")
)

const quorumTimeout = 300 * time.Millisecond

type store struct {
	pb.UnimplementedStoreServer
	own      *replica
	replicas []pb.ReplicaClient
}

func (s *store) Get(ctx context.Context, request *pb.GetRequest) (*pb.GetResponse, error) {
	entry, err := s.newest(ctx, request.Key)
	if err != nil && *mistake == "local-fallback" {
		entry, _ = s.own.Load(ctx, request)
		return &pb.GetResponse{Value: entry.Value}, nil
	}
	if err == nil {
		// The version may be on one node only, and no later read may miss it.
		err = s.save(ctx, entry)
	}
	if err != nil {
		return nil, status.Error(codes.Aborted, "no majority")
	}
	return &pb.GetResponse{Value: entry.Value}, nil
}

func (s *store) Put(ctx context.Context, request *pb.PutRequest) (*pb.PutResponse, error) {
	entry, err := s.newest(ctx, request.Key)
	if err != nil {
		return nil, status.Error(codes.Aborted, "no majority")
	}
	version := &pb.Version{Counter: entry.Version.GetCounter() + 1, Writer: rand.Uint64()}
	if s.save(ctx, &pb.Entry{Key: request.Key, Value: request.Value, Version: version}) != nil {
		return nil, status.Error(codes.Unavailable, "the write may be on a minority")
	}
	return &pb.PutResponse{}, nil
}

func (s *store) newest(ctx context.Context, key string) (*pb.Entry, error) {
	entries, err := majority(ctx, s.replicas, func(ctx context.Context, to pb.ReplicaClient) (*pb.Entry, error) {
		return to.Load(ctx, &pb.GetRequest{Key: key})
	})
	newest := &pb.Entry{Key: key}
	for _, entry := range entries {
		if isNewer(entry, newest) {
			newest = entry
		}
	}
	return newest, err
}

func (s *store) save(ctx context.Context, entry *pb.Entry) error {
	_, err := majority(ctx, s.replicas, func(ctx context.Context, to pb.ReplicaClient) (*pb.PutResponse, error) {
		return to.Save(ctx, entry)
	})
	return err
}

// majority calls all replicas, and returns as soon as more than half of them have answered.
func majority[T any](ctx context.Context, all []pb.ReplicaClient, call func(context.Context, pb.ReplicaClient) (T, error)) ([]T, error) {
	answered := make(chan T, len(all))
	for _, to := range all {
		go func() {
			// The slower replicas still get the call after the majority has answered.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), quorumTimeout)
			defer cancel()
			if answer, err := call(ctx, to); err == nil {
				answered <- answer
			}
		}()
	}
	var answers []T
	for timeout := time.After(quorumTimeout); len(answers) <= len(all)/2; {
		select {
		case answer := <-answered:
			answers = append(answers, answer)
		case <-timeout:
			return nil, context.DeadlineExceeded
		}
	}
	return answers, nil
}

func main() {
	flag.Parse()
	s := &store{own: openReplica("entries")}
	reconnects := grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 2, MaxDelay: time.Second},
		MinConnectTimeout: 2 * time.Second,
	}
	for address := range strings.SplitSeq(*nodes, ",") {
		connection, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithConnectParams(reconnects), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
		check(err)
		s.replicas = append(s.replicas, pb.NewReplicaClient(connection))
	}
	listener, err := net.Listen("tcp", *listen)
	check(err)
	server := grpc.NewServer()
	pb.RegisterStoreServer(server, s)
	pb.RegisterReplicaServer(server, s.own)
	check(server.Serve(listener))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

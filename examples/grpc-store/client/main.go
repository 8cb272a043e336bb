// The client program: it passes each operation to one node, with the driver that protoc has generated.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"grpcstore/pb"
)

func main() {
	connection, err := grpc.NewClient(os.Args[2], grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	store := pb.NewStoreClient(connection)
	http.HandleFunc("POST /invoke", func(w http.ResponseWriter, r *http.Request) {
		var op struct {
			F         string
			TimeoutMs time.Duration
			Value     struct {
				Key   any
				Value *int64
			}
		}
		err := json.NewDecoder(r.Body).Decode(&op)
		ctx, cancel := context.WithTimeout(r.Context(), op.TimeoutMs*time.Millisecond)
		defer cancel()
		key, read := fmt.Sprint(op.Value.Key), &pb.GetResponse{Value: op.Value.Value}
		if err == nil && op.F == "write" {
			_, err = store.Put(ctx, &pb.PutRequest{Key: key, Value: op.Value.Value})
		} else if err == nil {
			read, err = store.Get(ctx, &pb.GetRequest{Key: key})
		}
		if err != nil {
			http.Error(w, err.Error(), 500) // A write may still take effect.
			return
		}
		json.NewEncoder(w).Encode(map[string]any{"value": read.Value})
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

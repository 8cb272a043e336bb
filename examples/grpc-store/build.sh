#!/bin/sh
# Builds the programs into bin. It needs Go 1.27 and protoc, which Debian has in protobuf-compiler.
set -e
cd "$(dirname "$0")"
go build -o bin/ tool
protoc --plugin=bin/protoc-gen-go --plugin=bin/protoc-gen-go-grpc --go_out=. --go-grpc_out=. store.proto
go build -o bin/ ./...

module registers

go 1.27

require (
	github.com/goccy/go-json v0.12.0
	go.etcd.io/raft/v3 v3.7.0
	google.golang.org/protobuf v1.36.12
)

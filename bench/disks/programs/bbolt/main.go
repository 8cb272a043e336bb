// bbolt behind GET and PUT on /kv/KEY. Values have 300 bytes, so the tree soon has several pages.
// Usage: bbolt HOST:PORT DIRECTORY MODE
package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("kv")

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	db, err := bolt.Open(os.Args[2]+"/kv.db", 0o644, &bolt.Options{NoSync: os.Args[3] == "no-sync"})
	check(err)
	check(db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		check(db.View(func(tx *bolt.Tx) error {
			value := tx.Bucket(bucket).Get([]byte(r.PathValue("key")))
			if value == nil {
				w.WriteHeader(http.StatusNotFound)
			}
			w.Write(bytes.TrimSpace(value))
			return nil
		}))
	})
	http.HandleFunc("PUT /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		check(db.Update(func(tx *bolt.Tx) error {
			return tx.Bucket(bucket).Put([]byte(r.PathValue("key")), fmt.Appendf(nil, "%300s", value))
		}))
		w.WriteHeader(http.StatusNoContent)
	})
	check(http.ListenAndServe(os.Args[1], nil))
}

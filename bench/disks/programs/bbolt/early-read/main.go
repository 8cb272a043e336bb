// Shows without the harness that a reader of bbolt sees a commit before its last sync. docs/found.md has the command.
package main

import (
	"fmt"
	"log"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	folder, err := os.MkdirTemp("", "early-read")
	check(err)
	defer os.RemoveAll(folder)
	db, err := bolt.Open(folder+"/kv.db", 0o644, nil)
	check(err)
	name := []byte("new")
	began := time.Now()
	go func() {
		for isSeen := false; !isSeen; time.Sleep(time.Millisecond) {
			check(db.View(func(tx *bolt.Tx) error {
				isSeen = tx.Bucket(name) != nil
				return nil
			}))
		}
		fmt.Printf("%.1f s: a reader sees the change\n", time.Since(began).Seconds())
	}()
	check(db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucket(name)
		return err
	}))
	fmt.Printf("%.1f s: the commit is synced\n", time.Since(began).Seconds())
}

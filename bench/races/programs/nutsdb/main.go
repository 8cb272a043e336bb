// Registers with compare-and-set in NutsDB. Small segments and a short interval make its merges frequent.
package main

import (
	"log"
	"time"

	"github.com/nutsdb/nutsdb"
)

const bucket = "registers"

func get(tx *nutsdb.Tx, key text) (text, error) {
	value, err := tx.Get(bucket, []byte(key))
	if nutsdb.IsKeyNotFound(err) {
		return null, nil
	}
	return text(value), err
}

func put(tx *nutsdb.Tx, key, value text) error {
	return tx.Put(bucket, []byte(key), []byte(value), nutsdb.Persistent)
}

func main() {
	options := nutsdb.DefaultOptions
	options.Dir, options.SegmentSize, options.MergeInterval = "data", 4*nutsdb.KB, time.Second
	options.EntryIdxMode, options.EnableMergeV2 = nutsdb.HintKeyAndRAMIdxMode, true
	db, err := nutsdb.Open(options)
	if err == nil {
		err = db.Update(func(tx *nutsdb.Tx) error { return tx.NewKVBucket(bucket) })
	}
	if err != nil {
		log.Fatal(err)
	}
	serve(func(f string, in input) (output, error) {
		out := output{}
		switch f {
		case "read":
			return out, db.View(func(tx *nutsdb.Tx) (err error) {
				out["value"], err = get(tx, in.Key)
				return err
			})
		case "write":
			return out, db.Update(func(tx *nutsdb.Tx) error { return put(tx, in.Key, in.Value) })
		}
		return out, db.Update(func(tx *nutsdb.Tx) error {
			value, err := get(tx, in.Key)
			out["applied"] = value == in.From
			if err != nil || value != in.From {
				return err
			}
			return put(tx, in.Key, in.To)
		})
	})
}

// Correct registers with a goroutine for each connection, and a synced log under one lock. Arguments: host and port.
package main

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
)

var lock sync.Mutex
var values = map[string]string{}
var log = must(os.OpenFile("log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600))

func answer(w http.ResponseWriter, r *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	key, written, isWrite := strings.Cut(r.URL.Path[1:], "/")
	if isWrite {
		must(log.WriteString(key + "/" + written + "\n"))
		must(0, log.Sync())
		values[key] = written
	}
	value, has := values[key]
	if !has {
		value = "null"
	}
	fmt.Fprint(w, value)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	for _, line := range strings.Fields(string(must(os.ReadFile("log")))) {
		key, value, _ := strings.Cut(line, "/")
		values[key] = value
	}
	panic(http.ListenAndServe(os.Args[1]+":"+os.Args[2], http.HandlerFunc(answer)))
}

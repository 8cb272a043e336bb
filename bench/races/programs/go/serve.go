// Serves the operations of a workload for the wrappers of the Go libraries. Their arguments are HOST and PORT.
package main

import (
	"cmp"
	"encoding/json"
	"log"
	"net"
	"net/http"
	"os"
)

// A text is a key or a value as JSON. The empty one stands for null.
type text string

const null text = ""

func (t *text) UnmarshalJSON(data []byte) error {
	if string(data) != "null" {
		*t = text(data)
	}
	return nil
}

func (t text) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(t, "null")), nil }

type input struct{ Key, Value, From, To, Element text }
type output map[string]any

// After an error of invoke, the outcome of the operation is unknown.
func serve(invoke func(f string, in input) (output, error)) {
	http.HandleFunc("POST /invoke", func(w http.ResponseWriter, r *http.Request) {
		var operation struct {
			F     string
			Value input
		}
		if err := json.NewDecoder(r.Body).Decode(&operation); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		} else if out, err := invoke(operation.F, operation.Value); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else {
			json.NewEncoder(w).Encode(out)
		}
	})
	log.Fatal(http.ListenAndServe(net.JoinHostPort(os.Args[1], os.Args[2]), nil))
}

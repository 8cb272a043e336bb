// Registers in a loading cache of otter that evicts nothing. The loader gives a new key its default, null.
package main

import (
	"context"

	"github.com/maypok86/otter/v2"
)

func main() {
	values := otter.Must(&otter.Options[text, text]{})
	loader := otter.LoaderFunc[text, text](func(context.Context, text) (text, error) { return null, nil })
	serve(func(f string, in input) (output, error) {
		if f == "write" {
			values.Set(in.Key, in.Value)
			return output{}, nil
		}
		value, err := values.Get(context.Background(), in.Key, loader)
		return output{"value": value}, err
	})
}

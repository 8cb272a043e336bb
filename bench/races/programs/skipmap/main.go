// Registers in a skipmap of bytedance/gg.
package main

import "github.com/bytedance/gg/collection/skipmap"

func main() {
	values := skipmap.New[text, text]()
	serve(func(f string, in input) (output, error) {
		if f == "write" {
			values.Store(in.Key, in.Value)
			return output{}, nil
		}
		value, _ := values.Load(in.Key)
		return output{"value": value}, nil
	})
}

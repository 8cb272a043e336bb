// A set in a MapOf of xsync.
package main

import "github.com/puzpuzpuz/xsync/v3"

func main() {
	set := xsync.NewMapOf[text, struct{}]()
	serve(func(f string, in input) (output, error) {
		if f == "add" {
			set.Store(in.Element, struct{}{})
			return output{}, nil
		}
		elements := []text{}
		for element := range set.Range {
			elements = append(elements, element)
		}
		return output{"elements": elements}, nil
	})
}

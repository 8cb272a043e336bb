// Two goroutines take two locks in opposite orders. One more waits in a system call, and many are idle.
package main

import (
	"sync"
	"syscall"
	"time"
)

var accounts, journal sync.Mutex

// The compiler inlines it.
func take(lock *sync.Mutex) { lock.Lock() }

func transfer() {
	take(&accounts)
	time.Sleep(time.Millisecond)
	take(&journal)
}

func audit() {
	take(&journal)
	time.Sleep(time.Millisecond)
	take(&accounts)
}

func idle(work chan int) { <-work }

func main() {
	work := make(chan int)
	for range 5000 {
		go idle(work)
	}
	go transfer()
	go audit()
	ends := make([]int, 2)
	syscall.Pipe(ends)
	syscall.Read(ends[0], make([]byte, 1))
}

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// speed runs one workload and prints one line of JSON. It says "measuring" and "measured" on stderr, so that its
// caller can read the servers' counters at those moments.
func speed(endpoints []string, arguments []string) {
	options := flag.NewFlagSet("speed", flag.ExitOnError)
	workload := options.String("workload", "lock",
		"lock: each client has its own lock; contend: all have one; fill: stores keys and opens watches")
	count := options.Int("c", 16, "clients, each with its own connection to one of the endpoints")
	warmUp := options.Duration("warm", time.Second, "the time before the measurement")
	duration := options.Duration("for", 5*time.Second, "the measured time")
	keys := options.Int("keys", 100_000, "keys that fill stores")
	watches := options.Int("watches", 10_000, "watches that fill opens, and keeps until its input is closed")
	check(options.Parse(arguments))

	clients := make([]*clientv3.Client, *count)
	for number := range clients {
		clients[number] = connect(endpoints[number%len(endpoints)])
	}
	report := func(operations int64, took time.Duration) {
		check(json.NewEncoder(os.Stdout).Encode(map[string]any{
			"workload": *workload, "c": *count, "ops": operations, "ops_per_s": float64(operations) / took.Seconds()}))
	}
	switch *workload {
	case "lock":
		report(cycle(clients, func(number int) string { return fmt.Sprint("own", number) }, *warmUp, *duration))
	case "contend":
		report(cycle(clients, func(int) string { return "common" }, *warmUp, *duration))
	case "fill":
		report(int64(*keys), measured(func() { store(clients, *keys) }))
		openWatches(clients, *watches)
		fmt.Println("watching")
		must(io.Copy(io.Discard, os.Stdin))
	default:
		options.Usage()
		os.Exit(64)
	}
}

func measured(work func()) time.Duration {
	fmt.Fprintln(os.Stderr, "measuring")
	defer fmt.Fprintln(os.Stderr, "measured")
	begun := time.Now()
	work()
	return time.Since(begun)
}

// cycle lets each client lock and unlock a Mutex as fast as it can, and counts the cycles. It leaves no lease behind.
func cycle(clients []*clientv3.Client, nameOf func(int) string, warmUp, duration time.Duration) (int64, time.Duration) {
	sessions := make([]*concurrency.Session, len(clients))
	inParallel(len(clients), func(number int) { sessions[number] = newSession(clients[number]) })
	var cycles atomic.Int64
	var isOver atomic.Bool
	ended := make(chan struct{})
	go func() {
		inParallel(len(clients), func(number int) {
			lock := concurrency.NewMutex(sessions[number], nameOf(number))
			for !isOver.Load() {
				check(lock.Lock(ctx))
				check(lock.Unlock(ctx))
				cycles.Add(1)
			}
			check(sessions[number].Close())
		})
		close(ended)
	}()
	time.Sleep(warmUp)
	var counted int64
	took := measured(func() {
		cycles.Store(0)
		time.Sleep(duration)
		counted = cycles.Load()
	})
	isOver.Store(true)
	<-ended
	return counted, took
}

func keyOf(number int) string { return fmt.Sprintf("fill/%08d", number) }

// store puts each key by itself, with a value of 64 bytes.
func store(clients []*clientv3.Client, keys int) {
	const putsPerClient = 8
	value, writers := strings.Repeat("v", 64), len(clients)*putsPerClient
	inParallel(writers, func(writer int) {
		for number := writer; number < keys; number += writers {
			must(clients[writer%len(clients)].Put(ctx, keyOf(number), value))
		}
	})
}

// openWatches watches one key each, and returns when the servers have confirmed all the watches.
func openWatches(clients []*clientv3.Client, watches int) {
	inParallel(len(clients), func(first int) {
		for number := first; number < watches; number += len(clients) {
			answer := <-clients[first].Watch(ctx, keyOf(number), clientv3.WithCreatedNotify())
			check(answer.Err())
			expect(true, answer.Created)
		}
	})
}

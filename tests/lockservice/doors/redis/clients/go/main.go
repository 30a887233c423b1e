// The lock libraries of Go: PROGRAM LIBRARY tour|work PORT KEY. touring.py says what they do.
package main

import (
	"context"
	"fmt"
	"math/rand"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sys/unix"
)

const (
	ttl  = 2 * time.Second
	long = 200 * time.Second
)

// An attempt tries once. It returns what frees the lock, or nil.
type attempt func() func()

type library struct {
	tour    func(k, l string)
	connect func(key string) attempt
}

var libraries = map[string]library{
	"redsync":     {tourRedsync, connectRedsync},
	"redislock":   {tourRedislock, connectRedislock},
	"go-zero":     {tourGoZero, connectGoZero},
	"rueidislock": {tourRueidislock, connectRueidislock},
}

var (
	ctx     = context.Background()
	address string
)

func newClient() *redis.Client { return redis.NewClient(&redis.Options{Addr: address}) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// isAbout says whether `left` may be what is left of a TTL that was just set.
func isAbout(left, ttl time.Duration) bool { return ttl*3/4 < left && left <= ttl }

func now() float64 {
	var reading unix.Timespec
	must(0, unix.ClockGettime(unix.CLOCK_MONOTONIC, &reading))
	return float64(reading.Nano()) / 1e9
}

func contend(worker int, try attempt) {
	for {
		asked := now()
		if release := try(); release != nil {
			entered := now()
			time.Sleep(50 * time.Millisecond)
			fmt.Println(worker, asked, entered, now())
			release()
		}
		time.Sleep(time.Duration(20+rand.Intn(80)) * time.Millisecond)
	}
}

func main() {
	chosen, mode, key := libraries[os.Args[1]], os.Args[2], os.Args[4]
	address = "127.0.0.1:" + os.Args[3]
	if mode == "tour" {
		chosen.tour(key+"k", key+"l")
		return
	}
	for worker := range 3 {
		go contend(worker, chosen.connect(key))
	}
	select {}
}

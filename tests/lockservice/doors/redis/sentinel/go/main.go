// go-redis with redsync, through Sentinel or as a client of a cluster. ../programs.py says what the
// arguments mean.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

const ttl = 10 * time.Minute

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func connect() redis.UniversalClient {
	addresses, password := strings.Split(os.Args[3], ","), os.Getenv("PASSWORD")
	var config *tls.Config
	if file := os.Getenv("CA_FILE"); file != "" {
		config = &tls.Config{RootCAs: x509.NewCertPool()}
		config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(file)))
	}
	if os.Args[2] == "cluster" {
		// LOADING does not make it ask for the slots again, so by default it stays with a leader that is
		// cut off for up to a minute.
		return redis.NewClusterClient(&redis.ClusterOptions{
			Addrs: addresses, Password: password, TLSConfig: config, ClusterStateReloadInterval: time.Second})
	}
	master := os.Getenv("MASTER")
	if master == "" {
		master = "mymaster"
	}
	return redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: master, SentinelAddrs: addresses, Password: password, TLSConfig: config})
}

func mutex(client redis.UniversalClient, name, value string) *redsync.Mutex {
	return redsync.New(goredis.NewPool(client)).NewMutex(name, redsync.WithExpiry(ttl), redsync.WithTries(1),
		redsync.WithValue(value), redsync.WithGenValueFunc(func() (string, error) { return value, nil }))
}

func tour(prefix string) {
	one, other, name := connect(), connect(), prefix+"lock"
	mine, theirs := mutex(one, name, "a"), mutex(other, name, "b")
	show := func(what string, call func() (bool, error)) {
		isDone, err := call()
		fmt.Println(what, isDone, err)
	}
	fmt.Println("lock", mine.Lock())
	fmt.Println("the rival tries", theirs.Lock())
	fmt.Println("value", must(other.Get(ctx, name).Result()))
	show("extend", mine.Extend)
	fmt.Println("time left", must(other.PTTL(ctx, name).Result()).Round(time.Minute))
	show("the rival extends", theirs.Extend)
	show("the rival unlocks", theirs.Unlock)
	show("unlock", mine.Unlock)
	show("unlock again", mine.Unlock)
	fmt.Println("the rival tries again", theirs.Lock())
	show("the former holder unlocks", mine.Unlock)
	fmt.Println("release in a transaction", other.Watch(ctx, func(tx *redis.Tx) error {
		fmt.Println("watched value", must(tx.Get(ctx, name).Result()))
		_, err := tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error { return pipe.Del(ctx, name).Err() })
		return err
	}, name))
	fmt.Println("exists", must(one.Exists(ctx, name).Result()))
}

func follow(prefix string) {
	client := connect()
	held := mutex(client, prefix+"held", "a")
	must(0, held.Lock())
	server := func() (string, error) { return client.Do(ctx, "CLUSTER", "MYID").Text() }
	first := must(server())
	fmt.Println("ready")
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
	for id, err := server(); err != nil || id == first; id, err = server() {
		time.Sleep(20 * time.Millisecond)
	}
	must(held.Unlock())
	fmt.Println("done")
}

func isUnanswered(err error) bool {
	var failure *redsync.RedisError
	return errors.As(err, &failure)
}

func contend(client redis.UniversalClient, prefix, worker string) {
	for number := 0; ; number++ {
		value := fmt.Sprint(worker, "-", number)
		lock := mutex(client, fmt.Sprint(prefix, rand.Intn(8)), value)
		if lock.Lock() == nil {
			fmt.Println("took", worker, lock.Name())
			if mutex(client, prefix+value, value).Lock() == nil {
				fmt.Println("keeps", worker, prefix+value)
			}
			time.Sleep(20 * time.Millisecond)
			if isHeld, err := lock.Extend(); !isHeld && !isUnanswered(err) {
				fmt.Println("lost", worker, lock.Name())
			}
			fmt.Println("leaves", worker, lock.Name())
		}
		for _, err := lock.Unlock(); isUnanswered(err); _, err = lock.Unlock() {
			time.Sleep(50 * time.Millisecond)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func work(prefix string) {
	client := connect()
	for number := 0; number < 4; number++ {
		go contend(client, prefix, fmt.Sprint(os.Args[5], number))
	}
	select {}
}

type silence struct{}

func (silence) Printf(context.Context, string, ...interface{}) {}

func main() {
	redis.SetLogger(silence{})
	map[string]func(string){"tour": tour, "follow": follow, "work": work}[os.Args[1]](os.Args[4])
}

// clientv3 drives etcd's own Go client against etcd or against lockd's door.
//
//	clientv3 ENDPOINTS STORY            a story of stories.go, for clientv3_test
//	clientv3 ENDPOINTS speed OPTION...  a load of speed.go, for bench/etcd_door
//
// ENDPOINTS are HOST:PORT, with commas between them.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"reflect"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// No lease expires during a run.
const ttlSeconds = 1800

var ctx = context.Background()

func main() {
	if len(os.Args) < 3 || (os.Args[2] != "speed" && stories[os.Args[2]] == nil) {
		fmt.Fprintln(os.Stderr, "usage: clientv3 ENDPOINTS STORY, or clientv3 ENDPOINTS speed OPTION...")
		os.Exit(64)
	}
	endpoints := strings.Split(os.Args[1], ",")
	if os.Args[2] == "speed" {
		speed(endpoints, os.Args[3:])
		return
	}
	stories[os.Args[2]](connect(endpoints...))
	fmt.Println("done")
}

func connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints}))
}

func newSession(client *clientv3.Client) *concurrency.Session {
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
}

// inParallel calls work with each number below count, and waits for all the calls.
func inParallel(count int, work func(number int)) {
	var group sync.WaitGroup
	group.Add(count)
	for number := 0; number < count; number++ {
		go func(number int) {
			work(number)
			group.Done()
		}(number)
	}
	group.Wait()
}

func letTheTestAct(words ...any) {
	fmt.Println(append([]any{"ready"}, words...)...)
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
}

// A failure is a panic, whose trace shows the line of the story.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(expected, actual any) {
	if !reflect.DeepEqual(expected, actual) {
		panic(fmt.Sprintf("expected %#v, but got %#v", expected, actual))
	}
}

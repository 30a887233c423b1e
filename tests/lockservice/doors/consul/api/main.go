// A contender that uses the Lock or the Semaphore of Consul's api package. api_test tells it what to do.
//
//	contender ADDRESS lock KEY
//	contender ADDRESS semaphore PREFIX LIMIT
//
// Each line of the input is a command: acquire, try, release or destroy. Each gets one line as its answer.
// The line "lost" comes unasked when the package says that the hold has ended.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
)

const (
	// No session expires during a test.
	sessionTTL = "1800s"
	tryTime    = 200 * time.Millisecond
	// Without retries the package gives up a hold at the first failed read, also when Consul's leader dies.
	monitorRetries   = 300
	monitorRetryTime = 200 * time.Millisecond
)

// A recipe is a Lock or a Semaphore.
type recipe struct {
	acquire func(stop <-chan struct{}) (lost <-chan struct{}, err error)
	release func() error
	destroy func() error
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func newRecipe(client *api.Client, command string) recipe {
	isTry, wait := command == "try", time.Duration(0)
	if isTry {
		wait = tryTime
	}
	if os.Args[2] == "lock" {
		lock := must(client.LockOpts(&api.LockOptions{
			Key: os.Args[3], SessionTTL: sessionTTL, LockTryOnce: isTry, LockWaitTime: wait,
			MonitorRetries: monitorRetries, MonitorRetryTime: monitorRetryTime}))
		return recipe{lock.Lock, lock.Unlock, lock.Destroy}
	}
	semaphore := must(client.SemaphoreOpts(&api.SemaphoreOptions{
		Prefix: os.Args[3], Limit: must(strconv.Atoi(os.Args[4])), SessionTTL: sessionTTL,
		SemaphoreTryOnce: isTry, SemaphoreWaitTime: wait,
		MonitorRetries: monitorRetries, MonitorRetryTime: monitorRetryTime}))
	return recipe{semaphore.Acquire, semaphore.Release, semaphore.Destroy}
}

type contender struct {
	client     *api.Client
	held       recipe
	isReleased *atomic.Bool
}

func (c *contender) acquire(command string) (string, error) {
	wanted := newRecipe(c.client, command)
	lost, err := wanted.acquire(nil)
	if lost == nil {
		return "busy", err
	}
	isReleased := new(atomic.Bool)
	c.held, c.isReleased = wanted, isReleased
	go func() {
		<-lost
		if !isReleased.Load() {
			fmt.Println("lost")
		}
	}()
	return "held", nil
}

func (c *contender) obey(command string) (string, error) {
	switch command {
	case "acquire", "try":
		return c.acquire(command)
	case "release":
		c.isReleased.Store(true)
		return "released", c.held.release()
	case "destroy":
		return "destroyed", newRecipe(c.client, command).destroy()
	}
	return "", fmt.Errorf("unknown command %q", command)
}

func main() {
	c := contender{client: must(api.NewClient(&api.Config{Address: os.Args[1]}))}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		answer, err := c.obey(input.Text())
		if err != nil {
			answer = err.Error()
		}
		fmt.Println(answer)
	}
}

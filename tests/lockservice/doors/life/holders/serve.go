// Answers the commands of driving.py. It is built with one other file of this folder, which has the adapters.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

type hold struct{ extend, release func() error }

// A taker returns errNo if the lock is busy.
type taker func() (hold, error)

type adapter func(addresses []string, name string) taker

var (
	ctx        = context.Background()
	errNo      = errors.New("no")
	ttlSeconds = must(strconv.Atoi(os.Args[1]))
	ttl        = time.Duration(ttlSeconds) * time.Second
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func orNo(isDone bool, err error) error {
	if err == nil && !isDone {
		return errNo
	}
	return err
}

// until gives the `extend` of a library that renews by itself, and closes a channel when the lock is lost.
func until(lost <-chan struct{}) func() error {
	return func() error {
		select {
		case <-lost:
			return errNo
		default:
			return nil
		}
	}
}

func obey(commands <-chan []string) {
	var take taker
	var held hold
	for words := range commands {
		var err error
		switch words[1] {
		case "open":
			take = adapters[words[2]](strings.Split(words[3], ","), words[4])
		case "take":
			held, err = take()
		case "extend":
			err = held.extend()
		case "release":
			err = held.release()
		}
		answer := "yes"
		if err != nil {
			answer = strings.ReplaceAll(err.Error(), "\n", " ")
		}
		fmt.Println(words[0], answer)
	}
}

func main() {
	clients := map[string]chan []string{}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		if words[1] == "open" {
			clients[words[0]] = make(chan []string, 1)
			go obey(clients[words[0]])
		}
		clients[words[0]] <- words
	}
}

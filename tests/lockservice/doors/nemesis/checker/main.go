// Checker has Porcupine judge a history of locks against the model in model.go.
//
//	checker [-timeout 2m] [-pages FOLDER] HISTORY
//
// HISTORY has one operation a line, as JSON. The exit code is 0 if the history is legal, 1 if it is
// not, 2 if it cannot be read or is empty, and 3 if Porcupine found no verdict in time.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	exitIllegal    = 1
	exitUnreadable = 2
	exitNoVerdict  = 3
)

var (
	timeout = flag.Duration("timeout", 2*time.Minute, "for each lock")
	pages   = flag.String("pages", "", "a folder for Porcupine's drawing of each illegal history")
)

func main() {
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(exitUnreadable)
	}
	histories, err := read(flag.Arg(0))
	if err != nil {
		fmt.Fprintf(os.Stderr, "read %s: %v\n", flag.Arg(0), err)
		os.Exit(exitUnreadable)
	}
	var names []string
	for name := range histories {
		names = append(names, name)
	}
	sort.Strings(names)
	verdicts := map[porcupine.CheckResult]bool{}
	for _, name := range names {
		verdicts[judge(name, histories[name])] = true
	}
	if verdicts[porcupine.Illegal] {
		os.Exit(exitIllegal)
	}
	if verdicts[porcupine.Unknown] {
		os.Exit(exitNoVerdict)
	}
}

// read returns the history of each lock.
func read(path string) (map[string][]porcupine.Operation, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	histories := map[string][]porcupine.Operation{}
	for decoder, line := json.NewDecoder(file), 1; ; line++ {
		var op operation
		if err := decoder.Decode(&op); err == io.EOF {
			break
		} else if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		if !isWellFormed(op) {
			return nil, fmt.Errorf("line %d makes no sense: %v", line, op)
		}
		histories[op.Name] = append(histories[op.Name],
			porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Call, Return: op.Return})
	}
	if len(histories) == 0 {
		return nil, errors.New("the history is empty")
	}
	return histories, nil
}

// A grant without its trust, or a fence without its token, would pass the model unjudged.
func isWellFormed(op operation) bool {
	isKind := op.Kind == acquire || op.Kind == renew || op.Kind == fence || op.Kind == release
	isResult := op.Result == yes || op.Result == no || op.Result == undone || op.Result == unknown
	needsTrust := op.Result == yes && (op.Kind == acquire || op.Kind == renew)
	needsToken := op.Result == yes && op.Kind == fence
	return isKind && isResult && op.Holder != "" && op.Holder != stranger && op.Call <= op.Return &&
		needsTrust == (op.Trust > 0) && (!needsToken || op.Token != 0)
}

func judge(name string, history []porcupine.Operation) porcupine.CheckResult {
	verdict, info := porcupine.CheckOperationsVerbose(model, history, *timeout)
	fmt.Printf("%s: %s, %d operations\n", name, verdict, len(history))
	if verdict != porcupine.Illegal {
		return verdict
	}
	explain(history, info)
	if *pages != "" {
		page := filepath.Join(*pages, url.PathEscape(name)+".html")
		if err := porcupine.VisualizePath(model, info, page); err != nil {
			fmt.Fprintf(os.Stderr, "write %s: %v\n", page, err)
		}
	}
	return verdict
}

// explain prints where the longest legal order ends.
func explain(history []porcupine.Operation, info porcupine.LinearizationInfo) {
	var longest []int
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	var state lock
	isOrdered := map[int]bool{}
	for _, index := range longest {
		state.step(history[index].Input.(operation))
		isOrdered[index] = true
	}
	var next *porcupine.Operation
	for index := range history {
		if !isOrdered[index] && (next == nil || history[index].Return < next.Return) {
			next = &history[index]
		}
	}
	fmt.Printf("  after %d operations: %v\n  this cannot follow: %v\n", len(longest), state, next.Input)
}

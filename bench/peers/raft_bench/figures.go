// What a member measures of itself.
package main

import (
	"fmt"
	"math"
	"os"
	"strings"
	"syscall"
	"time"
)

// Latencies, counted by the first bits of their float32. So a percentile is right to 0.4 %, and
// measuring adds nothing to the memory of a longer run.
type histogram struct {
	buckets [1 << (31 - droppedBits)]int
	count   int
	slowest time.Duration
}

const droppedBits = 15

func (h *histogram) add(latency time.Duration) {
	h.buckets[math.Float32bits(float32(latency))>>droppedBits]++
	h.count++
	h.slowest = max(h.slowest, latency)
}

func (h *histogram) micros(share float64) float64 {
	bucket := uint32(0)
	for seen := h.buckets[0]; float64(seen) < share*float64(h.count); seen += h.buckets[bucket] {
		bucket++
	}
	return float64(math.Float32frombits(bucket<<droppedBits)) / 1e3
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func writtenBytes() float64 { return kernelCounter("io", "write_bytes:") }
func peakMiB() float64      { return kernelCounter("status", "VmHWM:") / 1024 }

// The number after the label in a file of /proc/self, or 0 if the kernel does not count it.
func kernelCounter(file, label string) (number float64) {
	text, _ := os.ReadFile("/proc/self/" + file)
	_, rest, _ := strings.Cut(string(text), "\n"+label)
	fmt.Sscan(rest, &number)
	return number
}

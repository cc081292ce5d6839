// Command oracle exposes the upstream YAML, kustomize and Flux libraries, for comparison with
// the native renderers. It reads one JSON request per line from stdin and writes one JSON
// response per line to stdout. See README.md.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"os"
)

func main() {
	worker := flag.Bool("worker", false, "answer requests in this process (started by the supervising process)")
	flag.Parse()

	in := bufio.NewReaderSize(os.Stdin, 1<<20)
	out := bufio.NewWriterSize(os.Stdout, 1<<20)
	run := supervise
	if *worker {
		run = work
	}
	if err := run(in, out); err != nil {
		fmt.Fprintln(os.Stderr, "oracle:", err)
		os.Exit(1)
	}
}

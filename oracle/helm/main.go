// Command helmoracle renders charts and HelmReleases with Helm and helm-controller, for
// comparison with the native renderer. It reads one JSON request per line from stdin and writes
// the responses to stdout in order. See ../README.md.
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"runtime/debug"
	"time"
)

func main() {
	// Template output must not depend on the local time zone.
	time.Local = time.UTC
	log.SetOutput(io.Discard)
	slog.SetDefault(slog.New(slog.DiscardHandler))
	stayOffline()
	debug.SetMaxStack(256 << 20)

	in := bufio.NewReaderSize(os.Stdin, 1<<20)
	out := bufio.NewWriterSize(os.Stdout, 1<<20)
	if err := work(in, out); err != nil {
		fmt.Fprintln(os.Stderr, "helmoracle:", err)
		os.Exit(1)
	}
}

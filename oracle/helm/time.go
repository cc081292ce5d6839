package main

import (
	"fmt"
	"runtime"
	"time"

	"helm.sh/helm/v4/pkg/engine"
)

// measure times rendering a chart on one processor, after a warm-up round. `cold` reads the
// archive each time; `warm` reuses the loaded chart with its dependencies processed.
func measure(r *request) (answer, error) {
	runtime.GOMAXPROCS(1)
	src, err := r.source()
	if err != nil {
		return answer{}, at("load", err)
	}
	chrt, _, err := r.prepared(src)
	if err != nil {
		return answer{}, err
	}
	var once func() error
	switch r.What {
	case "cold":
		once = func() error {
			chrt, top, err := r.prepared(src)
			if err != nil {
				return err
			}
			_, err = engine.Engine{}.Render(chrt, top)
			return err
		}
	case "warm":
		once = func() error {
			given, err := r.userValues()
			if err != nil {
				return err
			}
			top, err := r.top(chrt, given)
			if err != nil {
				return err
			}
			_, err = engine.Engine{}.Render(chrt, top)
			return err
		}
	default:
		return answer{}, fmt.Errorf("unknown measurement %q", r.What)
	}
	times := make([]int64, 0, r.Rounds)
	for i := 0; i <= r.Rounds; i++ {
		start := time.Now()
		if err := once(); err != nil {
			return answer{}, err
		}
		if i > 0 {
			times = append(times, time.Since(start).Nanoseconds())
		}
	}
	return answer{Output: times}, nil
}

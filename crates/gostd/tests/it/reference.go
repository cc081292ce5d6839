// Prints seeded inputs and Go's results as tab-separated rows, for main.rs to compare.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"math/rand"
	"os"
	"path"
	"strconv"
	"strings"
	"time"
)

var out = bufio.NewWriter(os.Stdout)
var random = rand.New(rand.NewSource(1))

func row(function, first, second string, result any, err error) {
	if err != nil {
		result = "error"
	}
	fmt.Fprintf(out, "%s\t%s\t%s\t%v\n", function, first, second, result)
}

func float[F float32 | float64](value F, size int) {
	number := float64(value)
	encoded, _ := json.Marshal(value)
	results := []string{string(encoded)}
	for _, form := range []byte("efg") {
		for _, precision := range []int{-1, 3} {
			results = append(results, strconv.FormatFloat(number, form, precision, size))
		}
	}
	row("FormatFloat", fmt.Sprint(math.Float64bits(number)), fmt.Sprint(size), strings.Join(results, " "), nil)
}

// word joins up to five random tokens.
func word(tokens string) (text string) {
	choices := strings.Fields(tokens)
	for n := random.Intn(6); n > 0; n-- {
		text += choices[random.Intn(len(choices))]
	}
	return text
}

func main() {
	defer out.Flush()
	rounds, _ := strconv.Atoi(os.Args[1])
	for power := -1074; power <= 1024; power++ {
		for _, number := range []float64{math.Ldexp(1, power), math.Pow10(power)} {
			float(number, 64)
			float(float32(number), 32)
		}
	}
	for i := 0; i < rounds; i++ {
		float(math.Float64frombits(random.Uint64()), 64)
		float(math.Float32frombits(random.Uint32()), 32)
		// Numbers with few fractional bits often fall exactly between two shortest forms.
		float(math.Ldexp(float64(random.Int63n(1<<53)), -random.Intn(8)), 64)
		float(float32(math.Ldexp(float64(random.Int63n(1<<24)), -random.Intn(8))), 32)

		text := word("0 1 9 25 - + . _ e p 0x 0b 0o f inf 9223372036854775808")
		integer, err := strconv.ParseInt(text, 0, 64)
		row("ParseInt", text, "", integer, err)
		number, err := strconv.ParseFloat(text, 64)
		row("ParseFloat", text, "", math.Float64bits(number), err)

		text = word("0 1 30s 1.5h .3 - + . h m ms µs ns d 2562047h")
		duration, err := time.ParseDuration(text)
		row("ParseDuration", text, "", duration, err)

		pattern, name := word(`a é / * * ? [ ] ^ - \ [a-c] [^a]`), word("a a b é / -")
		matched, err := path.Match(pattern, name)
		row("Match", pattern, name, matched, err)
	}
}

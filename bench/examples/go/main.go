// klauspost/reedsolomon for `ninebark bench codec --external`. Arguments: FILE K L M.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/klauspost/reedsolomon"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	k, l, m := must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	if l != 0 {
		fmt.Println("unsupported")
		return
	}
	file := must(os.OpenFile(os.Args[1], os.O_RDWR, 0))
	memory := must(syscall.Mmap(int(file.Fd()), 0, int(must(file.Stat()).Size()), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	coder := must(reedsolomon.New(k, m, reedsolomon.WithMaxGoroutines(1))) // --threads starts more processes
	shards, wanted := make([][]byte, k+m), make([]bool, k+m)
	fmt.Println("ok")

	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		var function, states string
		var length, offset, stride, step, count int
		reply := "ok"
		if n, _ := fmt.Sscan(requests.Text(), &function, &states, &length, &offset, &stride, &step, &count); n < 7 {
			reply = "unsupported" // reads: a repair needs the usual k shards
		}
		for i := range count {
			for s := range shards {
				at := offset + s*stride + i*step
				shards[s], wanted[s] = memory[at:at+length:at+length], states[s] == 'w'
				if function == "decode" && states[s] != 'p' {
					shards[s] = shards[s][:0] // missing, but with room for the result
				}
			}
			switch function {
			case "encode":
				must(0, coder.Encode(shards))
			case "decode":
				must(0, coder.ReconstructSome(shards, wanted))
			case "update":
				changed := strings.IndexByte(states, 'p')
				must(0, coder.EncodeIdx(shards[changed], changed, shards[k:]))
			case "verify":
				if !must(coder.Verify(shards)) {
					reply = "mismatch"
				}
			}
		}
		fmt.Println(reply)
	}
}

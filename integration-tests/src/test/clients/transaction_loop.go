// SPDX-License-Identifier: Apache-2.0

// The franz-go client of TransactionalUpgradeIT, which describes its arguments and output.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	topic := os.Args[2]
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.TransactionalID(topic),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	defer client.Close()

	stopped := make(chan struct{})
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(stopped)
	}()
	ctx := context.Background()
	for number := 0; ; number++ {
		check(client.BeginTransaction())
		value := []byte(strconv.Itoa(number))
		var records []*kgo.Record
		for partition := range int32(3) {
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: value})
		}
		check(client.ProduceSync(ctx, records...).FirstErr())
		check(client.EndTransaction(ctx, kgo.TryCommit))
		fmt.Println(number)
		select {
		case <-stopped:
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

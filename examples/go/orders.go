// SPDX-License-Identifier: Apache-2.0

// Produces and consumes orders with only grpc-go and generated stubs. NODES is HOST:PORT[,HOST:PORT..]
//
//	produce NODES TOPIC          sends each line of stdin as an order, keyed by its first word (the customer)
//	consume NODES TOPIC GROUP    prints orders; consumers in the same group share the partitions
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	weir "orders/weir/v1"
)

var nodes []*grpc.ClientConn
var sequence *weir.Sequence // Of the latest order.

// produce returns once all in-sync replicas have the order on disk. Retries have the same sequence, so they store it
// once. Each order has its own epoch, so its sequence starts at 0 in whichever partition it goes to.
func produce(topic, customer, order string) error {
	if sequence != nil && sequence.ProducerEpoch < 32_766 {
		sequence.ProducerEpoch++
	} else {
		sequence = nil
	}
	return onAnyNode(func(node *grpc.ClientConn, trailer grpc.CallOption) error {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		client := weir.NewProduceServiceClient(node)
		if sequence == nil {
			producer, err := client.InitProducer(ctx, &weir.InitProducerRequest{}, trailer)
			if err != nil {
				return err
			}
			sequence = &weir.Sequence{ProducerId: producer.ProducerId}
		}
		records := []*weir.NewRecord{{Key: []byte(customer), Value: []byte(order)}}
		_, err := client.Append(ctx, &weir.AppendRequest{
			Topic:   &weir.TopicRef{Ref: &weir.TopicRef_Name{Name: topic}},
			Payload: &weir.AppendRequest_Records{Records: &weir.RecordSet{Records: records, Sequence: sequence}},
		}, trailer)
		return err
	})
}

// consume calls process for every order, at least once and in order for each customer.
func consume(topic, group string, process func(string)) error {
	return onAnyNode(func(node *grpc.ClientConn, trailer grpc.CallOption) error {
		stream, err := weir.NewGroupServiceClient(node).Consume(context.Background(), trailer)
		if err != nil {
			return err
		}
		start := &weir.ConsumeStart{Group: group, Subscription: &weir.Subscription{Topics: []string{topic}}}
		request := &weir.ConsumeRequest{Request: &weir.ConsumeRequest_Start{Start: start}}
		for {
			if err := stream.Send(request); err != nil && err != io.EOF { // After io.EOF, Recv returns the status.
				return err
			}
			delivery, err := stream.Recv()
			if err != nil {
				return err
			}
			for _, record := range delivery.Records { // A keepalive delivery has none.
				process(string(record.Value))
			}
			// Sending this commits the offsets.
			request = &weir.ConsumeRequest{Request: &weir.ConsumeRequest_Processed{Processed: delivery.DeliveryId}}
		}
	})
}

// onAnyNode retries a failed call on the next node. It may have taken effect, so it must be safe to repeat.
func onAnyNode(call func(node *grpc.ClientConn, trailer grpc.CallOption) error) error {
	for {
		var trailer metadata.MD
		err := call(nodes[0], grpc.Trailer(&trailer))
		reason := strings.Join(trailer.Get("weir-reason"), "")
		switch status.Code(err) {
		case codes.Unavailable, codes.Aborted, codes.DeadlineExceeded:
		case codes.Canceled, codes.Internal, codes.Unknown:
			if reason != "" { // A status without a reason comes from a proxy or the transport.
				return err
			}
		default:
			if reason != "NODE_OVERLOADED" && reason != "QUOTA_EXCEEDED" {
				return err
			}
		}
		fmt.Fprintln(os.Stderr, "retrying after", reason, err)
		nodes = append(nodes[1:], nodes[0])
		nodes[0].ResetConnectBackoff() // Reconnects quickly after a node restarts.
		time.Sleep(200 * time.Millisecond)
	}
}

// security uses TLS and the certificate in the directory $WEIR_PROFILE, if that is set.
func security() grpc.DialOption {
	profile := os.Getenv("WEIR_PROFILE")
	if profile == "" {
		return grpc.WithInsecure()
	}
	authority, err := os.ReadFile(profile + "/ca.crt")
	check(err)
	certificate, err := tls.LoadX509KeyPair(profile+"/tls.crt", profile+"/tls.key")
	check(err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{certificate}}
	config.RootCAs.AppendCertsFromPEM(authority)
	return grpc.WithTransportCredentials(credentials.NewTLS(config))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	// Detects a node that fails without closing the connection.
	pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second})
	for _, address := range strings.Split(os.Args[2], ",") {
		node, err := grpc.Dial(address, security(), pings) // Debian 12's grpc-go has no NewClient yet.
		check(err)
		nodes = append(nodes, node)
	}
	if os.Args[1] == "consume" {
		log.Fatal(consume(os.Args[3], os.Args[4], func(order string) { fmt.Println(order) }))
	}
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 4<<20) // The default limit of a line is 64 KiB.
	for lines.Scan() {
		customer, _, _ := strings.Cut(lines.Text(), " ")
		check(produce(os.Args[3], customer, lines.Text()))
	}
	check(lines.Err())
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.samples;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.Serde;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

import java.time.Duration;

/// Writes an order and reads it back.
public class Main {
    public static void main(String[] args) {
        var orders = new TypedTopic<>("orders", Serde.STRING, Serde.STRING);
        try (var client = WeirClient.connect("127.0.0.1:9400")) {
            try (var producer = client.producer(ProducerConfig.DEFAULT)) {
                var receipt = producer.send(orders.record("customer-7", "2 lock gates")).join();
                System.out.println("stored at " + receipt.offset());
            }
            try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
                for (var record : consumer.poll(Duration.ofSeconds(30))) {
                    System.out.println(orders.key(record) + " ordered " + orders.value(record));
                }
            }
        }
    }
}

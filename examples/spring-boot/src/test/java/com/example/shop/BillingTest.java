// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.Serde;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.core.KafkaTemplate;

import java.time.Duration;

@SpringBootTest
@Import(WeirTestConfiguration.class)
class BillingTest {

    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired WeirClient client;

    @Test
    void billsOnlyCommittedOrders() {
        assertThatThrownBy(() -> orderAndAbort("2 pears")).hasMessage("payment declined");
        kafka.executeInTransaction(tx -> tx.send("orders", "alice", "3 apples"));

        // Both orders have the same key, so an invoice for the aborted one would come first.
        var invoices = new TypedTopic<>("invoices", Serde.STRING, Serde.STRING);
        try (var consumer = client.consumer(ConsumerConfig.of("test", "invoices"))) {
            assertThat(consumer.poll(Duration.ofMinutes(1)))
                    .map(invoices::value)
                    .containsExactly("invoice for 3 apples");
        }
    }

    private void orderAndAbort(String order) {
        kafka.executeInTransaction(
                tx -> {
                    tx.send("orders", "alice", order).join();
                    throw new IllegalStateException("payment declined");
                });
    }
}

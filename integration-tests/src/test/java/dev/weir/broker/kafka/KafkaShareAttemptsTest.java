// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.KafkaShareFixture.next;
import static dev.weir.broker.kafka.KafkaShareFixture.receive;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;

/// Tests that Kafka's share consumer uses a delivery attempt only if it fails. With a delivery
/// limit of 2, a record would otherwise be discarded.
@Tag("long")
class KafkaShareAttemptsTest {

    private static final String NAME = "jobs";

    private TestCluster cluster;
    private KafkaShareFixture queues;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = TestCluster.builder(directory).start();
        queues = new KafkaShareFixture(cluster.bootstrap());
        queues.create(NAME, 20);
        queues.configure(NAME, "share.delivery.count.limit", "2");
    }

    @AfterEach
    void stop() {
        queues.close();
        cluster.close();
    }

    @Test
    void restartOfTheNodeUsesNoAttempt() {
        for (int i = 0; i < 3; i++) {
            var consumer = queues.consumer(NAME);
            try {
                assertThat(next(consumer))
                        .extracting(each -> each.deliveryCount().orElseThrow())
                        .containsOnly((short) 1);
                cluster.stop(1);
            } finally {
                consumer.close(Duration.ZERO);
            }
            cluster.start(1);
        }
    }

    @Test
    void closingUsesNoAttemptOfTheRecordsThatWereOnlyFetched() throws Exception {
        var processed = new ArrayList<ConsumerRecord<String, String>>();
        for (int i = 0; i < 4; i++) {
            try (var consumer = queues.consumer(NAME)) {
                processed.add(next(consumer).getFirst());
                consumer.acknowledge(processed.getLast());
            }
        }
        try (var consumer = queues.consumer(NAME)) {
            processed.addAll(receive(consumer, 16, AcknowledgeType.ACCEPT));
        }

        assertThat(processed)
                .hasSize(20)
                .extracting(each -> each.deliveryCount().orElseThrow())
                .containsOnly((short) 1);
        await("the acknowledgements").until(() -> queues.offsets(NAME).startOffset() == 20);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

/// Tests requests that reach a group coordinator before it has loaded its groups.
class CoordinatorLoadingTest {

    /// A consumer with assigned partitions asks a new coordinator for its offsets, and librdkafka
    /// reports `NOT_COORDINATOR` to the application (librdkafka's test 0061).
    @Test
    void offsetFetchWaitsForANewCoordinator(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory);
                var kafka = new RawKafkaClient(node.node().port())) {
            var fetch = new OffsetFetchRequestData().setGroupId("first").setTopics(null);

            // The offsets topic does not exist yet, so the request precedes the coordinator.
            long startNs = System.nanoTime();
            kafka.send(KafkaApi.OFFSET_FETCH, 7, fetch);
            try (var other = new RawKafkaClient(node.node().port())) {
                other.call(
                        KafkaApi.FIND_COORDINATOR,
                        3,
                        new FindCoordinatorRequestData().setKey("first"),
                        new FindCoordinatorResponseData());
            }

            var response =
                    kafka.receive().as(new OffsetFetchResponseData(), KafkaApi.OFFSET_FETCH, 7);
            if (Errors.forCode(response.errorCode()) != Errors.NONE) {
                // On a busy machine, loading can outlast the request's wait of two seconds.
                assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                        .as("the wait before error %d", response.errorCode())
                        .isGreaterThan(Duration.ofMillis(1_900));
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests the migration with source responses that Kafka brokers send but Weir never does, using a
/// [StubKafkaBroker].
@Timeout(60)
class PartitionCopierTest {

    private static final TopicPartition COPIED = new TopicPartition("copied", 0);

    @SharedCluster private static TestNode node;

    @Test
    void waitsForRecordsBehindOpenTransaction() throws Exception {
        // The high watermark is 100, but an open transaction hides all records from a
        // read_committed consumer.
        var held =
                StubKafkaBroker.with(
                        new PartitionData().setHighWatermark(100).setLastStableOffset(0));
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port());
                var broker = new StubKafkaBroker("copied", held)) {
            weir.admin().createTopic(new NewTopic("copied", 1, 1, Map.of()), false);
            var progress = new PartitionCopyProgress(COPIED);
            var source =
                    new SourceClusterClient(
                            SourceClientConfig.read(List.of(broker.address()), null),
                            Duration.ZERO);
            var copier = new PartitionCopier(weir, source, List.of(progress));
            var thread = Thread.ofPlatform().start(copier);

            await("a blocker").until(() -> progress.blocker() != null || copier.failure() != null);
            copier.stop();
            thread.join();

            assertThat(copier.failure()).isNull();
            assertThat(progress.blocker()).contains("a transaction is open");
            assertThat(progress.lag()).isEqualTo(100);
            assertThat(progress.isQuiet(System.nanoTime(), 0)).isFalse();
        }
    }

    @Test
    void retriesThrottledFetch() {
        var throttled = new FetchResponseData().setThrottleTimeMs(10);
        var data = new PartitionData().setHighWatermark(7);
        try (var broker = new StubKafkaBroker("copied", throttled, StubKafkaBroker.with(data));
                var source =
                        new SourceClusterClient(
                                SourceClientConfig.read(List.of(broker.address()), null),
                                Duration.ZERO)) {
            assertThat(source.fetch(COPIED, 0, 0).highWatermark()).isEqualTo(7);
        }
    }

    @Test
    void inheritsRetentionThatKafkaReportsAsDefault() {
        try (var broker = new StubKafkaBroker("copied");
                var source =
                        new SourceClusterClient(
                                SourceClientConfig.read(List.of(broker.address()), null),
                                Duration.ZERO)) {
            var topic = new SourceTopicReader(source).all(_ -> true).getFirst();

            assertThat(topic.inherited()).containsEntry("retention.ms", "-1");
        }
    }

    @Test
    void skipsOnlyKafkaInternalTopicsAmongUnderscoreNames() {
        var response = new FetchResponseData();
        for (var name : List.of("__debezium-heartbeat.shop", "__consumer_offsets")) {
            try (var broker = new StubKafkaBroker(name, response);
                    var source =
                            new SourceClusterClient(
                                    SourceClientConfig.read(List.of(broker.address()), null),
                                    Duration.ZERO)) {
                boolean isInternal = name.equals("__consumer_offsets");

                assertThat(new SourceTopicReader(source).partitions(_ -> true))
                        .hasSize(isInternal ? 0 : 1);
            }
        }
    }
}

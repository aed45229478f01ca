// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.client.AppendCondition.expectedEndOffset;
import static dev.weir.client.AppendCondition.keyUnchangedSince;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ClientException;
import dev.weir.client.ConditionalWriter;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Serde;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests that 50 writers increment one counter exactly while its leader is killed ten times.
///
/// Each record has the new value of the counter. An ignored condition would store a value twice,
/// and a conflict for a stored batch would cause an additional increment.
@Tag("transactions")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ConditionalAppendFailoverIT {

    private static final int WRITERS = 50;
    private static final int FAILOVERS = 10;
    private static final String TOPIC = "counters";
    private static final String KEY = "counter";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final TypedTopic<String, String> RECORDS =
            new TypedTopic<>(TOPIC, Serde.STRING, Serde.STRING);

    /// Many writers use the same condition at once:
    /// <https://github.com/nats-io/nats-server/issues/4320>
    @Test
    void counterIsExactAfterTenFailovers(@TempDir Path directory) {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client =
                        WeirClient.connect(
                                cluster.connection().withRequestTimeout(Duration.ofSeconds(90)));
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            client.admin()
                    .createTopic(
                            new NewTopic(TOPIC, 1, 3, Map.of("conditional.append.enable", "true")));
            var counters =
                    IntStream.range(0, WRITERS)
                            .mapToObj(i -> new Counter(client, i % 2 == 0))
                            .toList();

            for (int round = 0; round < FAILOVERS; round++) {
                cluster.awaitInSync(client, TOPIC);
                var increments = new AtomicInteger();
                var leader = cluster.node(cluster.leader(client, TOPIC, 0));
                int killAfter = 5 + 3 * round;
                Concurrently.forEach(
                        counters,
                        counter -> {
                            counter.increment();
                            if (increments.incrementAndGet() == killAfter) {
                                leader.kill();
                            }
                            producer.send(RECORDS.record("another key", "")).join();
                            counter.increment();
                        });
                cluster.restart(leader.id());
            }

            var result = new Counter(client, false);
            result.readTo(result.reader.endOffset(PARTITION));
            assertThat(result.value).isEqualTo(2L * WRITERS * FAILOVERS);
            result.reader.close();
            counters.forEach(counter -> counter.reader.close());
        }
    }

    /// One writer's view of the counter. Its increments alternate between the two conditions.
    private static final class Counter {
        private final ConditionalWriter writer;
        private final Reader reader;
        private boolean isPerKey;
        private long position;
        private long value;

        Counter(WeirClient client, boolean isPerKey) {
            this.isPerKey = isPerKey;
            writer = client.conditionalWriter(PARTITION);
            reader = client.reader(ReaderConfig.DEFAULT);
            reader.assign(PARTITION, StartPosition.EARLIEST);
        }

        void increment() {
            isPerKey = !isPerKey;
            while (true) {
                try {
                    writer.append(
                            isPerKey ? keyUnchangedSince(position) : expectedEndOffset(position),
                            List.of(RECORDS.record(KEY, Long.toString(value + 1))));
                    return;
                } catch (ClientException.Rejected e) {
                    if (!e.reason().equals(ErrorReasons.OFFSET_MISMATCH)) {
                        throw e;
                    }
                    readTo(Long.parseLong(e.metadata().get("read_to")));
                }
            }
        }

        void readTo(long offset) {
            while (position < offset) {
                var records = reader.poll(Duration.ofMinutes(1));
                assertThat(records).as("the records from offset %d", position).isNotEmpty();
                for (var record : records) {
                    position = record.offset() + 1;
                    if (KEY.equals(RECORDS.key(record))) {
                        value++;
                        assertThat(RECORDS.value(record)).isEqualTo(Long.toString(value));
                    }
                }
            }
        }
    }
}

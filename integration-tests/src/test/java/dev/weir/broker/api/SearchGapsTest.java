// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.SearchRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.NewTopic;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/// Tests `Search` in both directions on partitions in which some offsets have no record.
@Tag("long")
@Timeout(60)
class SearchGapsTest {

    private static final int RECORDS = 2_000;

    /// Offsets before, in and after the gaps.
    private static final List<Long> BOUNDS = List.of(0L, 151L, 700L, 1_995L, 5_000L);

    private static TestNode node;
    private static WeirClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory, Map.of("log.retention.check.interval.ms", "100"));
        client = WeirClient.connect(node.address());
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void omitsDeletedRecords() {
        client.admin().createTopic(new NewTopic("deleted", 1, 1, Map.of()));
        append("deleted", RECORDS, _ -> "key", 1);

        // The first log start offset is inside a batch.
        for (long start : List.of(1_990L, (long) RECORDS)) {
            client.admin()
                    .deleteRecords(
                            Map.of(new TopicPartition("deleted", 0), StartPosition.at(start)));

            assertFindsExactly("deleted", LongStream.range(start, RECORDS).boxed().toList());
        }
    }

    @Test
    void continuesAcrossCompactedOffsets() {
        var configs = Map.of("cleanup.policy", "compact", "segment.bytes", "1048576");
        client.admin().createTopic(new NewTopic("compacted", 1, 1, configs));
        var kept = List.of(150L, 151L, 153L, 199L, 200L, 1_500L, 1_999L, 2_000L, 2_001L);
        append(
                "compacted",
                RECORDS,
                i -> kept.contains(i) && i < RECORDS - 1 ? "key-" + i : "replaced",
                1);
        // These two records close the segment, so that it can be compacted.
        append("compacted", 1, _ -> "first", 600_000);
        append("compacted", 1, _ -> "second", 600_000);
        var read = ReadRequest.newBuilder().setMaxRecords(1);
        read.getTopicBuilder().setName("compacted");
        read.getStartBuilder().setOffset(0);
        var fetch = FetchServiceGrpc.newBlockingStub(node.channel());
        await("compaction").until(() -> fetch.read(read.build()).getRecords(0).getOffset() > 0);

        assertFindsExactly("compacted", kept);
    }

    private static void assertFindsExactly(String topic, List<Long> stored) {
        for (long from : BOUNDS) {
            for (long before : BOUNDS.stream().filter(each -> each > from).toList()) {
                var expected =
                        stored.stream().filter(each -> each >= from && each < before).toList();
                var request =
                        SearchRequest.newBuilder()
                                .setFromOffset(from)
                                .setBeforeOffset(before)
                                .setMaxRecords(2);
                request.getTopicBuilder().setName(topic);

                assertThat(search(request.clone().setOldestFirst(true)))
                        .as("forwards in [%d, %d)", from, before)
                        .isEqualTo(expected);
                assertThat(search(request))
                        .as("backwards in [%d, %d)", from, before)
                        .isEqualTo(expected.reversed());
            }
        }
    }

    private static List<Long> search(SearchRequest.Builder request) {
        var offsets = new ArrayList<Long>();
        while (true) {
            var page = FetchServiceGrpc.newBlockingStub(node.channel()).search(request.build());
            page.getRecordsList().forEach(each -> offsets.add(each.getRecord().getOffset()));
            assertThat(page.getFilterCounts().getUndecodableRecords()).isZero();
            if (page.getEnded()) {
                return offsets;
            }
            if (request.getOldestFirst()) {
                assertThat(page.getNextFromOffset()).isGreaterThan(request.getFromOffset());
                request.setFromOffset(page.getNextFromOffset());
            } else {
                assertThat(page.getNextBeforeOffset()).isLessThan(request.getBeforeOffset());
                request.setBeforeOffset(page.getNextBeforeOffset());
            }
        }
    }

    private static void append(String topic, int count, LongFunction<String> keys, int valueBytes) {
        var value = new byte[valueBytes];
        new Random(1).nextBytes(value);
        for (int from = 0; from < count; from += 100) {
            var request = AppendRequest.newBuilder().setPartition(0);
            request.getTopicBuilder().setName(topic);
            for (int i = from; i < Math.min(count, from + 100); i++) {
                request.getRecordsBuilder()
                        .addRecordsBuilder()
                        .setKey(ByteString.copyFromUtf8(keys.apply(i)))
                        .setValue(ByteString.copyFrom(value));
            }
            ProduceServiceGrpc.newBlockingStub(node.channel()).append(request.build());
        }
    }
}

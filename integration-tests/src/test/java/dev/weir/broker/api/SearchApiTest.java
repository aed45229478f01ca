// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;

/// Tests the `Search` call, which scans a partition from the newest record to the oldest. It must
/// return every match exactly once and in that order.
class SearchApiTest {

    private static final int RECORDS = 5_000;
    private static final int RECORDS_PER_BATCH = 37;

    @SharedCluster private static TestNode node;

    @BeforeAll
    static void start() {
        for (var name : List.of("search-orders", "search-empty")) {
            AdminServiceGrpc.newBlockingStub(node.channel())
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName(name)
                                    .setPartitions(1)
                                    // The timestamps of the records are in 1970.
                                    .putConfigs("retention.ms", "-1")
                                    .build());
        }
        for (int from = 0; from < RECORDS; from += RECORDS_PER_BATCH) {
            var records = RecordSet.newBuilder();
            for (int i = from; i < Math.min(RECORDS, from + RECORDS_PER_BATCH); i++) {
                records.addRecords(
                        NewRecord.newBuilder()
                                .setTimestampMs(1_000_000L + i)
                                .setValue(
                                        ByteString.copyFromUtf8(
                                                "{\"n\":"
                                                        + i
                                                        + ",\"pad\":\""
                                                        + "x".repeat(200)
                                                        + "\"}")));
            }
            ProduceServiceGrpc.newBlockingStub(node.channel())
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(TopicRef.newBuilder().setName("search-orders"))
                                    .setPartition(0)
                                    .setRecords(records)
                                    .build());
        }
    }

    private static SearchRequest.Builder search(String topic, String filter) {
        return SearchRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setFilter(filter);
    }

    /// Repeats the search until it ends, and returns all matches.
    private static List<FoundRecord> all(SearchRequest.Builder request) {
        var found = new ArrayList<FoundRecord>();
        while (true) {
            var response = FetchServiceGrpc.newBlockingStub(node.channel()).search(request.build());
            found.addAll(response.getRecordsList());
            if (response.getEnded()) {
                return found;
            }
            assertThat(response.getNextBeforeOffset())
                    .isLessThan(
                            request.hasBeforeOffset() ? request.getBeforeOffset() : RECORDS + 1);
            request.setBeforeOffset(response.getNextBeforeOffset());
        }
    }

    @Test
    void findsEveryRecordOnceNewestFirst() {
        assertThat(all(search("search-orders", "").setMaxRecords(100)))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactlyElementsOf(
                        LongStream.range(0, RECORDS).map(i -> RECORDS - 1 - i).boxed().toList());
    }

    @Test
    void filterReturnsOnlyMatchesAtAnyOffset() {
        assertThat(all(search("search-orders", "value.n >= 4998")))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(4_999L, 4_998L);
        assertThat(all(search("search-orders", "value.n == 0")))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(0L);
    }

    @Test
    void stopsAtRecordsOlderThanSince() {
        assertThat(
                        all(
                                search("search-orders", "")
                                        .setSinceMs(1_000_000L + 4_900)
                                        .setMaxRecords(1_000)))
                .hasSize(100);
    }

    @Test
    void truncatesLongValueAndReportsItsSize() {
        var first = all(search("search-orders", "value.n == 7").setMaxValueBytes(10)).getFirst();

        assertThat(first.getRecord().getValue().toStringUtf8()).isEqualTo("{\"n\":7,\"pa");
        assertThat(first.getValueBytes()).isEqualTo(216);
    }

    @Test
    void emptyPartitionReturnsNothing() {
        assertThat(all(search("search-empty", "anything"))).isEmpty();
    }

    @Test
    void rejectsInvalidFilter() {
        assertThatThrownBy(() -> all(search("search-orders", "/(/")))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("filter");
    }

    private static void createTopic(String name, List<String> values) {
        AdminServiceGrpc.newBlockingStub(node.channel())
                .createTopic(
                        CreateTopicRequest.newBuilder().setName(name).setPartitions(1).build());
        for (var value : values) {
            var record = NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
            ProduceServiceGrpc.newBlockingStub(node.channel())
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(TopicRef.newBuilder().setName(name))
                                    .setRecords(RecordSet.newBuilder().addRecords(record))
                                    .build());
        }
    }

    @Test
    void reportsRecordsTooLargeForThePatternAndSearchesPastThem() {
        createTopic("search-large", List.of("aab", "a".repeat(900_000), "ab"));

        var response =
                FetchServiceGrpc.newBlockingStub(node.channel())
                        .search(search("search-large", "/a{0,1000}b/").build());

        assertThat(response.getRecordsList())
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(2L, 0L);
        assertThat(response.getSkippedRecords()).isEqualTo(1);
        assertThat(response.getEnded()).isTrue();
    }

    @Test
    void expensivePatternSearchesLessPerCallAndStillFindsEveryMatch() {
        var request = search("search-orders", "/:\\d*00,|y{1000}/");

        var first = FetchServiceGrpc.newBlockingStub(node.channel()).search(request.build());

        assertThat(first.getSearchedRecords()).isBetween(1L, 500L);
        assertThat(all(request))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactlyElementsOf(
                        LongStream.range(1, 50).map(i -> RECORDS - 100 * i).boxed().toList());
    }

    @Test
    void findsEveryLargeRecordOnceWhenAStretchExceedsTheLimits() {
        createTopic("search-wide", Collections.nCopies(8, "x".repeat(900_000)));

        for (var filter : List.of("", "/x|y{30}/")) {
            assertThat(all(search("search-wide", filter).setMaxValueBytes(1 << 20)))
                    .extracting(each -> each.getRecord().getOffset())
                    .containsExactly(7L, 6L, 5L, 4L, 3L, 2L, 1L, 0L);
        }
    }
}

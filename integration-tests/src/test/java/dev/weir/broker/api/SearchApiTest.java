// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FilterCounts;
import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.RecordFilter;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Tests the `Search` call, which scans a partition in either direction, and `Read` with a filter.
/// They must return every match exactly once and in order.
@Tag("services")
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

    private static RecordFilter regex(String pattern) {
        return RecordFilter.newBuilder().setRegex(pattern).build();
    }

    private static RecordFilter expression(String text) {
        return RecordFilter.newBuilder().setExpression(text).build();
    }

    private static SearchRequest.Builder search(String topic, String expression) {
        return search(topic, expression(expression));
    }

    private static SearchRequest.Builder search(String topic, RecordFilter filter) {
        return SearchRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setRecordFilter(filter);
    }

    /// Repeats the search until it ends, and returns all matches.
    private static List<FoundRecord> all(SearchRequest.Builder request) {
        return pages(request).stream().flatMap(page -> page.getRecordsList().stream()).toList();
    }

    private static List<Long> offsets(SearchRequest.Builder request) {
        return all(request).stream().map(each -> each.getRecord().getOffset()).toList();
    }

    private static List<SearchResponse> pages(SearchRequest.Builder first) {
        var request = first.clone();
        var pages = new ArrayList<SearchResponse>();
        while (true) {
            var response = FetchServiceGrpc.newBlockingStub(node.channel()).search(request.build());
            pages.add(response);
            if (response.getEnded()) {
                return pages;
            }
            if (request.getOldestFirst()) {
                assertThat(response.getNextFromOffset()).isGreaterThan(request.getFromOffset());
                request.setFromOffset(response.getNextFromOffset());
            } else {
                assertThat(response.getNextBeforeOffset())
                        .isLessThan(
                                request.hasBeforeOffset()
                                        ? request.getBeforeOffset()
                                        : RECORDS + 1);
                request.setBeforeOffset(response.getNextBeforeOffset());
            }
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
        assertThat(all(search("search-empty", regex("anything")))).isEmpty();
    }

    @Test
    void rejectsInvalidFilter() {
        assertThatThrownBy(() -> all(search("search-orders", regex("("))))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("filter");
    }

    private static void createTopic(String name, List<String> values) {
        AdminServiceGrpc.newBlockingStub(node.channel())
                .createTopic(
                        CreateTopicRequest.newBuilder().setName(name).setPartitions(1).build());
        values.forEach(value -> append(name, List.of(record(value, System.currentTimeMillis()))));
    }

    @Test
    void reportsRecordsTooLargeForThePatternAndSearchesPastThem() {
        createTopic("search-large", List.of("aab", "a".repeat(900_000), "ab"));

        var response =
                FetchServiceGrpc.newBlockingStub(node.channel())
                        .search(search("search-large", regex("a{0,1000}b")).build());

        assertThat(response.getRecordsList())
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(2L, 0L);
        assertThat(response.getSkippedRecords()).isEqualTo(1);
        assertThat(response.getFilterCounts().getTooExpensiveRecords()).isEqualTo(1);
        assertThat(response.getEnded()).isTrue();
    }

    @Test
    void expensivePatternSearchesLessPerCallAndStillFindsEveryMatch() {
        var request = search("search-orders", regex(":\\d*00,|y{1000}"));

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

        for (var filter : List.of(regex(""), regex("x|y{30}"))) {
            assertThat(all(search("search-wide", filter).setMaxValueBytes(1 << 20)))
                    .extracting(each -> each.getRecord().getOffset())
                    .containsExactly(7L, 6L, 5L, 4L, 3L, 2L, 1L, 0L);
            assertThat(
                            offsets(
                                    search("search-wide", filter)
                                            .setMaxValueBytes(1 << 20)
                                            .setOldestFirst(true)))
                    .containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L);
        }
    }

    @Test
    void rejectsFilterWithoutMode() {
        assertThatThrownBy(() -> all(search("search-orders", "").setFilter("value.n > 1")))
                .hasMessageContaining("record_filter");
    }

    /// Reading oldest first ignores the requested offset:
    /// <https://github.com/provectus/kafka-ui/issues/2633>
    @Test
    void oldestFirstStartsAtTheRequestedOffset() {
        var request = search("search-orders", "").setOldestFirst(true);

        assertThat(offsets(request.setFromOffset(4_998))).containsExactly(4_998L, 4_999L);
        assertThat(offsets(request.setFromOffset(Long.MAX_VALUE))).isEmpty();
        assertThat(offsets(request.setOldestFirst(false))).isEmpty();
    }

    @Test
    void timeBoundsFindRecordsBehindOnesWithOtherTimestamps() {
        createTopic("search-late", List.of());
        long nowMs = System.currentTimeMillis();
        append("search-late", Collections.nCopies(5, record("new", nowMs)));
        append("search-late", Collections.nCopies(200, record("old", nowMs - 2_000)));

        assertThat(all(search("search-late", "").setUntilMs(nowMs - 1_000))).hasSize(200);
        assertThat(all(search("search-late", "").setSinceMs(nowMs - 1_000))).hasSize(5);
    }

    /// Paging from the newest record leaves out some records:
    /// <https://github.com/provectus/kafka-ui/issues/1840>
    @Test
    void pagesContainAndCountEveryRecordOnceForRandomBounds() {
        var random = new Random(1);
        long baseMs = System.currentTimeMillis() - 1_000;
        var values = List.of("{\"n\":1}", "{\"n\":0}", "{}", "not JSON");
        int[] kinds = random.ints(600, 0, values.size()).toArray();
        long[] timesMs = random.longs(600, baseMs, baseMs + 100).toArray();
        createTopic("search-mixed", List.of());
        for (int from = 0; from < kinds.length; from += 50) {
            append(
                    "search-mixed",
                    IntStream.range(from, from + 50)
                            .mapToObj(i -> record(values.get(kinds[i]), timesMs[i]))
                            .toList());
        }

        for (int run = 0; run < 20; run++) {
            var request =
                    search("search-mixed", "value.n == 1")
                            .setOldestFirst(run % 2 == 0)
                            .setFromOffset(random.nextInt(300))
                            .setBeforeOffset(random.nextInt(280, 600))
                            .setSinceMs(baseMs + random.nextInt(50))
                            .setUntilMs(baseMs + random.nextInt(45, 100))
                            .setMaxRecords(random.nextInt(3, 30));
            IntFunction<List<Long>> ofKind =
                    kind ->
                            LongStream.range(request.getFromOffset(), request.getBeforeOffset())
                                    .filter(i -> kinds[(int) i] == kind)
                                    .filter(i -> timesMs[(int) i] >= request.getSinceMs())
                                    .filter(i -> timesMs[(int) i] <= request.getUntilMs())
                                    .boxed()
                                    .toList();

            var counts = pages(request).stream().map(SearchResponse::getFilterCounts).toList();

            assertThat(offsets(request))
                    .as("%s", request)
                    .isEqualTo(
                            request.getOldestFirst()
                                    ? ofKind.apply(0)
                                    : ofKind.apply(0).reversed());
            assertThat(counts.stream().mapToLong(FilterCounts::getInapplicableRecords).sum())
                    .isEqualTo(ofKind.apply(2).size());
            assertThat(counts.stream().mapToLong(FilterCounts::getUndecodableRecords).sum())
                    .isEqualTo(ofKind.apply(3).size());
        }
    }

    @Test
    void readReturnsMatchesAndCountsTheRecordsThatItPassed() {
        createTopic("search-read", List.of("{}", "text", "{\"n\":1}", "{}", "{\"n\":0}"));

        var first = read("search-read", 0, expression("value.n == 1"), 0);
        var second = read("search-read", first.getNextOffset(), expression("value.n == 1"), 0);

        assertThat(first.getRecordsList()).extracting(StoredRecord::getOffset).containsExactly(2L);
        assertThat(first.getFilterCounts().getInapplicableRecords()).isOne();
        assertThat(first.getFilterCounts().getUndecodableRecords()).isOne();
        assertThat(second.getRecordsList()).isEmpty();
        assertThat(second.getNextOffset()).isEqualTo(5);
        assertThat(second.getFilterCounts().getInapplicableRecords()).isOne();
        assertThat(second.getFilteredBytes()).isPositive();
        assertThat(read("search-read", 0, regex(""), 0).hasFilterCounts()).isFalse();
    }

    @Test
    void readRejectsInvalidFilterWithoutRecords() {
        assertThatThrownBy(() -> read("search-empty", 0, expression("value.n = 1"), 30_000))
                .hasMessageContaining("INVALID_ARGUMENT");
    }

    @Test
    void expensiveFilterEndsReadAndForwardSearchEarly() {
        var filter = regex("y{1000}");
        var request = search("search-orders", filter).setOldestFirst(true).build();

        assertThat(read("search-orders", 0, filter, 0).getNextOffset()).isBetween(1L, 500L);
        assertThat(
                        FetchServiceGrpc.newBlockingStub(node.channel())
                                .search(request)
                                .getNextFromOffset())
                .isBetween(1L, 500L);
    }

    private static ReadResponse read(String topic, long offset, RecordFilter filter, int waitMs) {
        return FetchServiceGrpc.newBlockingStub(node.channel())
                .read(
                        ReadRequest.newBuilder()
                                .setTopic(TopicRef.newBuilder().setName(topic))
                                .setStart(StartPosition.newBuilder().setOffset(offset))
                                .setRecordFilter(filter)
                                .setMaxRecords(1)
                                .setMaxWaitMs(waitMs)
                                .build());
    }

    private static NewRecord record(String value, long timestampMs) {
        return NewRecord.newBuilder()
                .setValue(ByteString.copyFromUtf8(value))
                .setTimestampMs(timestampMs)
                .build();
    }

    private static void append(String topic, List<NewRecord> records) {
        ProduceServiceGrpc.newBlockingStub(node.channel())
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(TopicRef.newBuilder().setName(topic))
                                .setRecords(RecordSet.newBuilder().addAllRecords(records))
                                .build());
    }
}

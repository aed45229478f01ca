// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.service.fetch.filter.GroupDecision.DELIVER;
import static dev.weir.broker.service.fetch.filter.GroupDecision.UNDECODABLE;
import static dev.weir.broker.service.fetch.filter.GroupDecision.WRONG_TYPE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FilterCounts;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.FilterGenerator.Filter;
import dev.weir.broker.api.FilterGenerator.Sample;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerConfig;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import io.grpc.Channel;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Compares the records that generated filters select with the results that [FilterGenerator]
/// expects. Each API gets 10,000 combinations of a filter and a record, through each of three nodes
/// in turn. `ConsoleGeneratedFiltersIT` does the same for the console's export.
@Tag("services")
class GeneratedFiltersTest {

    private static final String TOPIC = "generated";
    private static final List<Sample> SAMPLES = new FilterGenerator(1).samples(100);
    private static final List<Filter> FILTERS = new FilterGenerator(2).filters(100);

    @SharedCluster private static TestCluster cluster;
    @AutoClose private static WeirClient client;

    private int calls;

    @BeforeAll
    static void produce() {
        cluster.createTopic(TOPIC, 1);
        cluster.awaitMetadataSync();
        client = WeirClient.connect(cluster.bootstrap());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            SAMPLES.stream()
                    .map(each -> producer.send(each.toProducerRecord(TOPIC)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    @Test
    void matcherAgreesForTenThousandFilters() {
        var generator = new FilterGenerator(3);
        var counts = new HashMap<Result, Integer>();
        for (var filter : generator.filters(10_000)) {
            var matcher = filter.compile();
            for (var sample : generator.samples(5)) {
                var result = matcher.test(sample.toRecord());
                assertThat(result)
                        .as("%s on %s", filter.text(), sample)
                        .isEqualTo(filter.expected(sample));
                counts.merge(result, 1, Integer::sum);
            }
        }
        assertThat(counts.values()).hasSize(4).allMatch(count -> count > 1_000);
    }

    @Test
    void searchSelectsAndCountsExpectedRecords() {
        for (var filter : FILTERS) {
            var request = SearchRequest.newBuilder().setMaxRecords(1_000);
            request.getTopicBuilder().setName(TOPIC);
            request.getRecordFilterBuilder().setExpression(filter.text());

            var response = FetchServiceGrpc.newBlockingStub(nextNode()).search(request.build());

            var records = response.getRecordsList().stream().map(each -> each.getRecord()).toList();
            assertSelection(filter, records.reversed(), response.getFilterCounts());
        }
    }

    @Test
    void readSelectsAndCountsExpectedRecords() {
        for (var filter : FILTERS) {
            var response = read(TOPIC, 0, filter.text());

            assertSelection(filter, response.getRecordsList(), response.getFilterCounts());
        }
    }

    @Test
    void resendCopiesExpectedRecords() {
        var target = "generated-copies";
        cluster.createTopic(target, 1);
        cluster.awaitMetadataSync();
        long targetOffset = 0;
        try (var resender = new RecordResender(client)) {
            for (var filter : FILTERS) {
                for (long offset = 0; offset < SAMPLES.size(); ) {
                    var step =
                            resender.step(
                                    new RecordResender.Request(
                                            new TopicPartition(TOPIC, 0),
                                            offset,
                                            SAMPLES.size(),
                                            TimeRange.ALL,
                                            filter.compile(),
                                            target));
                    assertThat(step.failure()).isEmpty();
                    offset = step.nextOffset();
                }
                var copies = read(target, targetOffset, "");
                targetOffset = copies.getNextOffset();

                assertThat(copies.getRecordsList())
                        .as(filter.text())
                        .map(each -> each.getKey().toStringUtf8() + each.getValue().toStringUtf8())
                        .isEqualTo(
                                SAMPLES.stream()
                                        .filter(each -> filter.expected(each) == Result.MATCH)
                                        .map(each -> each.key() + each.json())
                                        .toList());
            }
        }
    }

    @Test
    void consumeDeliversMatchesAndMarksRecordsThatCannotBeEvaluated() throws InterruptedException {
        for (int i = 0; i < FILTERS.size(); i++) {
            client.admin()
                    .alterConfigs(
                            new ConfigResource.Group(TOPIC + i),
                            Map.of("filter", FILTERS.get(i).text()),
                            List.of());
        }
        cluster.awaitMetadataSync();
        // The groups run concurrently, because each one waits for its assignment.
        var streams = new ArrayList<TestConsumeStream>();
        for (int i = 0; i < FILTERS.size(); i++) {
            var start = ConsumeStart.newBuilder().setGroup(TOPIC + i).setUntilEnd(true);
            start.getSubscriptionBuilder().addTopics(TOPIC);
            streams.add(new TestConsumeStream(nextNode(), start.build()));
        }
        for (int i = 0; i < FILTERS.size(); i++) {
            assertDeliveries(FILTERS.get(i), streams.get(i));
        }
    }

    private static void assertDeliveries(Filter filter, TestConsumeStream stream)
            throws InterruptedException {
        var delivered = new ArrayList<Long>();
        var marked = new ArrayList<Long>();
        var event = stream.next();
        while (event instanceof ConsumeResponse delivery) {
            delivery.getRecordsList().forEach(each -> delivered.add(each.getOffset()));
            marked.addAll(delivery.getUndecodableOffsetsList());
            stream.processed(delivery);
            event = stream.next();
        }
        assertThat(event).isEqualTo("completed");
        assertThat(delivered)
                .as(filter.text())
                .isEqualTo(filter.offsetsInGroup(SAMPLES, DELIVER, WRONG_TYPE, UNDECODABLE));
        assertThat(marked)
                .as(filter.text())
                .isEqualTo(filter.offsetsInGroup(SAMPLES, WRONG_TYPE, UNDECODABLE));
    }

    private static void assertSelection(
            Filter filter, List<StoredRecord> records, FilterCounts counts) {
        assertThat(records)
                .as(filter.text())
                .map(StoredRecord::getOffset)
                .isEqualTo(filter.offsets(SAMPLES, Result.MATCH));
        assertThat(counts)
                .as(filter.text())
                .isEqualTo(
                        FilterCounts.newBuilder()
                                .setInapplicableRecords(
                                        filter.offsets(SAMPLES, Result.INAPPLICABLE).size())
                                .setUndecodableRecords(
                                        filter.offsets(SAMPLES, Result.UNDECODABLE).size())
                                .build());
    }

    private ReadResponse read(String topic, long offset, String expression) {
        var request = ReadRequest.newBuilder().setMaxRecords(1_000);
        request.getTopicBuilder().setName(topic);
        request.getStartBuilder().setOffset(offset);
        request.getRecordFilterBuilder().setExpression(expression);
        return FetchServiceGrpc.newBlockingStub(nextNode()).read(request.build());
    }

    private Channel nextNode() {
        return cluster.channel(1 + calls++ % 3);
    }
}

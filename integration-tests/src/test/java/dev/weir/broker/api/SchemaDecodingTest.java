// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.DecodedData;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.RecordFilter;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaType;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.SchemaRecordDecoder;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests that every way of reading decodes and filters records with schemas, through each of three
/// nodes in turn.
@Tag("services")
class SchemaDecodingTest {

    private static final String TOPIC = "decoding";
    private static final String FILTER = "value.n == 1";
    private static final String ONE = "{\"n\":1}";
    private static final String TWO = "{\"n\":2}";
    private static final int UNKNOWN_ID = 1_900_000_000;

    /// The result for each record of the topic; see [#describe].
    private static final List<String> EXPECTED = List.of(ONE, TWO, "raw", "error", ONE, TWO, ONE);

    @SharedCluster private static TestCluster cluster;
    @AutoClose private static WeirClient client;

    @BeforeAll
    static void produceAllFormats() {
        client = WeirClient.connect(cluster.bootstrap());
        var avro = register(TOPIC + "-value", SchemaType.SCHEMA_TYPE_AVRO, avroRecord("n"));
        var protobuf =
                register(
                        "decoding-protobuf",
                        SchemaType.SCHEMA_TYPE_PROTOBUF,
                        "syntax = \"proto3\"; message Decoded { int32 n = 1; }");
        var json =
                register("decoding-json", SchemaType.SCHEMA_TYPE_JSON, "{\"title\":\"Decoded\"}");
        var guid = UUID.fromString(avro.getGuid());
        var prefix =
                ByteBuffer.allocate(17)
                        .put((byte) 1)
                        .putLong(guid.getMostSignificantBits())
                        .putLong(guid.getLeastSignificantBits());
        var withHeader = NewRecord.newBuilder().setValue(ByteString.copyFrom(new byte[] {2}));
        withHeader
                .addHeadersBuilder()
                .setKey(SchemaEnvelope.VALUE_HEADER)
                .setValue(ByteString.copyFrom(prefix.flip()));
        create(
                TOPIC,
                List.of(
                        framed(avro.getId(), (byte) 2),
                        framed(avro.getId(), (byte) 4),
                        NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(TWO)).build(),
                        framed(UNKNOWN_ID, (byte) 2),
                        framed(protobuf.getId(), new byte[] {0, 8, 1}),
                        framed(json.getId(), TWO.getBytes(UTF_8)),
                        withHeader.build()));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void readAddsJsonAndFiltersOnIt(int node) {
        var records = fetch(node).read(read(TOPIC).setDecode(true).build()).getRecordsList();
        assertThat(records).map(each -> describe(each.getDecodedValue())).isEqualTo(EXPECTED);

        var filtered = fetch(node).read(read(TOPIC).setRecordFilter(filter()).build());
        assertThat(filtered.getRecordsList())
                .noneMatch(StoredRecord::hasDecodedValue)
                .map(StoredRecord::getOffset)
                .containsExactly(0L, 4L, 6L);
        assertThat(filtered.getFilterCounts().getUndecodableRecords()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void searchDecodesBeforeItTruncates(int node) {
        var request =
                SearchRequest.newBuilder()
                        .setTopic(topic(TOPIC))
                        .setRecordFilter(filter())
                        .setDecode(true)
                        .setMaxValueBytes(4);

        var found = fetch(node).search(request.build());

        assertThat(found.getRecordsList())
                .map(FoundRecord::getRecord)
                .allMatch(
                        each ->
                                each.getDecodedValue().getTruncated()
                                        && each.getDecodedValue().getJson().equals("{\"n\""))
                .map(StoredRecord::getOffset)
                .containsExactly(6L, 4L, 0L);
        assertThat(found.getSearchedRecords()).isEqualTo(EXPECTED.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void searchPassesManyUnknownIdsInPages(boolean isOldestFirst) {
        var name = "decoding-binary-" + isOldestFirst;
        create(name, IntStream.range(0, 150).mapToObj(i -> framed(UNKNOWN_ID + i)).toList());
        var request =
                SearchRequest.newBuilder()
                        .setTopic(topic(name))
                        .setDecode(true)
                        .setMaxRecords(1_000)
                        .setOldestFirst(isOldestFirst);

        var offsets = new ArrayList<Long>();
        SearchResponse page;
        do {
            page = fetch(1).search(request.build());
            assertThat(page.getRecordsCount()).isBetween(1, 149);
            page.getRecordsList().forEach(each -> offsets.add(each.getRecord().getOffset()));
            request.setFromOffset(page.getNextFromOffset())
                    .setBeforeOffset(page.getNextBeforeOffset());
        } while (!page.getEnded());

        assertThat(offsets).hasSize(150).doesNotHaveDuplicates();
    }

    @Test
    void jsonCountsTowardsTheSizeOfAResponse() {
        var name = "decoding-wide";
        int id =
                register(name + "-value", SchemaType.SCHEMA_TYPE_AVRO, avroRecord("n".repeat(900)))
                        .getId();
        create(name, Collections.nCopies(3_000, framed(id, (byte) 2)));

        var page = fetch(1).read(read(name).setDecode(true).setMaxBytes(10_000).build());
        assertThat(page.getSerializedSize()).isBetween(8_000, 10_000);
        assertThat(page.getNextOffset()).isEqualTo(page.getRecordsCount());

        var raw = fetch(1).read(read(name).setMaxRecords(3_000).build()).getRecordsList();
        var decoded =
                client.schemas().decode(DecodeRequest.newBuilder().addAllRecords(raw).build());
        assertThat(decoded.getRecordsCount()).isBetween(1, raw.size() - 1);
    }

    @Test
    void clientDecodesFetchedRecords() {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(TOPIC, 0), StartPosition.EARLIEST);
            var records =
                    reader.poll(Duration.ofMinutes(1)).stream()
                            .map(ConsumerRecord::record)
                            .toList();

            assertThat(SchemaRecordDecoder.of(client).decode(records))
                    .toIterable()
                    .map(each -> describe(each.getValue()))
                    .isEqualTo(EXPECTED);
            assertThat(SchemaRecordDecoder.forFilter(client, false, true, TOPIC).decode(records))
                    .toIterable()
                    .map(each -> describe(each.getValue()))
                    .containsExactly(ONE, TWO, "raw", "error", "error", "error", ONE);
        }
    }

    @Test
    void resendSelectsTheRecordsThatASearchShows() {
        var target = "decoding-copies";
        cluster.createTopic(target, 1);
        cluster.awaitMetadataSync();
        var matcher = RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, FILTER));
        try (var resender = new RecordResender(client)) {
            var step =
                    resender.step(
                            new RecordResender.Request(
                                    new TopicPartition(TOPIC, 0),
                                    1,
                                    EXPECTED.size(),
                                    TimeRange.ALL,
                                    matcher,
                                    target));
            assertThat(step.failure()).isEmpty();
        }

        assertThat(fetch(1).read(read(target).setDecode(true).build()).getRecordsList())
                .map(each -> describe(each.getDecodedValue()))
                .containsExactly(ONE, ONE);
    }

    @Test
    void groupFilterUsesOnlyTheSubjectsOfItsTopic() throws InterruptedException {
        configureGroup("decoding-consumers", Map.of("filter", FILTER));
        var start =
                ConsumeStart.newBuilder()
                        .setGroup("decoding-consumers")
                        .setUntilEnd(true)
                        .setDecode(true);
        start.getSubscriptionBuilder().addTopics(TOPIC);
        var stream = new TestConsumeStream(cluster.channel(2), start.build());

        var delivered = new ArrayList<String>();
        var marked = new ArrayList<Long>();
        while (stream.next() instanceof ConsumeResponse delivery) {
            delivery.getRecordsList()
                    .forEach(each -> delivered.add(describe(each.getDecodedValue())));
            marked.addAll(delivery.getUndecodableOffsetsList());
            stream.processed(delivery);
        }

        assertThat(delivered).containsExactly(ONE, "error", ONE, TWO, ONE);
        assertThat(marked).containsExactly(3L, 4L, 5L);
    }

    @Test
    void shareGroupDeliversDecodedRecordsAtTheirFirstAttempt() throws Exception {
        configureGroup(
                "decoding-workers",
                Map.of("filter", FILTER, "share.auto.offset.reset", "earliest"));
        var start =
                ReceiveStart.newBuilder()
                        .setGroup("decoding-workers")
                        .addTopics(TOPIC)
                        .setMaxUnacknowledged(10)
                        .setDecode(true);
        var call = ShareGroupServiceGrpc.newBlockingV2Stub(cluster.channel(3)).receive();
        var delivered = new TreeMap<Long, String>();
        try {
            call.write(ReceiveRequest.newBuilder().setStart(start).build());
            while (delivered.size() < 5) {
                for (var each : call.read(1, TimeUnit.MINUTES).getDeliveriesList()) {
                    assertThat(each.getDeliveryCount()).isOne();
                    delivered.put(
                            each.getRecord().getOffset(),
                            describe(each.getRecord().getDecodedValue()));
                }
            }
        } finally {
            call.cancel("the test has ended", null);
        }

        assertThat(delivered).isEqualTo(Map.of(0L, ONE, 3L, "error", 4L, ONE, 5L, TWO, 6L, ONE));
    }

    private static String describe(DecodedData data) {
        return switch (data.getResultCase()) {
            case JSON -> data.getJson();
            case ERROR -> "error";
            case RESULT_NOT_SET -> "raw";
        };
    }

    private static void configureGroup(String group, Map<String, String> configs) {
        client.admin().alterConfigs(new ConfigResource.Group(group), configs, List.of());
        cluster.awaitMetadataSync();
    }

    private static String avroRecord(String field) {
        return """
        {"type":"record","name":"Decoded","fields":[{"name":"%s","type":"int"}]}\
        """
                .formatted(field);
    }

    private static SchemaVersion register(String subject, SchemaType type, String text) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
        request.getDefinitionBuilder().setType(type).setText(text);
        return client.schemas().registerSchema(request.build()).getVersion();
    }

    private static NewRecord framed(int id, byte... payload) {
        return NewRecord.newBuilder()
                .setValue(ByteString.copyFrom(SchemaEnvelope.encode(id, payload)))
                .build();
    }

    private static void create(String name, List<NewRecord> records) {
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
        var request = AppendRequest.newBuilder().setTopic(topic(name));
        request.getRecordsBuilder().addAllRecords(records);
        var _ = ProduceServiceGrpc.newBlockingStub(cluster.channel(1)).append(request.build());
    }

    private static ReadRequest.Builder read(String name) {
        var request = ReadRequest.newBuilder().setTopic(topic(name));
        request.getStartBuilder().setOffset(0);
        return request;
    }

    private static TopicRef topic(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    private static RecordFilter filter() {
        return RecordFilter.newBuilder().setExpression(FILTER).build();
    }

    private static FetchServiceGrpc.FetchServiceBlockingStub fetch(int node) {
        return FetchServiceGrpc.newBlockingStub(cluster.channel(node));
    }
}

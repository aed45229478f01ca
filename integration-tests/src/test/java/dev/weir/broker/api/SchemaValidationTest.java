// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.rejection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordPosition;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.SchemaSelector;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.client.AppendCondition;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Murmur2;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests schema validation and the encoding of JSON for each way to produce over gRPC.
class SchemaValidationTest {

    @SharedCluster private static TestCluster cluster;

    @Test
    void everyNodeRejectsInvalidRecordsAndEncodesJson() {
        var topic = "validated-append";
        var avro = AvroStrings.createTopic(cluster, topic);

        for (int node : cluster.runningIds()) {
            var invalid = request(topic).setRecords(binary(avro.valid("x"), avro.truncated()));
            assertInvalid(rejection(() -> append(node, invalid)), 1);
            append(node, request(topic).setRecords(json("\"" + node + "\"")));
        }

        assertThat(read(topic)).containsExactly("1", "2", "3");
    }

    @Test
    @Tag("long")
    void errorHasTheIndexInTheRequestAndKeysAreEncodedBeforePartitioning() {
        var topic = "validated-keys";
        cluster.createTopic(topic, 3, AvroStrings.VALIDATED);
        cluster.awaitMetadataSync();
        var avro = AvroStrings.register(cluster.bootstrap(), topic + "-key");
        var request = request(topic);
        var records = request.getRecordsBuilder().setKeySchema(SchemaSelector.getDefaultInstance());
        var keys = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
        keys.forEach(
                key ->
                        records.addRecordsBuilder()
                                .setKey(ByteString.copyFromUtf8('"' + key + '"')));

        var response = new TestApiClient(cluster.channel(1)).produce().append(request.build());

        assertThat(response.getPositionsList())
                .extracting(RecordPosition::getPartition)
                .isEqualTo(
                        keys.stream().map(key -> Murmur2.partition(avro.valid(key), 3)).toList());
        records.getRecordsBuilder(19).setValue(ByteString.copyFromUtf8("plain"));
        assertInvalid(rejection(() -> append(1, request)), 19);
    }

    @Test
    @Tag("long")
    void streamKeepsJsonAndBinaryRequestsInOrder() {
        var topic = "validated-stream";
        var avro = AvroStrings.createTopic(cluster, topic);
        var stream = RecordedStream.open(ProduceServiceGrpc.newStub(cluster.channel(2))::produce);
        var request = ProduceRequest.newBuilder().setTopic(TestApiClient.topic(topic));
        var values = IntStream.range(0, 100).mapToObj(String::valueOf).toList();

        stream.send(request.setRequestId(1).setRecords(json("\"x\"", "{")).build());
        for (int i = 0; i < values.size(); i++) {
            var records =
                    i % 3 == 0
                            ? json('"' + values.get(i) + '"')
                            : binary(avro.valid(values.get(i)));
            stream.send(request.setRequestId(i + 2L).setRecords(records).build());
        }
        stream.complete();

        assertInvalid(rejection(stream.next().getError()), 1);
        values.forEach(_ -> assertThat(stream.next().getError().getMessage()).isEmpty());
        assertThat(read(topic)).isEqualTo(values);
    }

    @Test
    @Tag("long")
    void invalidWriteAbortsOnlyItsTransaction() {
        var topic = "validated-transact";
        var avro = AvroStrings.createTopic(cluster, topic);
        var stream =
                RecordedStream.open(TransactionServiceGrpc.newStub(cluster.channel(3))::transact);
        var start = TransactionStart.newBuilder().setTransactionalId(topic);
        var commit = TransactRequest.newBuilder().setCommit(TransactionCommit.getDefaultInstance());
        stream.send(TransactRequest.newBuilder().setStart(start).build());

        for (var last :
                List.of(
                        binary(avro.valid("x"), avro.truncated()),
                        json("\"x\"", "7"),
                        json("\"c\""))) {
            for (var records : List.of(json("\"a\""), binary(avro.valid("b")), last)) {
                stream.send(TransactRequest.newBuilder().setWrite(output(topic, records)).build());
            }
            stream.send(commit.build());
        }
        stream.complete();

        assertThat(stream.next().hasStarted()).isTrue();
        assertInvalid(rejection(stream.next().getEnded().getError()), 1);
        assertInvalid(rejection(stream.next().getEnded().getError()), 1);
        assertThat(stream.next().getEnded().getCommitted()).isTrue();
        assertThat(read(topic)).containsExactly("a", "b", "c");
    }

    @Test
    @Tag("long")
    void resultsOfConsumeAreEncodedAndValidated() throws InterruptedException {
        var topic = "validated-results";
        var avro = AvroStrings.createTopic(cluster, topic);
        append(1, request(topic).setRecords(json("\"input\"")));
        var start = ConsumeStart.newBuilder().setGroup(topic);
        start.getSubscriptionBuilder().addTopics(topic);
        var stream = new TestConsumeStream(cluster.channel(2), start.build());

        for (var records : List.of(json("\"output\""), binary(avro.truncated()))) {
            stream.result(
                    ((ConsumeResponse) stream.next()).getDeliveryId(), output(topic, records));
        }

        assertThat(stream.awaitEnd()).isEqualTo(ErrorReason.INVALID_RECORD);
        assertThat(read(topic)).containsExactly("input", "output");
    }

    @Test
    @Tag("long")
    void javaProducersContinueAfterAnInvalidRecord() {
        var topic = "validated-java";
        var avro = AvroStrings.createTopic(cluster, topic);
        var valid = ProducerRecord.of(topic, null, avro.valid("a"));
        var invalid = ProducerRecord.of(topic, null, avro.truncated());
        var message = "record 0 is invalid";

        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT);
                var transactions = client.transactions(topic)) {
            assertThat(producer.send(valid).join().offset()).isZero();
            assertThatThrownBy(() -> producer.send(invalid).join()).hasMessageContaining(message);
            assertThat(producer.send(valid).join().offset()).isOne();

            assertThatThrownBy(() -> transactions.run(each -> each.send(invalid)))
                    .hasMessageContaining(message);
            transactions.run(each -> each.send(valid));
        }

        assertThat(read(topic)).hasSize(3);
    }

    @Test
    @Tag("long")
    void conditionalAppendsAreValidatedAndEncoded() {
        var topic = "validated-conditional";
        cluster.createTopic(
                topic,
                1,
                Map.of("value.schema.validation", "payload", "conditional.append.enable", "true"));
        cluster.awaitMetadataSync();
        var avro = AvroStrings.register(cluster.bootstrap(), topic + "-value");

        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var writer = client.conditionalWriter(new TopicPartition(topic, 0));
            var isEmpty = AppendCondition.expectedEndOffset(0);
            var invalid = List.of(ProducerRecord.of(topic, null, avro.truncated()));
            assertThatThrownBy(() -> writer.append(isEmpty, invalid))
                    .hasMessageContaining("record 0 is invalid");
            var _ =
                    writer.append(
                            isEmpty, List.of(ProducerRecord.of(topic, null, avro.valid("a"))));
        }
        var request = request(topic).setPartition(0);
        request.getConditionalBuilder().setExpectedEndOffset(1).setRecords(json("\"b\""));
        append(1, request);

        assertThat(rejection(() -> append(1, request)).reason())
                .isEqualTo(ErrorReason.OFFSET_MISMATCH);
        assertThat(read(topic)).containsExactly("a", "b");
    }

    @Test
    @Tag("long")
    void batchThatKeepsItsOffsetsIsExempt() {
        var topic = "validated-restore";
        var _ = AvroStrings.createTopic(cluster, topic);
        var batch = ByteString.copyFrom(TestApiClient.batch("no schema"));
        var request = request(topic).setPartition(0).setRecordBatch(batch);

        assertInvalid(rejection(() -> append(1, request)), 0);
        append(1, request.setKeepOffsets(true));

        assertThat(read(topic)).hasSize(1);
    }

    @Test
    @Tag("long")
    void encodeReturnsRecordsWithoutAnOutdatedSchemaHeader() {
        var avro = AvroStrings.register(cluster.bootstrap(), "validated-encode");
        var stub = new TestApiClient(cluster.channel(1)).produce();
        var request =
                EncodeRequest.newBuilder().setValueSchema(SchemaSelector.getDefaultInstance());
        var record =
                request.addRecordsBuilder()
                        .setKey(ByteString.copyFromUtf8("key"))
                        .setTimestampMs(7);
        record.addHeadersBuilder().setKey("trace");
        var expected = record.clone().setValue(ByteString.copyFrom(avro.valid("a"))).build();
        record.setValue(ByteString.copyFromUtf8("\"a\""))
                .addHeadersBuilder()
                .setKey(SchemaEnvelope.VALUE_HEADER);

        assertThat(rejection(() -> stub.encode(request.build())).reason())
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        request.getValueSchemaBuilder().setId(avro.id());
        assertThat(stub.encode(request.build()).getRecordsList()).containsExactly(expected);
    }

    private static void assertInvalid(TestApiClient.Rejection rejection, int index) {
        assertThat(rejection.status().getMessage()).contains("record " + index + " is invalid");
        assertThat(rejection.reason()).isEqualTo(ErrorReason.INVALID_RECORD);
        assertThat(rejection.metadata("record_index")).isEqualTo(String.valueOf(index));
    }

    private static AppendRequest.Builder request(String topic) {
        return AppendRequest.newBuilder().setTopic(TestApiClient.topic(topic));
    }

    private static void append(int node, AppendRequest.Builder request) {
        var _ = new TestApiClient(cluster.channel(node)).produce().append(request.build());
    }

    private static Output output(String topic, RecordSet records) {
        return Output.newBuilder().setTopic(TestApiClient.topic(topic)).setRecords(records).build();
    }

    private static RecordSet json(String... values) {
        return TestApiClient.records(values).toBuilder()
                .setValueSchema(SchemaSelector.getDefaultInstance())
                .build();
    }

    private static RecordSet binary(byte[]... values) {
        var records = RecordSet.newBuilder();
        Stream.of(values)
                .forEach(value -> records.addRecordsBuilder().setValue(ByteString.copyFrom(value)));
        return records.build();
    }

    private static List<String> read(String topic) {
        return AvroStrings.read(cluster.channel(1), topic);
    }
}

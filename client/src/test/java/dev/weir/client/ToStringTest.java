// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;

/// Checks that `toString` of the client's value types is readable, and reveals no record contents
/// or secrets.
class ToStringTest {

    private static final TopicPartition PARTITION = new TopicPartition("orders", 2);
    private static final List<RecordHeader> HEADERS =
            List.of(RecordHeader.ofUtf8("token", "secret"));

    @Test
    void producerRecordShowsSizesInsteadOfContents() {
        assertThat(new ProducerRecord("orders", 2, null, new byte[5], HEADERS, 9L))
                .hasToString(
                        "ProducerRecord[topic=orders, partition=2, key=null, value=5 bytes,"
                                + " headers=[token=6 bytes], timestampMs=9]");
    }

    @Test
    void consumerRecordShowsSizesInsteadOfContents() {
        var record = new Record(7, 9, null, ByteBuffer.allocate(8).position(3), HEADERS);

        assertThat(ConsumerRecord.of(PARTITION, 1, record))
                .hasToString(
                        "ConsumerRecord[partition=orders-2, leaderEpoch=1, record=Record[offset=7,"
                                + " timestampMs=9, key=null, value=5 bytes,"
                                + " headers=[token=6 bytes]]]");
    }

    @Test
    void valuesShowNoImplementationClassOrIdentityHash() {
        List<Object> values =
                List.of(
                        ProducerConfig.DEFAULT,
                        Partitioner.roundRobin(),
                        ConsumerConfig.of("billing", "orders"),
                        TransactionConfig.of("billing"),
                        new TypedTopic<>("orders", Serde.STRING, Serde.BYTES));

        assertThat(values)
                .allSatisfy(
                        value ->
                                assertThat(value.toString())
                                        .doesNotContain("@", "$", "Impl", "java."));
    }

    /// A token's `toString` prints its secret (scribejava/scribejava 796).
    @Test
    void credentialsHideToken() {
        assertThat(Credentials.token(() -> "secret")).hasToString("Credentials[token]");
    }

    /// A configuration's `toString` prints a password (apache/dubbo 6930).
    @Test
    void connectionConfigHidesPassword() {
        var config =
                ConnectionConfig.of("node:1")
                        .withTls()
                        .withCredentials(Credentials.password("alice", "secret"));

        assertThat(config.toString()).contains("node:1").doesNotContain("secret");
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

import java.util.Map;
import java.util.Properties;

/// A Kafka Streams application that processes money transfers with `exactly_once_v2`. [BankHarness]
/// runs it as a separate process to test exactly-once processing. Account balances are kept in a
/// state store, which is restored from the changelog after a restart. An uncaught exception in a
/// stream thread halts the process, and so fails the test.
public final class StreamsBankWorker {
    private StreamsBankWorker() {}

    /// Runs until the process is killed.
    public static void main(String[] arguments) {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(Transfer.INPUT_TOPIC)
                .flatMap(
                        (_, value) ->
                                Transfer.parse(value).ledgerEntries().entrySet().stream()
                                        .map(
                                                entry ->
                                                        KeyValue.pair(
                                                                entry.getKey(), entry.getValue()))
                                        .toList())
                .groupByKey()
                .aggregate(
                        () -> "0 0 0",
                        StreamsBankWorker::withBalance,
                        Materialized.as(Stores.inMemoryKeyValueStore("balances")))
                .toStream()
                .to(Transfer.LEDGER_TOPIC);
        var config = new Properties();
        config.putAll(
                Map.of(
                        "application.id",
                        Transfer.GROUP,
                        "bootstrap.servers",
                        arguments[0],
                        "group.instance.id",
                        arguments[1],
                        "state.dir",
                        arguments[2],
                        "processing.guarantee",
                        "exactly_once_v2",
                        "statestore.cache.max.bytes",
                        0,
                        "default.key.serde",
                        Serdes.StringSerde.class,
                        "default.value.serde",
                        Serdes.StringSerde.class));
        var streams = new KafkaStreams(builder.build(), config);
        streams.setUncaughtExceptionHandler(
                error -> {
                    error.printStackTrace();
                    Runtime.getRuntime().halt(1);
                    return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
                });
        streams.start();
    }

    private static String withBalance(String account, String entry, String previous) {
        long balance =
                Long.parseLong(previous.split(" ", -1)[2])
                        + Long.parseLong(entry.split(" ", -1)[1]);
        return entry + " " + balance;
    }
}

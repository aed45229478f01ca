// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.Acks;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigValue;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.Receipt;
import dev.weir.client.TopicDescription;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/// `weir produce`: a record a line.
@Command(
        name = "produce",
        description = {
            "Produces a record for each line of the FILEs, or of standard input.",
            "A line is everything up to a newline, byte for byte; an empty line is an empty record."
                    + " Bytes after the last newline are a record too."
        },
        footer = {
            "",
            "Examples:",
            "  weir produce orders < orders.txt",
            "  weir produce orders orders.txt --compression zstd",
            "  printf 'k1:v1\\nk2:v2\\n' | weir produce orders --key-separator : --verbose",
            "  weir produce prices prices.tsv --key-separator '\\t' --null-value NULL",
            "  weir produce documents a.json b.json --whole-file --header type=json",
            "  weir produce prices --delete-key banana"
        })
final class ProduceCommand extends ClientCommand {

    /// The upper bound of `max.message.bytes`. The producer checks the topic's own limit.
    private static final int MAX_RECORD_BYTES = 32 * 1024 * 1024;

    /// Above the delivery timeout, which ends every record.
    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(5);

    /// How long SIGTERM and Ctrl-C wait for the answers to what was sent.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    @Parameters(index = "0", paramLabel = "TOPIC")
    private String topic = "";

    @Parameters(
            index = "1..*",
            paramLabel = "FILE",
            arity = "0..*",
            description = "Default: standard input, which is - among others.")
    private List<Path> files = List.of();

    @ArgGroup private @Nullable KeyOptions keys;

    @Option(
            names = "--null-value",
            paramLabel = "TEXT",
            description =
                    "A value that is TEXT is none: in a compacted topic it deletes its key. '' has"
                            + " empty values be none.")
    private @Nullable String nullValue;

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description = "A header of every record. May be given several times.")
    private List<String> headers = List.of();

    @ArgGroup private @Nullable DelimiterOptions delimiterOptions;

    @Option(
            names = "--crlf",
            description =
                    "For files from Windows: the \\r at the end of a line, and a byte order mark at"
                            + " the start of a file, are no part of the records.")
    private boolean crlf;

    @Option(
            names = "--acks",
            paramLabel = "all|leader|none",
            defaultValue = "all",
            description = "When a record counts as delivered. Default: ${DEFAULT-VALUE}.")
    private Acks acks = Acks.ALL;

    @Option(
            names = "--partition",
            paramLabel = "P",
            description = "Default: by key; without a key the producer spreads.")
    private @Nullable Integer partition;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "none, gzip, snappy, lz4 or zstd. Default: ${DEFAULT-VALUE}.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--verbose",
            description = "Prints 'PARTITION OFFSET' on standard output for each record.")
    private boolean verbose;

    private volatile @Nullable ProduceDeliveryTracker deliveries;
    private volatile boolean isStopping;
    private volatile boolean isDone;

    /// Where keys are from; one of them.
    static final class KeyOptions {
        @Option(
                names = "--key-separator",
                paramLabel = "S",
                description =
                        "What is before its first occurrence in a line is the record's key. Knows"
                                + " \\t, \\0 and the other escapes of 'weir consume --format'.")
        private @Nullable String separator;

        @Option(names = "--key", paramLabel = "KEY", description = "The key of every record.")
        private @Nullable String key;

        @Option(
                names = "--delete-key",
                paramLabel = "KEY",
                description =
                        "Sends a record of this key without a value, which deletes the key in a"
                                + " compacted topic. Reads no input. May be given several times.")
        private List<String> deleted = List.of();
    }

    /// Where a record ends; one of them.
    static final class DelimiterOptions {
        @Option(
                names = "--delimiter",
                paramLabel = "BYTE",
                description = "Ends a record in place of a newline: '\\0' for 'find -print0'.")
        private @Nullable String delimiter;

        @Option(
                names = "--whole-file",
                description = "A FILE, or all of standard input, is one record.")
        private boolean isWholeFile;
    }

    @Override
    void run(WeirClient client) throws IOException {
        var startNs = System.nanoTime();
        var parser = recordParser();
        var inputFormat = inputFormat();
        var description = client.admin().describeTopic(topic);
        check(description);
        var progress = new ProgressLine(err());
        var config = ProducerConfig.DEFAULT.withAcks(acks).withCompression(compression);
        long bytes;
        try (var producer = client.producer(config);
                var input = new ProduceInputReader(files, inputFormat, err())) {
            var tracker = new ProduceDeliveryTracker(producer, verbose ? this::print : _ -> {});
            deliveries = tracker;
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> stop(producer, tracker), "stop-producing"));
            try {
                bytes =
                        keys == null || keys.deleted.isEmpty()
                                ? sendAll(input, parser, tracker, progress)
                                : delete(keys.deleted, parser, tracker);
            } catch (CommandFailedException | ClientException e) {
                throw earlyFailure(e, input, producer, tracker);
            }
            awaitAcknowledgements(producer, tracker, input);
        } finally {
            isDone = !isStopping;
            progress.done();
        }
        printSummary(bytes, (System.nanoTime() - startNs) / 1e9);
    }

    private RecordParser recordParser() {
        var separator = keys == null ? null : keys.separator;
        if (separator != null && separator.isEmpty()) {
            throw new CommandFailedException(
                    "--key-separator is empty: name what ends a key, or leave the option out");
        }
        var key = keys == null ? null : keys.key;
        return new RecordParser(
                topic,
                partition,
                key == null ? null : key.getBytes(UTF_8),
                separator == null ? null : EscapeSequences.unescape("--key-separator", separator),
                nullValue == null ? null : nullValue.getBytes(UTF_8),
                RecordParser.headers(headers));
    }

    private ProduceInputReader.Format inputFormat() {
        var delimiter =
                delimiterOptions == null || delimiterOptions.delimiter == null
                        ? "\\n"
                        : delimiterOptions.delimiter;
        var delimiterBytes = EscapeSequences.unescape("--delimiter", delimiter);
        if (delimiterBytes.length != 1) {
            throw new CommandFailedException(
                    "--delimiter '" + delimiter + "': use one byte, as '\\0'");
        }
        return new ProduceInputReader.Format(
                delimiterOptions != null && delimiterOptions.isWholeFile,
                delimiterBytes[0],
                crlf,
                MAX_RECORD_BYTES);
    }

    private void check(TopicDescription description) {
        var partitions = description.partitions().size();
        if (partition != null && (partition < 0 || partition >= partitions)) {
            throw new CommandFailedException(
                    "topic %s has no partition %d: use 0 to %d"
                            .formatted(topic, partition, partitions - 1));
        }
        var isCompacted =
                description.configs().stream()
                        .filter(config -> config.name().equals("cleanup.policy"))
                        .map(ConfigValue::value)
                        .anyMatch(policy -> policy.contains("compact"));
        if (keys != null && !keys.deleted.isEmpty() && !isCompacted) {
            err().printf(
                            "hint: topic %s is not compacted: its readers see that the key has no"
                                    + " value, its older records stay%n",
                            topic);
        }
    }

    /// @return bytes read
    private long sendAll(
            ProduceInputReader input,
            RecordParser parser,
            ProduceDeliveryTracker tracker,
            ProgressLine progress)
            throws IOException {
        var bytes = 0L;
        Supplier<String> location = input::location;
        for (var next = input.next();
                next != null && tracker.failure() == null && !isStopping;
                next = input.next()) {
            tracker.send(parser.parse(next, location));
            bytes += next.length;
            progress.update(
                    () ->
                            "sent %,d records, %,d acknowledged"
                                    .formatted(tracker.sent(), tracker.acknowledged()));
        }
        return bytes;
    }

    private static long delete(
            List<String> deleted, RecordParser parser, ProduceDeliveryTracker tracker) {
        for (var key : deleted) {
            tracker.send(parser.tombstone(key));
        }
        return 0;
    }

    /// The input's end was not reached: who tries again must know what not to send twice.
    private static RuntimeException earlyFailure(
            RuntimeException e,
            ProduceInputReader input,
            Producer producer,
            ProduceDeliveryTracker tracker) {
        if (!(e instanceof CommandFailedException
                || e instanceof ClientException.RecordTooLarge
                || e instanceof ClientException.BufferExhausted)) {
            return e;
        }
        producer.flush(FLUSH_TIMEOUT);
        // A line that is too long, or has no key, is named already.
        var location = e instanceof CommandFailedException ? "" : input.location() + ": ";
        var sent = tracker.sent();
        var stored =
                sent == 0
                        ? ""
                        : "; of the %d record(s) before it %s"
                                .formatted(
                                        sent,
                                        tracker.acknowledged() == sent
                                                ? "all are stored"
                                                : tracker.acknowledged()
                                                        + " are stored for certain");
        return new CommandFailedException(location + CliErrorHandler.describe(e) + stored, e);
    }

    private static void awaitAcknowledgements(
            Producer producer, ProduceDeliveryTracker tracker, ProduceInputReader input) {
        if (!producer.flush(FLUSH_TIMEOUT)) {
            throw new CommandFailedException(
                    "not everything was acknowledged in "
                            + FLUSH_TIMEOUT.toMinutes()
                            + " minutes: see the node's log");
        }
        var failed = tracker.failure();
        if (failed != null) {
            throw new CommandFailedException(
                    "%s: %s; %d record(s) are stored for certain, others from there on perhaps"
                            .formatted(
                                    input.location(failed.number()),
                                    CliErrorHandler.describe(failed.cause()),
                                    tracker.acknowledged()),
                    failed.cause());
        }
    }

    /// SIGTERM or Ctrl-C: what was sent is answered still, and who stopped it hears how far it got.
    private void stop(Producer producer, ProduceDeliveryTracker tracker) {
        if (isDone) {
            return;
        }
        isStopping = true;
        producer.flush(STOP_TIMEOUT);
        err().printf(
                        "stopped before the end of the input: %d record(s) sent, %d acknowledged%n",
                        tracker.sent(), tracker.acknowledged());
        err().flush();
    }

    @Override
    Optional<WaitReporter.Cause> waitingFor() {
        var tracker = deliveries;
        if (tracker == null || !tracker.isStalled()) {
            return Optional.empty();
        }
        return Optional.of(
                tracker.lastFailure()
                        .map(this::cause)
                        .orElseGet(
                                () ->
                                        new WaitReporter.Cause(
                                                "NO_ANSWER", describePending(tracker))));
    }

    private String describePending(ProduceDeliveryTracker tracker) {
        return "%d record(s) have no answer yet: 'weir explain partition %s P' says who is waited for"
                .formatted(tracker.sent() - tracker.acknowledged(), topic);
    }

    @Override
    String topicName() {
        return topic;
    }

    private void print(Receipt receipt) {
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("partition", receipt.partition())
                                    .put("offset", receipt.offset())
                                    .put("leaderEpoch", receipt.leaderEpoch())
                                    .put(
                                            "durability",
                                            receipt.durability().name().toLowerCase(Locale.ROOT)));
        } else {
            out().println(receipt.partition() + " " + receipt.offset());
        }
    }

    private void printSummary(long bytes, double seconds) {
        var tracker = deliveries;
        var sent = tracker == null ? 0 : tracker.sent();
        var acknowledged = tracker == null ? 0 : tracker.acknowledged();
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("records", sent)
                                    .put("bytes", bytes)
                                    .put(outcomeLabel(), acknowledged)
                                    .put("seconds", seconds));
            return;
        }
        err().printf(
                        "produced %d record(s), %d bytes, to %s in %.2f s; acks=%s: %d" + " %s%n",
                        sent,
                        bytes,
                        topic,
                        seconds,
                        acks.name().toLowerCase(Locale.ROOT),
                        acknowledged,
                        outcomeLabel());
    }

    /// What became of the records: nobody acknowledges them with `acks=none`.
    private String outcomeLabel() {
        return acks == Acks.NONE ? "sent" : "acknowledged";
    }
}

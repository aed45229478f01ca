// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.TopicDescription;
import dev.weir.cli.argument.EscapeSequences;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProgressLine;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.Acks;
import dev.weir.client.AppendCondition;
import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The `weir produce` command, which sends each line of files or standard input as a record.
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
            "  weir produce orders orders.jsonl --schema orders-value",
            "  weir produce prices --delete-key banana"
        })
public final class ProduceCommand extends ClientCommand {

    /// The upper bound of `max.message.bytes`. The producer checks the topic's own limit.
    private static final int MAX_RECORD_BYTES = 32 * 1024 * 1024;

    /// Bounds the input that a conditional append holds in memory.
    private static final int MAX_CONDITIONAL_RECORDS = 10_000;

    /// Longer than the producer's delivery timeout, by which every record has succeeded or failed.
    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(5);

    /// Longer than a node takes to encode some records, so that their batches still fill up.
    private static final Duration LINGER = Duration.ofMillis(50);

    /// How long SIGTERM and Ctrl-C wait for outstanding acknowledgements.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    @Parameters(index = "0", paramLabel = "TOPIC")
    private String topic = "";

    @Parameters(
            index = "1..*",
            paramLabel = "FILE",
            arity = "0..*",
            description = "The files to read; - means standard input. Default: standard input.")
    private List<Path> files = List.of();

    @ArgGroup private @Nullable KeyOptions keys;

    @Mixin private EncodingOptions encoding = new EncodingOptions();

    @Option(
            names = "--null-value",
            paramLabel = "TEXT",
            description =
                    "Send a null value (a tombstone in a compacted topic) if the value equals TEXT."
                            + " Use '' to send empty values as null.")
    private @Nullable String nullValue;

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description = "Add this header to every record. May be repeated.")
    private List<String> headers = List.of();

    @Option(
            names = "--header-base64",
            paramLabel = "NAME[:VALUE]",
            description =
                    "Like --header, with the name and the value in Base64. Without a colon, the"
                            + " value is null. These headers follow those of --header.")
    private List<String> base64Headers = List.of();

    @ArgGroup private @Nullable DelimiterOptions delimiterOptions;

    @Option(
            names = "--crlf",
            description =
                    "Strip the \\r"
                        + " at the end of each line and the byte order mark at the start of each"
                        + " file, as found in Windows files.")
    private boolean crlf;

    @Option(
            names = "--acks",
            paramLabel = "all|leader|none",
            defaultValue = "all",
            description =
                    "The acknowledgements to wait for before a record counts as delivered. Default:"
                            + " ${DEFAULT-VALUE}.")
    private Acks acks = Acks.ALL;

    @Option(
            names = "--partition",
            paramLabel = "P",
            description =
                    "Send all records to this partition. Default: partition by key, and spread"
                            + " records without a key.")
    private @Nullable Integer partition;

    @ArgGroup private @Nullable ConditionOptions conditionOptions;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            defaultValue = "none",
            description =
                    "The compression codec: none, gzip, snappy, lz4 or zstd. Default:"
                            + " ${DEFAULT-VALUE}.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--verbose",
            description = "Print 'PARTITION OFFSET' on standard output for each record.")
    private boolean verbose;

    private volatile @Nullable ProduceDeliveryTracker deliveries;
    private volatile boolean isStopping;
    private volatile boolean isDone;

    /// The mutually exclusive options that determine record keys.
    static final class KeyOptions {
        @Option(
                names = "--key-separator",
                paramLabel = "S",
                description =
                        "Split each line into key and value at the first occurrence of S. Supports"
                                + " \\t, \\0 and the other escapes of 'weir consume --format'.")
        private @Nullable String separator;

        @Option(names = "--key", paramLabel = "KEY", description = "The key of every record.")
        private @Nullable String key;

        @Option(
                names = "--delete-key",
                paramLabel = "KEY",
                description =
                        "Send a tombstone for this key, which deletes it from a compacted topic. No"
                                + " input is read. May be repeated.")
        private List<String> deleted = List.of();
    }

    /// The mutually exclusive options that split the input into records.
    static final class DelimiterOptions {
        @Option(
                names = "--delimiter",
                paramLabel = "BYTE",
                description =
                        "Split records at this byte instead of at newlines, for example '\\0' for"
                                + " 'find -print0'.")
        private @Nullable String delimiter;

        @Option(
                names = "--whole-file",
                description = "Send each FILE, or all of standard input, as one record.")
        private boolean isWholeFile;
    }

    /// The mutually exclusive conditions of a conditional append.
    static final class ConditionOptions {
        @Option(
                names = "--expected-end-offset",
                paramLabel = "OFFSET",
                description =
                        "Store all input as one batch, and only if the partition ends at OFFSET."
                                + " Otherwise, fail with OFFSET_MISMATCH.")
        private @Nullable Long endOffset;

        @Option(
                names = "--key-unchanged-since",
                paramLabel = "OFFSET",
                description =
                        "Store all input as one batch, and only if none of its keys was written at"
                                + " or above this offset of the partition. The topic needs"
                                + " conditional.append.enable=true.")
        private long unchangedSince;

        AppendCondition condition() {
            return endOffset == null
                    ? AppendCondition.keyUnchangedSince(unchangedSince)
                    : AppendCondition.expectedEndOffset(endOffset);
        }
    }

    @Override
    protected void run(WeirClient client) throws IOException {
        var startNs = System.nanoTime();
        var parser = recordParser();
        var inputFormat = inputFormat();
        var description = client.admin().describeTopic(topic).getTopic();
        check(description);
        if (conditionOptions != null) {
            var condition = conditionOptions.condition();
            var writer = client.conditionalWriter(conditionalPartition(description));
            var batch = readBatch(parser, inputFormat);
            var receipts = writer.append(condition, encode(client, batch.records()));
            if (verbose) {
                receipts.forEach(this::print);
            }
            printSummary(receipts.size(), receipts.size(), batch.bytes(), startNs);
            return;
        }
        var progress = new ProgressLine(err());
        var config =
                ProducerConfig.DEFAULT
                        .withAcks(acks)
                        .withCompression(compression)
                        .withLinger(LINGER);
        long bytes;
        long sent;
        long acknowledged;
        try (var producer = client.producer(config);
                var input = new ProduceInputReader(files, inputFormat, err())) {
            var tracker = new ProduceDeliveryTracker(producer, verbose ? this::print : _ -> {});
            var encoder =
                    new RecordEncoder(
                            client.schemas(), encoding.toRequest(), input::location, tracker::send);
            deliveries = tracker;
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> stop(producer, tracker), "stop-producing"));
            try {
                bytes =
                        keys == null || keys.deleted.isEmpty()
                                ? sendAll(input, parser, encoder, tracker, progress)
                                : delete(keys.deleted, parser, encoder);
            } catch (CommandFailedException | ClientException e) {
                throw earlyFailure(e, input, producer, tracker);
            }
            awaitAcknowledgements(producer, tracker, input);
            sent = tracker.sent();
            acknowledged = tracker.acknowledged();
        } finally {
            isDone = !isStopping;
            progress.done();
        }
        printSummary(sent, acknowledged, bytes, startNs);
    }

    /// Checks the options of a conditional append, and returns its partition.
    private TopicPartition conditionalPartition(TopicDescription description) {
        if (acks != Acks.ALL || compression != Compression.NONE) {
            throw new CommandFailedException(
                    "a conditional append is uncompressed and uses acks=all: omit --acks and"
                            + " --compression");
        }
        if (partition == null && description.getPartitionsCount() > 1) {
            throw new CommandFailedException(
                    "a condition has an offset of one partition, but topic "
                            + topic
                            + " has several: specify --partition");
        }
        return new TopicPartition(topic, partition == null ? 0 : partition);
    }

    private List<ProducerRecord> encode(WeirClient client, List<ProducerRecord> records) {
        var encoded = new ArrayList<ProducerRecord>();
        var encoder =
                new RecordEncoder(
                        client.schemas(),
                        encoding.toRequest(),
                        number -> "record " + number,
                        encoded::add);
        records.forEach(encoder::add);
        encoder.flush();
        return encoded;
    }

    /// All records of a conditional append, and the size of their input.
    private record Batch(List<ProducerRecord> records, long bytes) {}

    private Batch readBatch(RecordParser parser, ProduceInputReader.Format format)
            throws IOException {
        if (keys != null && !keys.deleted.isEmpty()) {
            return new Batch(keys.deleted.stream().map(parser::tombstone).toList(), 0);
        }
        var records = new ArrayList<ProducerRecord>();
        long bytes = 0;
        try (var input = new ProduceInputReader(files, format, err())) {
            for (var next = input.next(); next != null; next = input.next()) {
                records.add(parser.parse(next, input::location));
                bytes += next.length;
                if (records.size() > MAX_CONDITIONAL_RECORDS || bytes > MAX_RECORD_BYTES) {
                    throw new CommandFailedException(
                            "%s: a conditional append can have at most %d records and %d bytes; nothing was stored"
                                    .formatted(
                                            input.location(),
                                            MAX_CONDITIONAL_RECORDS,
                                            MAX_RECORD_BYTES));
                }
            }
        }
        if (records.isEmpty()) {
            throw new CommandFailedException(
                    "the input is empty: a conditional append needs at least one record");
        }
        return new Batch(records, bytes);
    }

    private RecordParser recordParser() {
        var separator = keys == null ? null : keys.separator;
        if (separator != null && separator.isEmpty()) {
            throw new CommandFailedException(
                    "--key-separator is empty: specify a separator, or omit the option");
        }
        var key = keys == null ? null : keys.key;
        return new RecordParser(
                topic,
                partition,
                key == null ? null : key.getBytes(UTF_8),
                separator == null ? null : EscapeSequences.unescape("--key-separator", separator),
                nullValue == null ? null : nullValue.getBytes(UTF_8),
                Stream.concat(
                                RecordParser.headers(headers).stream(),
                                base64Headers.stream().map(RecordParser::base64Header))
                        .toList());
    }

    private ProduceInputReader.Format inputFormat() {
        var delimiter =
                delimiterOptions == null || delimiterOptions.delimiter == null
                        ? "\\n"
                        : delimiterOptions.delimiter;
        var delimiterBytes = EscapeSequences.unescape("--delimiter", delimiter);
        if (delimiterBytes.length != 1) {
            throw new CommandFailedException(
                    "--delimiter '" + delimiter + "': use a single byte, such as '\\0'");
        }
        return new ProduceInputReader.Format(
                delimiterOptions != null && delimiterOptions.isWholeFile,
                delimiterBytes[0],
                crlf,
                MAX_RECORD_BYTES);
    }

    private void check(TopicDescription description) {
        var partitions = description.getPartitionsCount();
        if (partition != null && (partition < 0 || partition >= partitions)) {
            throw new CommandFailedException(
                    "topic %s has no partition %d: use 0 to %d"
                            .formatted(topic, partition, partitions - 1));
        }
        var isCompacted =
                description.getConfigsList().stream()
                        .filter(config -> config.getName().equals("cleanup.policy"))
                        .map(ConfigEntry::getValue)
                        .anyMatch(policy -> policy.contains("compact"));
        if (keys != null && !keys.deleted.isEmpty() && !isCompacted) {
            err().printf(
                            "hint: topic %s is not compacted: consumers receive the tombstone, but"
                                    + " older records with the key are kept%n",
                            topic);
        }
    }

    /// Sends all input records and returns their total size in bytes.
    private long sendAll(
            ProduceInputReader input,
            RecordParser parser,
            RecordEncoder encoder,
            ProduceDeliveryTracker tracker,
            ProgressLine progress)
            throws IOException {
        var bytes = 0L;
        Supplier<String> location = input::location;
        Supplier<String> status =
                () ->
                        "sent %,d records, %,d acknowledged"
                                .formatted(tracker.sent(), tracker.acknowledged());
        for (var next = input.next();
                next != null && tracker.failure() == null && !isStopping;
                next = input.next()) {
            try {
                encoder.add(parser.parse(next, location));
            } catch (CommandFailedException e) {
                // The lines before a malformed one are still sent.
                encoder.flush();
                throw e;
            }
            if (encoder.hasPending() && !input.hasBufferedRecord()) {
                encoder.flush();
            }
            bytes += next.length;
            progress.update(status);
        }
        return bytes;
    }

    private static long delete(List<String> deleted, RecordParser parser, RecordEncoder encoder) {
        for (var key : deleted) {
            encoder.add(parser.tombstone(key));
        }
        encoder.flush();
        return 0;
    }

    /// Builds the error for a failure before the end of the input. It states how many records were
    /// stored, so that a retry can avoid duplicates.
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
        // Errors for a line that is too long or has no key already include the location.
        var location =
                e instanceof CommandFailedException
                        ? ""
                        : input.location(tracker.sent() + 1) + ": ";
        var sent = tracker.sent();
        var stored =
                sent == 0
                        ? ""
                        : "; of the %d record(s) before it, %s"
                                .formatted(
                                        sent,
                                        tracker.acknowledged() == sent
                                                ? "all are stored"
                                                : tracker.acknowledged()
                                                        + " are known to be stored");
        return new CommandFailedException(location + CliErrorHandler.describe(e) + stored, e);
    }

    private static void awaitAcknowledgements(
            Producer producer, ProduceDeliveryTracker tracker, ProduceInputReader input) {
        if (!producer.flush(FLUSH_TIMEOUT)) {
            throw new CommandFailedException(
                    "some records were not acknowledged within "
                            + FLUSH_TIMEOUT.toMinutes()
                            + " minutes: see the node's log");
        }
        var failed = tracker.failure();
        if (failed != null) {
            throw new CommandFailedException(
                    "%s: %s; this record %s; of the %d record(s) sent, %d are stored%s"
                            .formatted(
                                    input.location(failed.number()),
                                    // The index is that in a batch, which the user does not know.
                                    CliErrorHandler.describe(failed.cause())
                                            .replaceFirst("^record \\d+ is invalid: ", ""),
                                    ProduceDeliveryTracker.mayBeStored(failed.cause())
                                            ? "may have been stored"
                                            : "was not stored",
                                    tracker.sent(),
                                    tracker.acknowledged(),
                                    tracker.uncertain() == 0
                                            ? ""
                                            : " and " + tracker.uncertain() + " more may be"),
                    failed.cause());
        }
    }

    /// Handles SIGTERM and Ctrl-C: waits briefly for outstanding acknowledgements and reports how
    /// many records were sent.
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
    protected Optional<WaitReasonPrinter.Cause> waitingFor() {
        var tracker = deliveries;
        if (tracker == null || !tracker.isStalled()) {
            return Optional.empty();
        }
        return Optional.of(
                tracker.lastFailure()
                        .map(this::cause)
                        .orElseGet(
                                () ->
                                        new WaitReasonPrinter.Cause(
                                                "NO_ANSWER", describePending(tracker))));
    }

    private String describePending(ProduceDeliveryTracker tracker) {
        return "%d record(s) are not acknowledged yet: 'weir explain partition %s P' shows what they are waiting for, and 'weir quota list' whether a quota applies"
                .formatted(tracker.sent() - tracker.acknowledged(), topic);
    }

    @Override
    protected String topicName() {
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

    private void printSummary(long sent, long acknowledged, long bytes, long startNs) {
        double seconds = (System.nanoTime() - startNs) / 1e9;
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

    /// Returns the label for completed records. With `acks=none` they are only sent, not
    /// acknowledged.
    private String outcomeLabel() {
        return acks == Acks.NONE ? "sent" : "acknowledged";
    }
}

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
    private static final int RECORD_BYTES_MAX = 32 * 1024 * 1024;

    /// Above the delivery timeout, which ends every record.
    private static final Duration FLUSH = Duration.ofMinutes(5);

    /// How long SIGTERM and Ctrl-C wait for the answers to what was sent.
    private static final Duration STOP = Duration.ofSeconds(5);

    @Parameters(index = "0", paramLabel = "TOPIC")
    private String topic = "";

    @Parameters(
            index = "1..*",
            paramLabel = "FILE",
            arity = "0..*",
            description = "Default: standard input, which is - among others.")
    private List<Path> files = List.of();

    @ArgGroup private @Nullable Keys keys;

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

    @ArgGroup private @Nullable Cut cut;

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

    private volatile @Nullable Deliveries deliveries;
    private volatile boolean isStopping;
    private volatile boolean isDone;

    /// Where keys are from; one of them.
    static final class Keys {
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
    static final class Cut {
        @Option(
                names = "--delimiter",
                paramLabel = "BYTE",
                description = "Ends a record in place of a newline: '\\0' for 'find -print0'.")
        private @Nullable String delimiter;

        @Option(
                names = "--whole-file",
                description = "A FILE, or all of standard input, is one record.")
        private boolean isWhole;
    }

    @Override
    void run(WeirClient client) throws IOException {
        var startNs = System.nanoTime();
        var form = recordForm();
        var inputForm = inputForm();
        var described = client.admin().describeTopic(topic);
        check(described);
        var progress = new Progress(err());
        var config = ProducerConfig.DEFAULT.withAcks(acks).withCompression(compression);
        long bytes;
        try (var producer = client.producer(config);
                var input = new ProduceInput(files, inputForm, err())) {
            var sending = new Deliveries(producer, verbose ? this::print : _ -> {});
            deliveries = sending;
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> stop(producer, sending), "stop-producing"));
            try {
                bytes =
                        keys == null || keys.deleted.isEmpty()
                                ? copy(input, form, sending, progress)
                                : delete(keys.deleted, form, sending);
            } catch (CommandFailure | ClientException e) {
                throw endedEarly(e, input, producer, sending);
            }
            awaitAcknowledgements(producer, sending, input);
        } finally {
            isDone = !isStopping;
            progress.done();
        }
        summarise(bytes, (System.nanoTime() - startNs) / 1e9);
    }

    private RecordForm recordForm() {
        var separator = keys == null ? null : keys.separator;
        if (separator != null && separator.isEmpty()) {
            throw new CommandFailure(
                    "--key-separator is empty: name what ends a key, or leave the option out");
        }
        var key = keys == null ? null : keys.key;
        return new RecordForm(
                topic,
                partition,
                key == null ? null : key.getBytes(UTF_8),
                separator == null ? null : Escapes.bytes("--key-separator", separator),
                nullValue == null ? null : nullValue.getBytes(UTF_8),
                RecordForm.headers(headers));
    }

    private ProduceInput.Form inputForm() {
        var delimiter = cut == null || cut.delimiter == null ? "\\n" : cut.delimiter;
        var ends = Escapes.bytes("--delimiter", delimiter);
        if (ends.length != 1) {
            throw new CommandFailure("--delimiter '" + delimiter + "': use one byte, as '\\0'");
        }
        return new ProduceInput.Form(cut != null && cut.isWhole, ends[0], crlf, RECORD_BYTES_MAX);
    }

    private void check(TopicDescription described) {
        var partitions = described.partitions().size();
        if (partition != null && (partition < 0 || partition >= partitions)) {
            throw new CommandFailure(
                    "topic %s has no partition %d: use 0 to %d"
                            .formatted(topic, partition, partitions - 1));
        }
        var isCompacted =
                described.configs().stream()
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
    private long copy(ProduceInput input, RecordForm form, Deliveries sending, Progress progress)
            throws IOException {
        var bytes = 0L;
        Supplier<String> place = input::place;
        for (var next = input.next();
                next != null && sending.failure() == null && !isStopping;
                next = input.next()) {
            sending.send(form.of(next, place));
            bytes += next.length;
            progress.update(
                    () ->
                            "sent %,d records, %,d acknowledged"
                                    .formatted(sending.sent(), sending.acknowledged()));
        }
        return bytes;
    }

    private static long delete(List<String> deleted, RecordForm form, Deliveries sending) {
        for (var key : deleted) {
            sending.send(form.deletion(key));
        }
        return 0;
    }

    /// The input's end was not reached: who tries again must know what not to send twice.
    private static RuntimeException endedEarly(
            RuntimeException e, ProduceInput input, Producer producer, Deliveries sending) {
        if (!(e instanceof CommandFailure
                || e instanceof ClientException.RecordTooLarge
                || e instanceof ClientException.MemoryExhausted)) {
            return e;
        }
        producer.flush(FLUSH);
        // A line that is too long, or has no key, is named already.
        var place = e instanceof CommandFailure ? "" : input.place() + ": ";
        var sent = sending.sent();
        var stored =
                sent == 0
                        ? ""
                        : "; of the %d record(s) before it %s"
                                .formatted(
                                        sent,
                                        sending.acknowledged() == sent
                                                ? "all are stored"
                                                : sending.acknowledged()
                                                        + " are stored for certain");
        return new CommandFailure(place + Failures.describe(e) + stored, e);
    }

    private static void awaitAcknowledgements(
            Producer producer, Deliveries sending, ProduceInput input) {
        if (!producer.flush(FLUSH)) {
            throw new CommandFailure(
                    "not everything was acknowledged in "
                            + FLUSH.toMinutes()
                            + " minutes: see the node's log");
        }
        var failed = sending.failure();
        if (failed != null) {
            throw new CommandFailure(
                    "%s: %s; %d record(s) are stored for certain, others from there on perhaps"
                            .formatted(
                                    input.place(failed.number()),
                                    Failures.describe(failed.cause()),
                                    sending.acknowledged()),
                    failed.cause());
        }
    }

    /// SIGTERM or Ctrl-C: what was sent is answered still, and who stopped it hears how far it got.
    private void stop(Producer producer, Deliveries sending) {
        if (isDone) {
            return;
        }
        isStopping = true;
        producer.flush(STOP);
        err().printf(
                        "stopped before the end of the input: %d record(s) sent, %d acknowledged%n",
                        sending.sent(), sending.acknowledged());
        err().flush();
    }

    @Override
    Optional<WaitNotice.Cause> waitingFor() {
        var sending = deliveries;
        if (sending == null || !sending.isStill()) {
            return Optional.empty();
        }
        return Optional.of(
                sending.lastFailure()
                        .map(this::cause)
                        .orElseGet(() -> new WaitNotice.Cause("NO_ANSWER", unanswered(sending))));
    }

    private String unanswered(Deliveries sending) {
        return "%d record(s) have no answer yet: 'weir explain partition %s P' says who is waited for"
                .formatted(sending.sent() - sending.acknowledged(), topic);
    }

    @Override
    String topicName() {
        return topic;
    }

    private void print(Receipt receipt) {
        if (wantsJson()) {
            out().println(
                            Json.object()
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

    private void summarise(long bytes, double seconds) {
        var sending = deliveries;
        var sent = sending == null ? 0 : sending.sent();
        var acknowledged = sending == null ? 0 : sending.acknowledged();
        if (wantsJson()) {
            out().println(
                            Json.object()
                                    .put("records", sent)
                                    .put("bytes", bytes)
                                    .put(reached(), acknowledged)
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
                        reached());
    }

    /// What became of the records: nobody acknowledges them with `acks=none`.
    private String reached() {
        return acks == Acks.NONE ? "sent" : "acknowledged";
    }
}

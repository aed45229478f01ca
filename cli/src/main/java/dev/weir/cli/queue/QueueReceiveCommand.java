// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.consume.OutputDecoder;
import dev.weir.cli.consume.RecordLineFormatter;
import dev.weir.cli.output.RecordJsonFormatter;
import dev.weir.client.ClientException;
import dev.weir.client.Delivery;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/// The `weir queue receive` command, a worker that writes its records to standard output.
///
/// It holds one record at a time, and stops receiving before it acknowledges the last one, so it
/// receives no record that it will not print.
///
/// A record is accepted once it is written, not when a program behind the pipe has processed it.
@Command(
        name = "receive",
        description = {
            "Joins a share group, and writes its records to standard output until Ctrl-C.",
            "Accepts each record after writing it, so other workers do not receive it."
        },
        footer = {
            "",
            "Examples:",
            "  weir queue receive shipping --topic orders --max-records 10 --output json",
            "  weir queue receive shipping --topic orders --max-records 1 --acknowledge reject",
            "  weir queue receive shipping --topic orders"
        })
final class QueueReceiveCommand extends AbstractQueueCommand {
    /// How long Ctrl-C waits for the current record to be written and acknowledged.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    /// The value of `--acknowledge`.
    enum Acknowledgement {
        ACCEPT,
        RELEASE,
        REJECT
    }

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            required = true,
            description = "The topic to receive from. May be repeated.")
    private List<String> topics = List.of();

    @Option(
            names = "--max-records",
            paramLabel = "N",
            description = "Exit after this many records.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = "--acknowledge",
            paramLabel = "TYPE",
            description =
                    "accept (default) finishes each record, release has it retried, and reject"
                            + " gives it up.")
    private Acknowledgement acknowledgement = Acknowledgement.ACCEPT;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "The format of each record, as in 'weir consume'. Default: its value.")
    private String format = "%v\\n";

    @Option(names = "--decode", description = OutputDecoder.DESCRIPTION)
    private boolean decodes;

    private final OutputStream output;
    private final AtomicLong written = new AtomicLong();
    private volatile @Nullable IOException outputFailure;
    private volatile @Nullable ClientException decodeFailure;

    QueueReceiveCommand() {
        this(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
    }

    QueueReceiveCommand(OutputStream output) {
        this.output = output;
    }

    @Override
    protected void run(WeirClient client) throws IOException {
        if (maxRecords < 1) {
            throw new CommandFailedException("--max-records " + maxRecords + ": use 1 or more");
        }
        if (group().isEmpty()) {
            throw new CommandFailedException("GROUP is empty: specify the name of a share group");
        }
        var formatter = RecordLineFormatter.parse(format);
        var decoder = new OutputDecoder(client, decodes, err());
        var config = WorkerConfig.of(group(), topics.toArray(String[]::new));
        var started = new CompletableFuture<Worker>();
        try (var worker =
                client.worker(config, each -> handle(each, decoder, formatter, started.join()))) {
            started.complete(worker);
            Runtime.getRuntime()
                    .addShutdownHook(
                            new Thread(() -> worker.close(STOP_TIMEOUT), "stop-receiving"));
            worker.terminated().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof ClientException cause ? cause : e;
        }
        var failure = outputFailure;
        if (failure != null) {
            throw failure;
        }
        var undecoded = decodeFailure;
        if (undecoded != null) {
            throw undecoded;
        }
    }

    private void handle(
            Delivery delivery, OutputDecoder decoder, RecordLineFormatter formatter, Worker worker)
            throws IOException {
        try {
            write(delivery, decoder, formatter);
        } catch (IOException e) {
            outputFailure = e;
            worker.close();
            throw e;
        } catch (ClientException e) {
            // Continuing would use up the delivery attempts of every record.
            decodeFailure = e;
            worker.close();
            throw e;
        }
        if (written.incrementAndGet() == maxRecords) {
            worker.close();
        }
        acknowledge(delivery);
    }

    private void write(Delivery delivery, OutputDecoder decoder, RecordLineFormatter formatter)
            throws IOException {
        var partition = delivery.record().partition();
        var record = decoder.decode(partition, List.of(delivery.record().record())).next();
        if (isJsonOutput()) {
            var json =
                    RecordJsonFormatter.of(record)
                            .put("topic", partition.topic())
                            .put("partition", partition.partition())
                            .put("deliveryCount", delivery.deliveryCount());
            output.write((json + "\n").getBytes(UTF_8));
        } else {
            formatter.write(output, partition.partition(), record);
        }
        output.flush();
        if (delivery.isFilterUndecided()) {
            err().printf(
                            "warning: the group's filter could not decide about offset %d of %s, so"
                                    + " it was delivered%n",
                            delivery.record().offset(), partition);
        }
    }

    private void acknowledge(Delivery delivery) {
        var confirmation =
                switch (acknowledgement) {
                    case ACCEPT -> delivery.accept();
                    case RELEASE -> delivery.release();
                    case REJECT -> delivery.reject("rejected with 'weir queue receive'");
                };
        try {
            confirmation.join();
        } catch (CompletionException e) {
            var cause = CliErrorHandler.describe(Objects.requireNonNullElse(e.getCause(), e));
            var record = delivery.record();
            err().printf(
                            "warning: offset %d of %s may be delivered again: %s%n",
                            record.offset(), record.partition(), cause);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.log;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.quarantine.RestoreTargetOptions;
import dev.weir.client.WeirClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.record.TransactionOutcomes;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiConsumer;

/// The `weir log restore` command, which reads the records in a partition directory and produces
/// them to a topic of a running cluster.
@Command(
        name = "restore",
        description = {
            "Appends the records of a partition directory that no node writes to, such as one on"
                    + " the disk of a lost cluster, to a topic. The directory is only read.",
            "Keys, values, headers, timestamps and order are preserved; offsets are not. Running it"
                    + " twice appends the records twice.",
            "Records of transactions that the directory does not show as committed are skipped."
        },
        footer = {
            "",
            "Examples:",
            "  weir topic create orders --partitions 6 --config retention.ms=-1",
            "  weir log restore /var/lib/weir/5f0c2a4e-7a30-4b8e-9f2b-6b1f6b0a4d11-0 --topic orders"
        })
final class LogRestoreCommand extends ClientCommand implements InspectionVisitor {

    @Parameters(paramLabel = "DIR", description = "The directory of one partition.")
    private Path directory = Path.of("");

    @Mixin private RestoreTargetOptions target = new RestoreTargetOptions();

    private BiConsumer<Record, Compression> sink = (_, _) -> {};
    private final TransactionOutcomes outcomes = new TransactionOutcomes();
    private long skippedRecords;
    private long problems;

    @Override
    protected String topicName() {
        return target.topic();
    }

    @Override
    protected void run(WeirClient client) {
        var id =
                TopicIdPartition.ofDirectoryName(
                        String.valueOf(directory.toAbsolutePath().normalize().getFileName()));
        if (id.isEmpty() || !Files.isDirectory(directory)) {
            throw new CommandFailedException(
                    directory
                            + " is not a partition directory: specify one named TOPIC_ID-PARTITION"
                            + " in a data directory, or for quarantined records, use 'weir"
                            + " quarantine restore'");
        }
        var restorer = target.open(client, id.get()::partition);
        findOutcomes();
        sink = restorer::add;
        restorer.restore(() -> LogInspector.inspect(new RealDisk(), directory, this));
        var json =
                restorer.toJson().put("skippedRecords", skippedRecords).put("problems", problems);
        out().println(isJsonOutput() ? json : restorer.summary());
        if (skippedRecords > 0 && !isJsonOutput()) {
            out().printf(
                            "skipped %d record(s) of transactions that were aborted or had not"
                                    + " ended%n",
                            skippedRecords);
        }
        if (problems > 0) {
            throw new CommandFailedException(
                    directory
                            + " is corrupt, so records may be missing: use the replica on another"
                            + " node");
        }
    }

    @Override
    public void journal(Path dataDirectory) {
        err().println(LogCommand.journalWarning(dataDirectory));
    }

    @Override
    public void separatedFromJournal(Path partitionDirectory) {
        err().println(LogCommand.separationWarning(partitionDirectory));
    }

    private void findOutcomes() {
        LogInspector.inspect(
                new RealDisk(),
                directory,
                new InspectionVisitor() {
                    @Override
                    public void batch(InspectedBatch header, RecordBatch batch) {
                        outcomes.add(batch);
                    }

                    @Override
                    public void problem(Path file, long position, String text) {
                        outcomes.addLoss();
                    }
                });
    }

    @Override
    public void batch(InspectedBatch header, RecordBatch batch) {
        if (batch.isControl()) {
            return;
        }
        if (!outcomes.isCommitted(batch)) {
            skippedRecords += batch.recordCount();
            return;
        }
        try {
            var reader = RecordReader.open(batch);
            while (reader.hasNext()) {
                sink.accept(reader.next(), batch.compression());
            }
        } catch (RecordFormatException e) {
            problem(header.file(), header.position(), "records: " + e.getMessage());
        }
    }

    @Override
    public void problem(Path file, long position, String text) {
        problems++;
        err().printf("warning: %s at byte %d: %s%n", file, position, text);
    }
}

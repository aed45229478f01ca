// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.log;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.cli.output.RecordJsonFormatter;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;

/// The `weir log` command group, which dumps, verifies and restores log segment files offline.
@Command(
        name = "log",
        mixinStandardHelpOptions = true,
        description =
                "Inspects log segment files. Stop the node first, because a log that is being"
                        + " written may appear to end in an incomplete batch.")
public final class LogCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("dump", Dump::new),
                new Subcommand("verify", Verify::new),
                new Subcommand("restore", LogRestoreCommand::new));
    }

    static String journalWarning(Path dataDirectory) {
        return "warning: "
                + dataDirectory
                + " has a journal, because its node is running or has crashed. The journal's"
                + " records are included, so keep it if you copy the partitions elsewhere.";
    }

    static String separationWarning(Path partitionDirectory) {
        return "warning: "
                + partitionDirectory
                + " is from a node that was not stopped cleanly, so its latest records may be only"
                + " in that node's journal.wal. Use it inside a copy of the whole data directory.";
    }

    /// The base class of `dump` and `verify`, which scan segment files.
    abstract static class AbstractOfflineCommand implements Callable<Integer>, InspectionVisitor {
        @Parameters(
                paramLabel = "DIR|SEGMENT",
                description = "A segment file, or a directory to search recursively for segments.")
        private Path path = Path.of("");

        @Mixin private OutputOption output = new OutputOption();

        @Spec
        @SuppressWarnings("NullAway.Init") // set by picocli
        private CommandSpec spec;

        /// Called after all segments have been read.
        ///
        /// @return the exit code
        abstract int finish(LogInspector.Summary summary);

        @Override
        public final Integer call() {
            var code = finish(inspect());
            spec.commandLine().getOut().flush();
            return code;
        }

        private LogInspector.Summary inspect() {
            try {
                var summary = LogInspector.inspect(new RealDisk(), path, this);
                if (summary.segments() == 0) {
                    throw new CommandFailedException(
                            "no segment files found under " + path + ": specify another directory");
                }
                return summary;
            } catch (LogException.MissingFileException e) {
                throw new CommandFailedException(
                        e.path().equals(path)
                                ? path + " is neither a file nor a directory"
                                : e.path() + " was removed during the scan: stop the node first",
                        e);
            } catch (IllegalArgumentException e) {
                throw new CommandFailedException(
                        path + " is not a segment: specify a file like 00000000000000000000.log",
                        e);
            }
        }

        @Override
        public final void journal(Path dataDirectory) {
            spec.commandLine().getErr().println(journalWarning(dataDirectory));
        }

        @Override
        public final void separatedFromJournal(Path partitionDirectory) {
            spec.commandLine().getErr().println(separationWarning(partitionDirectory));
        }

        final boolean isJsonOutput() {
            return output.isJson();
        }

        final void println(Object line) {
            spec.commandLine().getOut().println(line);
        }

        static String at(long position, String text) {
            return "at byte " + position + ": " + text;
        }
    }

    /// `weir log dump`.
    @Command(
            name = "dump",
            mixinStandardHelpOptions = true,
            description = {
                "Prints the header of every batch in a log: offsets, leader epoch, producer, codec"
                        + " and CRC.",
                "Also prints any problems found. Use 'weir log verify' to get an exit code for"
                        + " them."
            },
            footer = {
                "",
                "Examples:",
                "  weir log dump weir-data/node-1/data --output json",
                "  weir log dump weir-data/node-1/data --records"
            })
    static final class Dump extends AbstractOfflineCommand {

        @Option(
                names = "--records",
                description = "Also print the records of each batch, as JSON lines.")
        private boolean records;

        @Override
        public void segment(Path file, long baseOffset, String state) {
            if (!isJsonOutput()) {
                println(file + " (" + state + ")");
            }
        }

        @Override
        public void batch(InspectedBatch header, RecordBatch batch) {
            println(isJsonOutput() ? json(header, batch) : text(header, batch));
            if (records && !batch.isControl()) {
                records(header, batch);
            }
        }

        private void records(InspectedBatch header, RecordBatch batch) {
            try {
                var reader = RecordReader.open(batch);
                while (reader.hasNext()) {
                    var json = RecordJsonFormatter.of(reader.next());
                    println(isJsonOutput() ? json : "    " + json);
                }
            } catch (RecordFormatException e) {
                problem(header.file(), header.position(), "records: " + e.getMessage());
            }
        }

        @Override
        public void note(Path file, long position, String text) {
            if (!isJsonOutput()) {
                println("  " + at(position, text));
            }
        }

        @Override
        public void problem(Path file, long position, String text) {
            var line = at(position, text);
            println(
                    isJsonOutput()
                            ? JsonBuilder.object()
                                    .put("segment", file.toString())
                                    .put("problem", line)
                            : "  PROBLEM " + line);
        }

        @Override
        int finish(LogInspector.Summary summary) {
            return 0;
        }

        private static JsonBuilder json(InspectedBatch header, RecordBatch batch) {
            return JsonBuilder.object()
                    .put("segment", header.file().toString())
                    .put("position", header.position())
                    .put("baseOffset", header.baseOffset())
                    .put("lastOffset", header.lastOffset())
                    .put("records", header.recordCount())
                    .put("sizeBytes", header.sizeBytes())
                    .put("leaderEpoch", header.leaderEpoch())
                    .put("compression", codec(batch))
                    .put("producerId", header.producerId())
                    .put("producerEpoch", (int) header.producerEpoch())
                    .put("baseSequence", header.baseSequence())
                    .put("maxTimestampMs", header.maxTimestampMs())
                    .put("transactional", batch.isTransactional())
                    .put("control", batch.isControl())
                    .put("marker", outcome(batch).orElse(null))
                    .put("crc", "%08x".formatted(header.crc()));
        }

        private static String text(InspectedBatch header, RecordBatch batch) {
            return String.format(
                    Locale.ROOT,
                    "  offsets %d to %d: %d record(s), %d bytes, epoch %d, %s, producer %d/%d"
                            + " sequence %d, crc %08x%s",
                    header.baseOffset(),
                    header.lastOffset(),
                    header.recordCount(),
                    header.sizeBytes(),
                    header.leaderEpoch(),
                    codec(batch),
                    header.producerId(),
                    header.producerEpoch(),
                    header.baseSequence(),
                    header.crc(),
                    flags(batch));
        }

        private static String flags(RecordBatch batch) {
            if (batch.isControl()) {
                return outcome(batch).map(it -> ", " + it + " marker").orElse(", control");
            }
            return batch.isTransactional() ? ", transactional" : "";
        }

        private static Optional<String> outcome(RecordBatch batch) {
            return EndMarker.decode(batch).map(marker -> marker.isCommit() ? "commit" : "abort");
        }

        private static String codec(RecordBatch batch) {
            return batch.compression().name().toLowerCase(Locale.ROOT);
        }
    }

    /// `weir log verify`.
    @Command(
            name = "verify",
            mixinStandardHelpOptions = true,
            description = {
                "Checks every batch (CRC, record counts, contiguous offsets, non-decreasing leader"
                        + " epochs), and that each segment matches its sidecar file.",
                "Exits with code 1 if a problem is found."
            },
            footer = {"", "Examples:", "  weir log verify weir-data/node-1/data"})
    static final class Verify extends AbstractOfflineCommand {

        /// Limits the output for a badly corrupted disk. Further problems are only counted.
        private static final int MAX_PRINTED_PROBLEMS = 1_000;

        private final List<String> problems = new ArrayList<>();

        @Override
        public void problem(Path file, long position, String text) {
            if (problems.size() < MAX_PRINTED_PROBLEMS) {
                problems.add(file + ": " + at(position, text));
            }
        }

        @Override
        int finish(LogInspector.Summary summary) {
            if (isJsonOutput()) {
                println(
                        JsonBuilder.object()
                                .put("segments", summary.segments())
                                .put("batches", summary.batches())
                                .put("records", summary.records())
                                .put("bytes", summary.bytes())
                                .put("problemCount", summary.problems())
                                .put("problems", problems));
            } else {
                problems.forEach(this::println);
                println(
                        "%d segment(s), %d batch(es), %d record(s), %d problem(s)"
                                .formatted(
                                        summary.segments(),
                                        summary.batches(),
                                        summary.records(),
                                        summary.problems()));
            }
            return summary.problems() == 0 ? 0 : 1;
        }
    }
}

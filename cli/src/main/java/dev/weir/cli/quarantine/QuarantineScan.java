// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.quarantine;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.Admin;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.record.TransactionOutcomes;

import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/// Reads the records of one quarantine entry from a node. A quarantine entry is a set of segments
/// that the node removed from a replica but kept on disk.
///
/// Whether a transactional record was committed is known only from a marker later in the log. The
/// scan therefore reads the entry twice, page by page: first for the markers, then for the records.
/// It does not return the markers. Not thread-safe.
final class QuarantineScan {

    /// Receives the records in stored order.
    @FunctionalInterface
    interface Sink {

        /// @param compression the codec of the record's batch
        /// @param isCommitted `false` if the entry does not show the record's transaction as
        ///   committed
        void accept(Record record, Compression compression, boolean isCommitted);
    }

    private final Admin admin;
    private final String id;
    private final boolean includesUncommitted;
    private final PrintWriter warnings;
    private final TransactionOutcomes outcomes = new TransactionOutcomes();
    private long records;
    private long skippedRecords;
    private long problems;

    QuarantineScan(Admin admin, String id, boolean includesUncommitted, PrintWriter warnings) {
        this.admin = admin;
        this.id = id;
        this.includesUncommitted = includesUncommitted;
        this.warnings = warnings;
    }

    /// Passes the records to `sink`, and prints a warning for everything that it skips.
    void run(Sink sink) {
        forEachBatch(outcomes::add, _ -> outcomes.addLoss());
        forEachBatch(batch -> read(batch, sink), this::onProblem);
        if (skippedRecords > 0) {
            warnings.printf(
                    "warning: skipped %d record(s) of transactions that were aborted or whose"
                            + " outcome is not in the entry; --include-uncommitted includes them%n",
                    skippedRecords);
        }
    }

    private void forEachBatch(Consumer<RecordBatch> onBatch, Consumer<String> onSkipped) {
        var token = "";
        do {
            var page = admin.readQuarantine(id, token);
            var batches = ByteBuffer.wrap(page.getRecordBatches().toByteArray());
            for (int at = 0; at < batches.limit(); ) {
                var batch = RecordBatch.at(batches, at);
                onBatch.accept(batch);
                at += batch.sizeBytes();
            }
            if (!page.getSkipped().isEmpty()) {
                onSkipped.accept(page.getSkipped());
            }
            token = page.getNextPageToken();
        } while (!token.isEmpty());
    }

    private void read(RecordBatch batch, Sink sink) {
        if (batch.isControl()) {
            return;
        }
        boolean isCommitted = outcomes.isCommitted(batch);
        if (!isCommitted && !includesUncommitted) {
            skippedRecords += batch.recordCount();
            return;
        }
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext()) {
                sink.accept(reader.next(), batch.compression(), isCommitted);
                records++;
            }
        } catch (RecordFormatException e) {
            onProblem(
                    "the batch at offset %d cannot be decoded: %s"
                            .formatted(batch.baseOffset(), e.getMessage()));
        }
    }

    private void onProblem(String text) {
        problems++;
        warnings.println("warning: " + text);
    }

    /// Returns the number of records that the sink received.
    long records() {
        return records;
    }

    /// Adds the counts of what the scan has skipped to a command's JSON output.
    JsonBuilder addSkippedTo(JsonBuilder json) {
        return json.put("skippedRecords", skippedRecords).put("problems", problems);
    }

    /// @throws CommandFailedException if corrupt or missing data was skipped
    void requireIntact() {
        if (problems > 0) {
            throw new CommandFailedException(
                    "skipped %d corrupt or missing part(s) of entry %s and copied the rest: another node may have an entry with the missing records"
                            .formatted(problems, id));
        }
    }
}

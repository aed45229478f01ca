// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.log.disk.RealDisk;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.record.EndMarker;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Collects the committed debits and credits of the bank transfer test ([BankHarness]), so that the
/// test can check that each transfer was applied exactly once. An instance holds either the records
/// that one reader received or those found in a replica's files.
///
/// Thread-safe.
final class Ledger {
    /// The values by account, in log order. A value is `ID CHANGE`, followed by the account's
    /// balance if the worker keeps one.
    private final Map<String, List<String>> entries = new TreeMap<>();

    private int size;
    private int abortedTransactions;

    synchronized void add(Record record) {
        entries.computeIfAbsent(new String(record.keyBytes(), UTF_8), _ -> new ArrayList<>())
                .add(new String(record.valueBytes(), UTF_8));
        size++;
    }

    synchronized int size() {
        return size;
    }

    synchronized int abortedTransactions() {
        return abortedTransactions;
    }

    /// Adds the committed records of a stopped replica. Uses only its batches, and none of the
    /// node's indexes. Fails if a transaction has no marker.
    synchronized void addReplica(Path directory) {
        var open = new HashMap<Long, List<Long>>();
        var records = new TreeMap<Long, Map.Entry<String, String>>();
        LogInspector.inspect(
                new RealDisk(),
                directory,
                new InspectionVisitor() {
                    @Override
                    public void batch(InspectedBatch header, RecordBatch batch) {
                        if (batch.isControl()) {
                            var offsets = open.remove(batch.producerId());
                            if (offsets != null
                                    && !EndMarker.decode(batch).orElseThrow().isCommit()) {
                                offsets.forEach(records::remove);
                                abortedTransactions++;
                            }
                            return;
                        }
                        try (var reader = RecordReader.open(batch)) {
                            reader.forEachRemaining(
                                    record -> {
                                        open.computeIfAbsent(
                                                        batch.producerId(), _ -> new ArrayList<>())
                                                .add(record.offset());
                                        records.put(
                                                record.offset(),
                                                Map.entry(
                                                        new String(record.keyBytes(), UTF_8),
                                                        new String(record.valueBytes(), UTF_8)));
                                    });
                        }
                    }

                    @Override
                    public void problem(Path file, long position, String text) {
                        throw new AssertionError(file + " at byte " + position + ": " + text);
                    }
                });
        assertThat(open).as("open transactions in %s", directory).isEmpty();
        records.values()
                .forEach(
                        each ->
                                entries.computeIfAbsent(each.getKey(), _ -> new ArrayList<>())
                                        .add(each.getValue()));
        size += records.size();
    }

    /// Checks that the ledger has both entries of each of the first `count` transfers exactly once,
    /// and nothing else. All totals are then exact.
    synchronized void assertComplete(int count, String source) {
        var missing = new HashSet<String>();
        for (int id = 0; id < count; id++) {
            Transfer.of(id)
                    .ledgerEntries()
                    .forEach((account, entry) -> missing.add(account + " " + entry));
        }
        entries.forEach(
                (account, values) -> {
                    long balance = 0;
                    for (var value : values) {
                        var fields = value.split(" ", -1);
                        balance += Long.parseLong(fields[1]);
                        assertThat(missing.remove(account + " " + fields[0] + " " + fields[1]))
                                .withFailMessage(
                                        "%s has a duplicate for %s: %s", source, account, value)
                                .isTrue();
                        if (fields.length > 2) {
                            assertThat(Long.parseLong(fields[2]))
                                    .as("the balance of %s in %s", account, source)
                                    .isEqualTo(balance);
                        }
                    }
                });
        assertThat(missing.stream().limit(10))
                .as("%d entries missing from %s", missing.size(), source)
                .isEmpty();
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.mistakes.model.StoredRecords;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// Returns the values of all records that an operator could still recover from the disk of a
/// simulated machine ([MistakeMachine]). This includes records that the node has removed from its
/// replicas but kept for export with `weir quarantine`.
final class ExportableRecords {

    private ExportableRecords() {}

    /// Reads only the files of assigned replicas on a node that serves requests, because `weir
    /// quarantine` must export everything else. All files of any other node count.
    static Set<String> on(MistakeMachine machine) {
        var process = machine.process().filter(MistakeProcess::isLive).orElse(null);
        if (process == null) {
            return StoredRecords.on(machine);
        }
        var assigned = new HashSet<Path>();
        for (var partition : process.data().partitions().all()) {
            assigned.add(MistakeMachine.DATA.resolve(partition.id().directoryName()));
        }
        var values = StoredRecords.on(machine, file -> assigned.contains(file.getParent()));
        process.data().quarantine().list().forEach(item -> export(item.reader(), values));
        return values;
    }

    /// Includes uncommitted records, because an entry may lack the marker of a transaction.
    private static void export(QuarantineReader reader, Set<String> values) {
        var cursor = Optional.of(QuarantineReader.Cursor.START);
        while (cursor.isPresent()) {
            var page = reader.read(cursor.get());
            StoredRecords.forEachRecord(
                    page.batches(), record -> values.add(StoredRecords.valueOf(record)));
            cursor = page.next();
        }
    }
}

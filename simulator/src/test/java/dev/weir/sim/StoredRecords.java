// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.function.Consumer;

/// Decodes batches for the tiering simulation.
final class StoredRecords {
    private StoredRecords() {}

    static void forEachRecord(ByteBuffer batches, Consumer<Record> action) {
        dev.weir.mistakes.model.StoredRecords.forEachRecord(batches, action);
    }

    static String text(@Nullable ByteBuffer bytes) {
        return dev.weir.mistakes.model.StoredRecords.text(bytes);
    }
}

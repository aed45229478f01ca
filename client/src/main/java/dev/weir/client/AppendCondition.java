// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.Optional;

/// The condition under which a [ConditionalWriter] stores records. Immutable.
///
/// Its offset is the [position][Reader#position] up to which the application has read the
/// partition. It is not a count or a version of a key.
public final class AppendCondition {

    private final long offset;
    private final boolean isPerKey;
    private final Optional<ConsumerRecord> lastRead;

    private AppendCondition(long offset, boolean isPerKey, Optional<ConsumerRecord> lastRead) {
        this.offset = offset;
        this.isPerKey = isPerKey;
        this.lastRead = lastRead;
    }

    /// Returns the condition that the first record gets exactly this offset, so that nothing was
    /// written to the partition since the application read it.
    ///
    /// @param offset at least 0
    public static AppendCondition expectedEndOffset(long offset) {
        return new AppendCondition(offset, false, Optional.empty());
    }

    /// Returns the condition that none of the records' keys was written at or above this offset.
    /// The topic needs `conditional.append.enable=true`, and the user needs `READ` on it.
    ///
    /// The condition also fails if the offset precedes the leader's election, or the keys that the
    /// leader still knows. These are at most those of the last 65,536 offsets.
    ///
    /// @param offset at least 0
    public static AppendCondition keyUnchangedSince(long offset) {
        return new AppendCondition(offset, true, Optional.empty());
    }

    /// Returns a copy that also requires that no unclean election has replaced `record`. After such
    /// an election, the partition can reach the same offset again with other records.
    ///
    /// @param record the last record that the application has read from the partition
    public AppendCondition withLastRead(ConsumerRecord record) {
        return new AppendCondition(offset, isPerKey, Optional.of(record));
    }

    /// Returns the first offset that the application has not read.
    public long offset() {
        return offset;
    }

    /// Returns whether only records with the same keys cause a conflict.
    public boolean isPerKey() {
        return isPerKey;
    }

    /// Returns the record that was passed to [#withLastRead].
    public Optional<ConsumerRecord> lastRead() {
        return lastRead;
    }

    @Override
    public String toString() {
        return (isPerKey ? "keyUnchangedSince(" : "expectedEndOffset(") + offset + ")";
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.OptionalLong;
import java.util.RandomAccess;

/// The records of one poll, which notice when the program leaves its loop over them early: an
/// exception, as a rule, and what comes after it was never looked at.
final class PolledRecords extends AbstractList<ConsumerRecord> implements RandomAccess {

    private final List<ConsumerRecord> records;

    /// Index of the record that a loop has in hand; -1: there is no loop, or it went to the end.
    private int currentIndex = -1;

    /// @param records of one partition, at least one
    PolledRecords(List<ConsumerRecord> records) {
        this.records = records;
    }

    TopicPartition partition() {
        return records.getFirst().partition();
    }

    /// Offset of the record at which the last loop was left; empty if there is none.
    OptionalLong interruptedOffset() {
        return currentIndex < 0
                ? OptionalLong.empty()
                : OptionalLong.of(records.get(currentIndex).record().offset());
    }

    @Override
    public ConsumerRecord get(int index) {
        return records.get(index);
    }

    @Override
    public int size() {
        return records.size();
    }

    @Override
    public Iterator<ConsumerRecord> iterator() {
        return new Iterator<>() {
            private int next;

            @Override
            public boolean hasNext() {
                if (next == records.size()) {
                    currentIndex = -1;
                }
                return next < records.size();
            }

            @Override
            public ConsumerRecord next() {
                if (next == records.size()) {
                    throw new NoSuchElementException();
                }
                currentIndex = next;
                return records.get(next++);
            }
        };
    }
}

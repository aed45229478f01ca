// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.TopicPartition;

import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.OptionalLong;
import java.util.RandomAccess;

/// The list of records returned by one poll. It tracks how far the application has iterated, so
/// that the consumer can detect a loop that exited early, usually through an exception, and left
/// records unprocessed.
final class PolledRecords extends AbstractList<ConsumerRecord> implements RandomAccess {

    private final List<ConsumerRecord> records;

    /// The index of the record last returned by an iterator, or -1 if no iteration has started or
    /// the last one finished.
    private int currentIndex = -1;

    /// @param records at least one record, all from the same partition
    PolledRecords(List<ConsumerRecord> records) {
        this.records = records;
    }

    TopicPartition partition() {
        return records.getFirst().partition();
    }

    /// Returns the offset of the record at which the last iteration stopped early, or empty if none
    /// did.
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

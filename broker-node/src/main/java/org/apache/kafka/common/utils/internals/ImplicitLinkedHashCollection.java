// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.common.utils.internals;

import dev.weir.broker.kafka.KeyedEntries;

import org.jspecify.annotations.Nullable;

import java.util.AbstractCollection;
import java.util.AbstractSequentialList;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;

/// Holds the keyed entries of a Kafka message in insertion order. This is Weir's implementation of
/// the class of the same name in `kafka-clients`, which it precedes on the class path; see
/// [KeyedEntries].
///
/// The entries form a linked list. An index of their keys is built only by the first lookup. If the
/// collection allows duplicate keys, adding and iterating need no lookup, so they take constant
/// time per entry and never read a key. A lookup takes time proportional to the number of keys with
/// the same hash code.
///
/// Not thread-safe, but any number of threads may read a collection that none modifies.
///
/// @param <E> the type of the entries
public class ImplicitLinkedHashCollection<E extends ImplicitLinkedHashCollection.Element>
        extends AbstractCollection<E> implements KeyedEntries {

    /// An entry, which stores its own links and can therefore be in only one collection at a time.
    /// Its hash code must depend only on its key.
    public interface Element {
        int prev();

        void setPrev(int prev);

        int next();

        void setNext(int next);

        default boolean elementKeysAreEqual(Object other) {
            return equals(other);
        }
    }

    /// Both links of an entry that is in no collection.
    public static final int INVALID_INDEX = -2;

    /// The link before the first entry and after the last.
    private static final int END = -1;

    private final boolean allowsEqualKeys;

    /// The entries, at the positions that the links refer to.
    private final ArrayList<@Nullable E> slots = new ArrayList<>();

    private @Nullable ArrayDeque<Integer> freeSlots;
    private int first = END;
    private int last = END;
    private int size;

    /// The entries by hash code, or null before the first lookup. Volatile, because readers set it.
    private volatile @Nullable Map<Integer, List<E>> index;

    /// Creates an empty collection.
    public ImplicitLinkedHashCollection() {
        this(false);
    }

    /// Creates an empty collection. It ignores the expected size, which a client may have chosen.
    public ImplicitLinkedHashCollection(int expectedNumElements) {
        this(false);
    }

    /// Creates a collection of the given entries, as if by [#mustAdd].
    @SuppressWarnings("this-escape") // Only final methods are called.
    public ImplicitLinkedHashCollection(Iterator<E> entries) {
        this(false, entries);
    }

    ImplicitLinkedHashCollection(boolean allowsEqualKeys) {
        this.allowsEqualKeys = allowsEqualKeys;
    }

    @SuppressWarnings("this-escape") // Only final methods are called.
    ImplicitLinkedHashCollection(boolean allowsEqualKeys, Iterator<E> entries) {
        this(allowsEqualKeys);
        while (entries.hasNext()) {
            mustAdd(entries.next());
        }
    }

    @Override
    public final int size() {
        return size;
    }

    @Override
    public final Iterator<E> iterator() {
        return new Cursor();
    }

    /// Appends an entry, unless it is null, is in a collection, or repeats a key that must be
    /// unique.
    @Override
    public final boolean add(@Nullable E entry) {
        if (entry == null
                || entry.prev() != INVALID_INDEX
                || entry.next() != INVALID_INDEX
                || (!allowsEqualKeys && contains(entry))) {
            return false;
        }
        if (freeSlots == null || freeSlots.isEmpty()) {
            slots.add(entry);
            linkLast(slots.size() - 1);
        } else {
            int slot = freeSlots.pop();
            slots.set(slot, entry);
            linkLast(slot);
        }
        size++;
        var byHash = index;
        if (byHash != null) {
            addTo(byHash, entry);
        }
        return true;
    }

    /// Appends an entry.
    ///
    /// @throws IllegalArgumentException if [#add] rejects it
    public final void mustAdd(E entry) {
        if (!add(entry)) {
            throw new IllegalArgumentException("cannot add the entry " + entry);
        }
    }

    /// Returns the first added entry that has the key of `key`, or null.
    public final @Nullable E find(@Nullable E key) {
        return firstMatch(key);
    }

    @Override
    public final boolean contains(@Nullable Object key) {
        return firstMatch(key) != null;
    }

    /// Removes `key` itself if it is in this collection, and otherwise the last added entry that
    /// has its key.
    @Override
    public final boolean remove(@Nullable Object key) {
        var matches = matches(key);
        if (matches.isEmpty()) {
            return false;
        }
        int position = positionOf(key, matches);
        removeAt(slotOf(position < 0 ? matches.getLast() : matches.get(position)));
        return true;
    }

    /// Moves an entry of this collection to the end of the iteration order.
    ///
    /// @throws IllegalArgumentException if the entry is in no collection
    public final void moveToEnd(E entry) {
        if (entry.prev() == INVALID_INDEX || entry.next() == INVALID_INDEX) {
            throw new IllegalArgumentException("the entry " + entry + " is not in the collection");
        }
        int slot = slotOf(entry);
        unlink(entry);
        linkLast(slot);
    }

    /// Empties the collection. Unlike a removed entry, a cleared one cannot be added again.
    @Override
    public final void clear() {
        slots.clear();
        slots.trimToSize();
        freeSlots = null;
        index = null;
        first = END;
        last = END;
        size = 0;
    }

    /// Like [#clear()]. The expected size is ignored.
    public final void clear(int expectedNumElements) {
        clear();
    }

    /// Sorts the entries. Equal ones keep their order.
    public void sort(Comparator<E> comparator) {
        var sorted = new ArrayList<>(this);
        sorted.sort(comparator);
        sorted.forEach(this::moveToEnd);
    }

    /// Returns a view of the entries that supports removal. Access by position takes linear time.
    public List<E> valuesList() {
        return new AbstractSequentialList<>() {
            @Override
            public ListIterator<E> listIterator(int position) {
                int skipped = Objects.checkIndex(position, size + 1);
                var cursor = new Cursor();
                for (int i = 0; i < skipped; i++) {
                    cursor.next();
                }
                return cursor;
            }

            @Override
            public int size() {
                return size;
            }
        };
    }

    /// Returns a view of the entries that supports addition and removal.
    public Set<E> valuesSet() {
        var entries = this;
        return new AbstractSet<>() {
            @Override
            public Iterator<E> iterator() {
                return entries.iterator();
            }

            @Override
            public int size() {
                return entries.size();
            }

            @Override
            public boolean add(E entry) {
                return entries.add(entry);
            }

            @Override
            public boolean contains(Object key) {
                return entries.contains(key);
            }

            @Override
            public boolean remove(Object key) {
                return entries.remove(key);
            }

            @Override
            public void clear() {
                entries.clear();
            }
        };
    }

    /// Returns whether the other collection has equal entries in the same order.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ImplicitLinkedHashCollection<?> entries
                && valuesList().equals(entries.valuesList());
    }

    @Override
    public int hashCode() {
        return valuesList().hashCode();
    }

    /// Returns the entries that have the key of `key`, in the order in which they were added.
    final List<E> matches(@Nullable Object key) {
        var matches = new ArrayList<>(candidates(key));
        matches.removeIf(entry -> !entry.elementKeysAreEqual(key));
        return matches;
    }

    private @Nullable E firstMatch(@Nullable Object key) {
        for (var entry : candidates(key)) {
            if (entry.elementKeysAreEqual(key)) {
                return entry;
            }
        }
        return null;
    }

    private List<E> candidates(@Nullable Object key) {
        if (key == null || size == 0) {
            return List.of();
        }
        var byHash = index;
        if (byHash == null) {
            byHash = new HashMap<>();
            for (var entry : this) {
                addTo(byHash, entry);
            }
            index = byHash;
        }
        return byHash.getOrDefault(key.hashCode(), List.of());
    }

    private static <E> void addTo(Map<Integer, List<E>> byHash, E entry) {
        byHash.computeIfAbsent(entry.hashCode(), _ -> new ArrayList<>(1)).add(entry);
    }

    @SuppressWarnings("ReferenceEquality") // Different entries can be equal.
    private static int positionOf(@Nullable Object entry, List<?> entries) {
        for (int i = 0; i < entries.size(); i++) {
            if (entries.get(i) == entry) {
                return i;
            }
        }
        return -1;
    }

    private E at(int slot) {
        return Objects.requireNonNull(slots.get(slot));
    }

    private int slotOf(E entry) {
        return entry.prev() == END ? first : at(entry.prev()).next();
    }

    private void linkLast(int slot) {
        var entry = at(slot);
        entry.setPrev(last);
        entry.setNext(END);
        if (last == END) {
            first = slot;
        } else {
            at(last).setNext(slot);
        }
        last = slot;
    }

    private void unlink(E entry) {
        if (entry.prev() == END) {
            first = entry.next();
        } else {
            at(entry.prev()).setNext(entry.next());
        }
        if (entry.next() == END) {
            last = entry.prev();
        } else {
            at(entry.next()).setPrev(entry.prev());
        }
        entry.setPrev(INVALID_INDEX);
        entry.setNext(INVALID_INDEX);
    }

    private void removeAt(int slot) {
        var entry = at(slot);
        unlink(entry);
        slots.set(slot, null);
        if (freeSlots == null) {
            freeSlots = new ArrayDeque<>();
        }
        freeSlots.push(slot);
        size--;
        var byHash = index;
        if (byHash == null) {
            return;
        }
        var bucket = byHash.getOrDefault(entry.hashCode(), List.of());
        int position = positionOf(entry, bucket);
        if (position < 0) {
            // The entry's key has changed since it was indexed.
            index = null;
        } else if (bucket.size() == 1) {
            byHash.remove(entry.hashCode());
        } else {
            bucket.remove(position);
        }
    }

    private final class Cursor implements ListIterator<E> {
        private int nextSlot = first;
        private int nextPosition;
        private int returnedSlot = END;

        @Override
        public boolean hasNext() {
            return nextSlot != END;
        }

        @Override
        public E next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            var entry = at(nextSlot);
            returnedSlot = nextSlot;
            nextSlot = entry.next();
            nextPosition++;
            return entry;
        }

        @Override
        public boolean hasPrevious() {
            return nextPosition > 0;
        }

        @Override
        public E previous() {
            if (!hasPrevious()) {
                throw new NoSuchElementException();
            }
            nextSlot = nextSlot == END ? last : at(nextSlot).prev();
            returnedSlot = nextSlot;
            nextPosition--;
            return at(nextSlot);
        }

        @Override
        public int nextIndex() {
            return nextPosition;
        }

        @Override
        public int previousIndex() {
            return nextPosition - 1;
        }

        @Override
        public void remove() {
            if (returnedSlot == END) {
                throw new IllegalStateException("the iterator has no current entry");
            }
            if (returnedSlot == nextSlot) {
                nextSlot = at(nextSlot).next();
            } else {
                nextPosition--;
            }
            removeAt(returnedSlot);
            returnedSlot = END;
        }

        @Override
        public void set(E entry) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void add(E entry) {
            throw new UnsupportedOperationException();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.NoSuchElementException;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Queues the waiting items of several owners, and serves the owners in turn. An owner's first item
/// thus waits for one item of each other owner, however many those have queued.
///
/// An owner joins the end of the rotation with its first item, returns to the end whenever it is
/// served, and leaves with its last item. Each client id of an address is a separate owner. To give
/// an address one turn, pass [ResourceOwner#withoutClientId].
///
/// The queue has no size limit, so the caller must bound what an owner adds. Not thread-safe.
///
/// @param <T> the type of the items
public final class OwnerQueue<T> {

    private final Supplier<SequencedCollection<T>> newItems;

    /// The items by owner, in the order of the turns. No collection is empty.
    private final SequencedMap<ResourceOwner, SequencedCollection<T>> rotation =
            new LinkedHashMap<>();

    private int size;

    private OwnerQueue(Supplier<SequencedCollection<T>> newItems) {
        this.newItems = newItems;
    }

    /// Returns a queue in which each owner's items keep their order of arrival, and may be equal.
    /// [#remove] scans the owner's items.
    public static <T> OwnerQueue<T> fifo() {
        return new OwnerQueue<>(ArrayDeque::new);
    }

    /// Like [#fifo], but [#remove] takes constant time, and adding an item that the owner already
    /// has does nothing.
    public static <T> OwnerQueue<T> distinctFifo() {
        return new OwnerQueue<>(LinkedHashSet::new);
    }

    /// Returns a queue in which each owner's least item is its first. Adding an item that is equal
    /// by `order` to one of the owner's does nothing.
    public static <T> OwnerQueue<T> sortedBy(Comparator<? super T> order) {
        return new OwnerQueue<>(() -> new TreeSet<>(order));
    }

    /// Adds an item. An owner that is already waiting keeps its place in the rotation.
    public void add(ResourceOwner owner, T item) {
        if (rotation.computeIfAbsent(owner, _ -> newItems.get()).add(item)) {
            size++;
        }
    }

    /// Returns the owner that has the next turn.
    ///
    /// @throws NoSuchElementException if the queue is empty
    public ResourceOwner nextOwner() {
        return rotation.sequencedKeySet().getFirst();
    }

    /// Returns an owner's first item without removing it.
    ///
    /// @throws NoSuchElementException if the owner has none
    public T firstOf(ResourceOwner owner) {
        return itemsOf(owner).getFirst();
    }

    /// Serves the owner that has the next turn; see [#take]. Returns null if the queue is empty.
    public @Nullable T poll() {
        return isEmpty() ? null : take(nextOwner());
    }

    /// Serves an owner, even out of turn: removes its first item, and moves it to the end of the
    /// rotation.
    ///
    /// @throws NoSuchElementException if the owner has no item
    public T take(ResourceOwner owner) {
        var items = itemsOf(owner);
        var first = items.removeFirst();
        size--;
        if (items.isEmpty()) {
            rotation.remove(owner);
        } else {
            rotation.putLast(owner, items);
        }
        return first;
    }

    /// Withdraws an item, and returns whether it was waiting. The owner keeps its place in the
    /// rotation if it has other items.
    public boolean remove(ResourceOwner owner, T item) {
        var items = rotation.get(owner);
        if (items == null || !items.remove(item)) {
            return false;
        }
        size--;
        if (items.isEmpty()) {
            rotation.remove(owner);
        }
        return true;
    }

    /// Gives an owner the next turn.
    ///
    /// @throws NoSuchElementException if the owner has no item
    public void moveToFront(ResourceOwner owner) {
        rotation.putFirst(owner, itemsOf(owner));
    }

    /// Moves an owner to the end of the rotation without serving it.
    ///
    /// @throws NoSuchElementException if the owner has no item
    public void moveToEnd(ResourceOwner owner) {
        rotation.putLast(owner, itemsOf(owner));
    }

    /// Returns a read-only view of the owners that have items, in the order of their turns.
    public SequencedSet<ResourceOwner> owners() {
        return Collections.unmodifiableSequencedSet(rotation.sequencedKeySet());
    }

    /// Returns the number of owners that have items.
    public int ownerCount() {
        return rotation.size();
    }

    /// Returns the number of an owner's items.
    public int sizeOf(ResourceOwner owner) {
        var items = isEmpty() ? null : rotation.get(owner);
        return items == null ? 0 : items.size();
    }

    /// Returns the number of items of all owners.
    public int size() {
        return size;
    }

    /// Returns whether no owner has an item.
    public boolean isEmpty() {
        return size == 0;
    }

    private SequencedCollection<T> itemsOf(ResourceOwner owner) {
        var items = rotation.get(owner);
        if (items == null) {
            throw new NoSuchElementException("no item of " + owner + " is waiting");
        }
        return items;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.stream.Stream;

/// Compares [OwnerQueue] with a list of items and a list of turns, in random sequences of
/// operations.
class OwnerQueueTest {

    private static final int STEPS = 500;

    private static final ResourceOwner ALICE = ResourceOwner.user("alice");
    private static final ResourceOwner BOB = ResourceOwner.user("bob");
    private static final List<ResourceOwner> OWNERS =
            List.of(
                    ALICE,
                    BOB,
                    ResourceOwner.address("10.0.0.1", ""),
                    ResourceOwner.address("10.0.0.1", "reports"));

    private enum Order {
        FIFO,
        DISTINCT_FIFO,
        SORTED
    }

    private record Item(ResourceOwner owner, int value) {}

    private final List<Item> items = new ArrayList<>();
    private final List<ResourceOwner> turns = new ArrayList<>();

    @Test
    void ownerWaitsForOnlyOneItemOfAnother() {
        var queue = OwnerQueue.<String>fifo();
        Stream.of("a1", "a2", "a3").forEach(item -> queue.add(ALICE, item));
        queue.add(BOB, "b1");

        assertThat(Stream.generate(queue::poll).limit(5))
                .containsExactly("a1", "b1", "a2", "a3", null);
    }

    @Test
    void ownerWithoutItemsCannotBeServedOrEnterTheRotation() {
        var queue = OwnerQueue.<String>fifo();

        for (var operation :
                List.<Runnable>of(
                        queue::nextOwner,
                        () -> queue.firstOf(ALICE),
                        () -> queue.take(ALICE),
                        () -> queue.moveToFront(ALICE),
                        () -> queue.moveToEnd(ALICE))) {
            assertThatExceptionOfType(NoSuchElementException.class).isThrownBy(operation::run);
        }
        assertThat(queue.owners()).isEmpty();
    }

    /// A tenant that leaves the rotation changes the order of the others, so that one is postponed
    /// repeatedly: <https://github.com/grafana/mimir/pull/15606>
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void fifoAgreesWithTheModel(long seed) {
        compare(OwnerQueue.fifo(), Order.FIFO, new Random(seed));
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 5, 6})
    void distinctFifoAgreesWithTheModel(long seed) {
        compare(OwnerQueue.distinctFifo(), Order.DISTINCT_FIFO, new Random(seed));
    }

    @ParameterizedTest
    @ValueSource(longs = {7, 8, 9})
    void sortedQueueAgreesWithTheModel(long seed) {
        compare(OwnerQueue.sortedBy(Comparator.naturalOrder()), Order.SORTED, new Random(seed));
    }

    private void compare(OwnerQueue<Integer> queue, Order order, Random random) {
        for (int step = 0; step < STEPS; step++) {
            var item = new Item(OWNERS.get(random.nextInt(OWNERS.size())), random.nextInt(5));
            var owner = item.owner();
            // An owner without items can only add, poll or remove.
            switch (random.nextInt(turns.contains(owner) ? 8 : 5)) {
                case 0, 1, 2 -> {
                    queue.add(owner, item.value());
                    addToModel(item, order);
                }
                case 3 -> {
                    var expected = turns.isEmpty() ? null : takeFromModel(turns.getFirst());
                    assertThat(queue.poll()).isEqualTo(expected);
                }
                case 4 ->
                        assertThat(queue.remove(owner, item.value())).isEqualTo(items.remove(item));
                case 5 -> assertThat(queue.take(owner)).isEqualTo(takeFromModel(owner));
                case 6 -> {
                    queue.moveToFront(owner);
                    turns.remove(owner);
                    turns.addFirst(owner);
                }
                default -> {
                    queue.moveToEnd(owner);
                    turns.remove(owner);
                    turns.addLast(owner);
                }
            }
            turns.removeIf(each -> itemsOf(each).isEmpty());
            assertAgreesWithModel(queue);
        }
    }

    private void addToModel(Item item, Order order) {
        if (order == Order.FIFO || !items.contains(item)) {
            items.add(item);
        }
        if (order == Order.SORTED) {
            items.sort(Comparator.comparingInt(Item::value));
        }
        if (!turns.contains(item.owner())) {
            turns.add(item.owner());
        }
    }

    private Integer takeFromModel(ResourceOwner owner) {
        var first = itemsOf(owner).getFirst();
        items.remove(first);
        turns.remove(owner);
        turns.addLast(owner);
        return first.value();
    }

    private List<Item> itemsOf(ResourceOwner owner) {
        return items.stream().filter(item -> item.owner().equals(owner)).toList();
    }

    private void assertAgreesWithModel(OwnerQueue<Integer> queue) {
        assertThat(List.copyOf(queue.owners())).isEqualTo(turns);
        assertThat(queue.ownerCount()).isEqualTo(turns.size());
        assertThat(queue.size()).isEqualTo(items.size());
        assertThat(queue.isEmpty()).isEqualTo(items.isEmpty());
        for (var owner : OWNERS) {
            assertThat(queue.sizeOf(owner)).isEqualTo(itemsOf(owner).size());
        }
        for (var owner : turns) {
            assertThat(queue.firstOf(owner)).isEqualTo(itemsOf(owner).getFirst().value());
        }
    }
}

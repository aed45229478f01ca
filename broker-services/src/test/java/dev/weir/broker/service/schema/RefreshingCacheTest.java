// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Tests [RefreshingCache] with a registry whose responses the test sends.
class RefreshingCacheTest {
    private static final ResourceOwner ALICE = ResourceOwner.user("alice");

    private final LinkedBlockingQueue<CompletableFuture<Optional<String>>> requests =
            new LinkedBlockingQueue<>();
    private final AtomicLong nowNs = new AtomicLong();
    private final ParentMemoryBudget heap = new ParentMemoryBudget(80);
    private final RefreshingCache<Integer, String> cache =
            new RefreshingCache<>(
                    10, heap, Clock.of(nowNs::get, () -> 0), _ -> send(), String::length);

    private CompletableFuture<Optional<String>> send() {
        var request = new CompletableFuture<Optional<String>>();
        requests.add(request);
        return request;
    }

    @Test
    void entriesAreReservedAndYieldToOtherReservations() {
        assertThat(heap.unreservedBytes()).isEqualTo(80);
        put(ALICE, 1);
        put(ALICE, 2);
        int entryBytes = cache.peek(1).length();
        assertThat(heap.unreservedBytes()).isEqualTo(80 - 2 * entryBytes);

        new HeapReservation(heap).resize(70 - 2 * entryBytes);
        put(ALICE, 3);

        assertThat(cache.peek(1)).isNull();
        cache.invalidate((_, _) -> true);
        assertThat(heap.reservableBytes()).isEqualTo(2 * entryBytes);
    }

    @Test
    void requestsInFlightDoNotGrowWithTheNumberOfUsers() {
        for (int i = 0; i <= RefreshingCache.MAX_REQUESTS; i++) {
            var _ = cache.load(ResourceOwner.user("user-" + i), i);
        }

        assertThat(requests).hasSize(RefreshingCache.MAX_REQUESTS);
    }

    @Test
    void loadsShareOnlyARequestThatIsSentAfterThem() throws InterruptedException {
        var first = cache.load(ALICE, 1);
        var second = cache.load(ALICE, 1);
        var third = cache.load(ALICE, 1);

        requests.take().complete(Optional.empty());
        assertThat(first.join()).isEmpty();
        assertThat(second).isNotDone();
        requests.take().complete(Optional.of("a"));

        assertThat(List.of(second.join(), third.join())).containsOnly(Optional.of("a"));
        assertThat(requests).isEmpty();
    }

    @Test
    void refreshKeepsAnEntryOnFailureAndDropsItOnAbsence() {
        put(ALICE, 1);
        assertThat(cache.get(1)).isNotNull();
        assertThat(requests).isEmpty();

        nowNs.addAndGet(TimeUnit.MINUTES.toNanos(1));
        assertThat(cache.getIfRecent(1)).isNull();
        assertThat(cache.get(1)).isNotNull();
        requests.remove().completeExceptionally(SchemaErrors.timedOut());
        assertThat(cache.getIfRecent(1)).isNotNull();

        nowNs.addAndGet(TimeUnit.MINUTES.toNanos(1));
        assertThat(cache.get(1)).isNotNull();
        requests.remove().complete(Optional.empty());
        assertThat(cache.get(1)).isNull();
    }

    @Test
    void responseFromBeforeAnInvalidationIsNotCached() {
        var _ = cache.load(ALICE, 1);
        cache.invalidate((_, value) -> value.equals("a"));
        requests.remove().complete(Optional.of("a"));

        assertThat(cache.get(1)).isNull();
    }

    @Test
    void fullCacheEvictsFromTheLargestOwner() {
        put(ALICE, 0);
        IntStream.rangeClosed(1, 20).forEach(key -> put(ResourceOwner.user("mallory"), key));

        assertThat(IntStream.rangeClosed(0, 20).filter(key -> cache.get(key) != null))
                .containsExactly(0, 17, 18, 19, 20);
    }

    private void put(ResourceOwner owner, int key) {
        var _ = cache.load(owner, key);
        requests.remove().complete(Optional.of("ab"));
    }
}

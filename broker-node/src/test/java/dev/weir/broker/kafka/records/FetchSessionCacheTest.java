// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

/// Tests the eviction policy and the size limits of [FetchSessionCache], with a manual clock.
class FetchSessionCacheTest {

    private static final long MINUTE_MS = 60_000;
    private static final Principal OWNER = new Principal.SuperUser("admin");

    /// A super user may use all of the cache.
    private static final RequestContext CALLER = caller(OWNER);

    private long nowMs;
    private final FetchSessionCache sessions = cache(2);

    @Test
    void fullCacheEvictsOnlyIdleSessions() {
        var first = sessions.open(CALLER, true, 1);
        nowMs = MINUTE_MS;
        var second = sessions.open(CALLER, true, 1);

        assertThat(sessions.open(CALLER, true, 1)).isNull();

        nowMs = 2 * MINUTE_MS + 1;
        assertThat(sessions.open(CALLER, true, 1)).isNotNull();
        assertThat(sessions.find(first.id(), OWNER)).isNull();
        assertThat(sessions.find(second.id(), OWNER)).isSameAs(second);
    }

    @Test
    void onlyOwnerFindsSession() {
        var session = sessions.open(caller(new Principal.User("alice")), true, 1);

        assertThat(sessions.find(session.id(), new Principal.User("mallory"))).isNull();
        assertThat(sessions.find(session.id(), new Principal.User("alice"))).isSameAs(session);
    }

    @Test
    void activeSessionIsNotEvicted() {
        var first = sessions.open(CALLER, true, 1);
        nowMs = MINUTE_MS;
        sessions.open(CALLER, true, 1);
        nowMs = 2 * MINUTE_MS;
        assertThat(sessions.advance(first, 1)).isTrue();
        assertThat(sessions.advance(first, 1)).isFalse();
        nowMs = 2 * MINUTE_MS + 1;

        assertThat(sessions.open(CALLER, true, 1)).isNull();
        assertThat(sessions.find(first.id(), OWNER)).isSameAs(first);
    }

    @Test
    void rejectsSessionsBeyondTotalPartitionLimit() {
        var first = sessions.open(CALLER, true, 60);

        assertThat(sessions.open(CALLER, true, 41)).isNull();
        sessions.close(first.id());
        assertThat(sessions.open(CALLER, true, 41)).isNotNull();
    }

    @Test
    void closesASessionThatGrowsBeyondTheTotalNumberOfPartitions() {
        var kept = sessions.open(CALLER, true, 60);
        var growing = sessions.open(CALLER, true, 1);

        assertThat(sessions.resize(growing, 40)).isTrue();
        assertThat(sessions.resize(growing, 41)).isFalse();
        assertThat(sessions.find(growing.id(), OWNER)).isNull();
        assertThat(sessions.find(kept.id(), OWNER)).isSameAs(kept);
    }

    @Test
    void oneUserCannotTakeAllSessionsOrAllPartitions() {
        var cache = cache(10);
        var greedy = caller(new Principal.User("greedy"));
        assertThat(cache.open(greedy, true, 81)).isNull();
        for (int i = 0; i < 8; i++) {
            assertThat(cache.open(greedy, true, 9)).isNotNull();
        }

        assertThat(cache.open(greedy, true, 1)).isNull();
        assertThat(cache.open(caller(new Principal.User("alice")), true, 20)).isNotNull();
    }

    private FetchSessionCache cache(int maxSessions) {
        var memory = new MemoryBudget(100L * FetchSessionCache.PARTITION_BYTES);
        return new FetchSessionCache(
                null, maxSessions, memory, Clock.of(() -> nowMs * 1_000_000, () -> 0));
    }

    private static RequestContext caller(Principal principal) {
        return RequestContext.ofConnection(principal, "kafka", null, RequestContext.Source.CLIENT);
    }
}

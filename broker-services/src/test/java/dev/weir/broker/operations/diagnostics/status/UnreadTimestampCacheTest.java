// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Tests which timestamps [UnreadTimestampCache] looks up when it may look up only two at a time.
class UnreadTimestampCacheTest {

    private final List<RecordPosition> lookups = new ArrayList<>();
    private final UnreadTimestampCache cache = new UnreadTimestampCache(this::lookUp, 2);

    private CompletableFuture<Map<RecordPosition, Long>> lookUp(List<RecordPosition> positions) {
        lookups.addAll(positions);
        return CompletableFuture.completedFuture(
                positions.stream().collect(Collectors.toMap(each -> each, RecordPosition::offset)));
    }

    private static RecordPosition at(long offset) {
        return new RecordPosition(new TopicIdPartition(new UUID(1, 1), 0), offset);
    }

    @Test
    void busyGroupsDoNotHideAStuckOne() {
        var stuck = at(1);

        assertThat(cache.refresh(List.of(at(10), at(20), stuck)).join())
                .containsOnlyKeys(at(10), at(20));
        assertThat(cache.refresh(List.of(at(11), at(21), stuck)).join()).containsKey(stuck);
        assertThat(cache.refresh(List.of(at(12), at(22), stuck)).join()).hasSize(3);

        assertThat(lookups).hasSize(6).containsOnlyOnce(stuck);
        assertThat(cache.known()).containsOnlyKeys(at(12), at(22), stuck);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static dev.weir.remote.log.TieredPartition.KEYS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

class TopicPurgeTest {

    private final TieredPartition partition = new TieredPartition();

    private TopicPurge purge(long maxVersion, long deletedMs) {
        return new TopicPurge(
                partition.store,
                KEYS.formationId(),
                KEYS.partition().topicId(),
                maxVersion,
                deletedMs);
    }

    @Test
    void isDoneOnlyAfterAnEmptyListing() {
        partition.upload(20);
        var purge = purge(Long.MAX_VALUE, 0);
        assertThat(purge.run(() -> false)).isEqualTo(new TopicPurge.Outcome.Incomplete());
        partition.assertStoresExactly(0, 20);
        assertThat(purge.run(() -> true)).isEqualTo(new TopicPurge.Outcome.Incomplete());
        assertThat(partition.store.objects()).isEmpty();
        assertThat(purge.run(() -> true)).isEqualTo(new TopicPurge.Outcome.Done());
    }

    @Test
    void tombstoneAndLeaderKeepToTheirVersionsAfterTieringIsEnabledAgain() {
        partition.upload(20);
        var old = Set.copyOf(partition.store.objects().keySet());
        partition.state = RemoteLogState.empty(2);
        partition.tombstoneVersion = 2;
        partition.localStart = 10;
        partition.advance(60_000);
        assertThat(partition.store.objects().keySet()).containsAll(old);
        purge(2, 0).run(() -> true);
        partition.assertStoresExactly(10, 20);
    }

    @Test
    void keepsObjectsThatAnotherClusterUses() {
        partition.upload(60);
        partition.advance(60_000);
        assertThat(purge(2, 0).run(() -> true)).isInstanceOf(TopicPurge.Outcome.InUse.class);
        // The store reports the time 0 for each write.
        assertThat(purge(Long.MAX_VALUE, -Duration.ofHours(2).toMillis()).run(() -> true))
                .isInstanceOf(TopicPurge.Outcome.InUse.class);
        partition.assertStoresExactly(0, 60);
    }

    @Test
    void keepsObjectsIfANewerManifestOrPageIsUnreadable() {
        partition.upload(60);
        partition.advance(60_000);

        for (var kind : List.of(ObjectKind.PAGE, ObjectKind.MANIFEST)) {
            partition
                    .store
                    .objects()
                    .replaceAll(
                            (key, bytes) ->
                                    key.startsWith(KEYS.prefix(kind)) ? new byte[1] : bytes);
            assertThat(purge(2, 0).run(() -> true)).isInstanceOf(TopicPurge.Outcome.InUse.class);
        }
    }

    @Test
    void leaderCollectsTheObjectsOfARemovedTombstoneAndBeginsWithManifests() {
        partition.upload(20);
        partition.state = RemoteLogState.empty(2);
        partition.tombstoneVersion = 2;
        partition.localStart = 10;
        partition.advance(600_000);
        var deleted = new ArrayList<String>();
        partition.store.beforeRequest(
                (operation, key) -> {
                    if (operation == StoreOperation.DELETE) {
                        deleted.add(key);
                    }
                });

        partition.tombstoneVersion = 0;
        partition.advance(30_000);

        partition.assertStoresExactly(10, 20);
        assertThat(deleted.getFirst()).startsWith(KEYS.prefix(ObjectKind.MANIFEST));
    }
}

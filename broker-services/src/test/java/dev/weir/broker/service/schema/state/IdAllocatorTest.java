// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.metadata.controller.core.SchemaRegistryConfig;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.ConfigSet;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Tests the choice of schema ids across restarts, restored snapshots and wrong clocks.
class IdAllocatorTest {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private record Snapshot(ClusterImage image, RegistryState state) {}

    private ClusterImage image = ClusterImage.EMPTY;
    private RegistryState state = RegistryState.EMPTY;
    private IdBlock block = IdBlock.NONE;
    private long wallMs = 20_000 * DAY_MS;
    private long uptimeMs;
    private final IdAllocator allocator = new IdAllocator(() -> uptimeMs, new Random(1));

    @Test
    void burstsGetConsecutiveIdsInANewClusterAndAfterARestart() {
        for (int i = 0; i < 2_000; i++) {
            assertThat(reserve()).isEqualTo(1 + 100 * i);
        }
        restart();
        int first = reserve();
        for (int i = 1; i < 1_000; i++) {
            assertThat(reserve()).isEqualTo(first + 100 * i);
        }
    }

    @Test
    void idsIncreaseWhicheverSnapshotIsRestored() {
        var random = new Random(2);
        var snapshots = new ArrayList<Snapshot>();
        reserve();
        for (int i = 0; i < 500; i++) {
            int lastId = block.lastId();
            snapshots.add(new Snapshot(image, state));
            restore(snapshots.get(random.nextInt(snapshots.size())));
            int blocks = 1 + random.nextInt(5);
            advance(blocks * 100_000L + random.nextInt(2_000));
            for (int j = 0; j < blocks; j++) {
                assertThat(reserve()).isGreaterThan(lastId);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -30_000, -10, 5_000, 3_000_000})
    void restoresDifferWithoutAUsableClock(long errorDays) {
        var empty = new Snapshot(image, state);
        var firstIds = new ArrayList<>(List.of(reserve()));
        var used = new Snapshot(image, state);
        wallMs += errorDays * DAY_MS;

        for (var snapshot : List.of(empty, empty, used, used)) {
            restore(snapshot);
            int first = reserve();
            assertThat(firstIds).allMatch(each -> Math.abs(each - first) >= 100);
            assertThat(first).isBetween(100_001, 3_000_000);
            firstIds.add(first);
        }
    }

    @Test
    void clockThatKeepsJumpingLeavesIds() {
        var random = new Random(3);
        for (int i = 0; i < 10_000; i++) {
            int lastId = block.lastId();
            wallMs += random.nextLong(-1_000, 1_000) * DAY_MS;
            restart();
            advance(DAY_MS);
            assertThat(reserve()).isBetween(lastId + 1, 1_901_000_000);
        }
    }

    @Test
    void restartsUseOneIdPerSecondForFiftyYears() {
        reserve();
        for (int days = 0; days < 50 * 365; days += 30) {
            int reportedId = IdAllocator.highestId(state, image, wallMs);
            restart();
            advance(30 * DAY_MS);
            assertThat(reserve()).isEqualTo(100_101 + days * 86_400).isLessThan(reportedId);
        }
    }

    @Test
    void quorumRecoverySkipsIdsOnce() {
        reserve();
        startAt(RecoveryEpoch.nextFirstOffset(0));
        advance(100 * DAY_MS);
        assertThat(reserve()).isEqualTo(1_000_101);

        block = IdBlock.NONE;
        assertThat(reserve()).isEqualTo(1_000_201);
    }

    /// Reserves a block, and returns its first id.
    private int reserve() {
        block = allocator.next(state, image, block, 0, wallMs);
        var command = SchemaRegistryConfig.reservation(block.lastId(), block.originSeconds());
        for (var change : command.changes().entrySet()) {
            var set =
                    new ConfigSet(
                            new ConfigScope.Cluster(),
                            change.getKey(),
                            change.getValue().orElseThrow());
            image = image.with(List.of(set));
        }
        assertThat(SchemaConfigKeys.ID_ORIGIN.validate(Long.toString(block.originSeconds())))
                .isEmpty();
        state = state.with(block.counterRecords(state));
        return (int) block.nextId(state);
    }

    private void advance(long durationMs) {
        wallMs += durationMs;
        uptimeMs += durationMs;
    }

    private void restore(Snapshot snapshot) {
        image = snapshot.image();
        state = snapshot.state();
        restart();
    }

    private void restart() {
        startAt(image.offset());
    }

    private void startAt(long offset) {
        var brokers = new BrokersImage(image.brokers().byId(), 1, image.brokers().memberships());
        image =
                new ClusterImage(
                        offset,
                        image.activation(),
                        image.features(),
                        image.topics(),
                        brokers,
                        image.configs(),
                        image.security(),
                        0);
        block = IdBlock.NONE;
        uptimeMs = 0;
    }
}

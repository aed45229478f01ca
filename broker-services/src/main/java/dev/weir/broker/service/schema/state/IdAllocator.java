// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.common.config.SchemaConfigKeys.ID_BLOCK_SIZE;
import static dev.weir.common.config.SchemaConfigKeys.MAX_SKIPPED_ID;

import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.metadata.controller.core.SchemaRegistryConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// Chooses the next block of schema ids, and skips the ids that the cluster may have forgotten.
///
/// If all disks are restored from snapshots, the cluster forgets the ids that it has assigned
/// since, but clients still cache them. Nodes cannot tell that from a restart, and only the time is
/// not rolled back. The *id clock* therefore counts one id per second, from an origin that is
/// stored with each reservation (ADR 0063):
///
/// - No block ends above the id clock.
/// - A coordinator's first block starts above the value that the id clock had when its node
///   started, and thus above the blocks of all earlier processes.
///
/// If no block satisfies both rules, or the wall clock is implausible, waiting would stop
/// registrations. The allocator instead skips a random number of ids and resets the id clock. A
/// cluster in which no node has restarted cannot have been restored, so it skips nothing.
///
/// No block satisfies both rules when, for example, a burst of registrations has caught up with the
/// id clock. Waiting for the clock would then limit registrations to one per second. The reset
/// moves the id clock to a value above the new block. A rollback would undo this reset too, so the
/// skip has a random length, which makes choosing the same ids again unlikely.
///
/// After a rollback, the protection of a forgotten id depends on when it was assigned:
///
/// - Ids that were assigned between the snapshot and the next reset are never assigned again, if
///   the wall clock is correct and the old nodes stopped before the restored ones started.
/// - Ids that were assigned after that reset are protected only by the random skip. Runs of *m*
///   forgotten and *n* new ids overlap with a probability of at most about (*m* + *n*) / 1,855,000.
/// - Ids that an import has chosen are not protected.
///
/// A coordinator skips ahead to the id clock for its first block, so a wall clock that is far ahead
/// could use up all remaining ids. Each such skip, like each random skip, is therefore limited to a
/// fraction of the ids that remain below 1,900,000,000. The id clock normally reaches that number
/// after about 60 years. The 247 million ids above it are assigned without either kind of skip.
///
/// Not thread-safe: used only on the coordinator thread.
public final class IdAllocator {

    /// A quorum recovery can undo reservations. Each one therefore skips this many ids.
    private static final int RECOVERY_GAP = 1_000_000;

    /// The lead of the id clock after a reset, which leaves consecutive ids for a burst.
    private static final int BURST_IDS = 100_000;

    /// The id clock is implausible if it would skip more than this fraction, at first 3.7 years.
    private static final int CLOCK_SKIP_DIVISOR = 16;

    /// The fraction that bounds a random skip, at first 1,855,000 ids.
    private static final int RANDOM_SKIP_DIVISOR = 1_024;

    /// Keeps [#highestId], and thus the schema file of a backup, from changing every second.
    private static final int REPORTED_ID_STEP = 1_000_000;

    private final LongSupplier uptimeMs;
    private final RandomGenerator random;

    /// @param uptimeMs returns the monotonic time since this node started
    /// @param random must not repeat the values of an earlier process
    public IdAllocator(LongSupplier uptimeMs, RandomGenerator random) {
        this.uptimeMs = uptimeMs;
        this.random = random;
    }

    /// Returns the block to reserve next. Throws `REGISTRY_FULL` if no ids are left.
    ///
    /// @param current the coordinator's block, or [IdBlock#NONE]
    /// @param floorId the block must start above this id
    IdBlock next(
            RegistryState state, ClusterImage image, IdBlock current, int floorId, long wallMs) {
        boolean mayBeRestored = image.brokers().hasFormerRegistrations();
        long afterId = Math.max(floorId, usedUpTo(state, image));
        long clockId = clockId(image, afterId, wallMs).orElse(0L);
        if (mayBeRestored && current.equals(IdBlock.NONE)) {
            afterId = Math.max(afterId, clockId - seconds(uptimeMs.getAsLong()));
        }
        if (afterId + ID_BLOCK_SIZE > clockId) {
            long maxSkip = skippableIds(afterId) / RANDOM_SKIP_DIVISOR;
            long burstIds = Math.min(BURST_IDS, maxSkip);
            if (mayBeRestored) {
                // The fixed part passes the first ids of a registry that the snapshot predates.
                afterId += burstIds + random.nextLong(maxSkip + 1);
            }
            clockId = afterId + ID_BLOCK_SIZE + burstIds;
        }
        long lastId = afterId + ID_BLOCK_SIZE;
        if (lastId > Integer.MAX_VALUE) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "the schema registry has assigned or skipped all of its 32-bit ids");
        }
        long epoch = Math.max(RecoveryEpoch.of(image.offset()), state.counter().recoveryEpoch());
        return new IdBlock((int) lastId, epoch, seconds(wallMs) - clockId);
    }

    /// Returns an upper bound of the assigned ids and the id clock, or 0 if there is no sign of any
    /// id.
    static int highestId(RegistryState state, ClusterImage image, long wallMs) {
        if (reservedId(state, image) == 0) {
            return 0;
        }
        long usedId = usedUpTo(state, image);
        long steps = Math.ceilDiv(clockId(image, usedId, wallMs).orElse(0L), REPORTED_ID_STEP);
        return (int) Math.min(Math.max(usedId, steps * REPORTED_ID_STEP), Integer.MAX_VALUE);
    }

    /// Returns the end of the reserved ids, including those that quorum recoveries may have lost.
    static long usedUpTo(RegistryState state, ClusterImage image) {
        long recoveries = RecoveryEpoch.of(image.offset()) - state.counter().recoveryEpoch();
        return reservedId(state, image) + RECOVERY_GAP * Math.max(0, recoveries);
    }

    private static long reservedId(RegistryState state, ClusterImage image) {
        return Math.max(
                SchemaRegistryConfig.reservedId(image),
                Math.max(state.counter().highestId(), state.lastId()));
    }

    /// Returns the id clock, or empty if it has no origin or is implausibly far above `usedId`.
    private static Optional<Long> clockId(ClusterImage image, long usedId, long wallMs) {
        return SchemaRegistryConfig.idOriginSeconds(image)
                .map(origin -> seconds(wallMs) - origin)
                .filter(id -> id - usedId <= skippableIds(usedId) / CLOCK_SKIP_DIVISOR);
    }

    private static long skippableIds(long usedId) {
        return Math.max(0, MAX_SKIPPED_ID - usedId);
    }

    private static long seconds(long timeMs) {
        return TimeUnit.MILLISECONDS.toSeconds(Math.max(0, timeMs));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.metadata.controller.core.SchemaRegistryConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;

import java.util.List;

/// A range of consecutive schema ids that only one [SchemaShard] may assign.
///
/// Records contain schema ids, so an id that is assigned twice makes consumers misread them. The
/// registry's topic cannot prevent that alone, because it can lose records, as in an unclean
/// election. A shard therefore first reserves a block in the cluster metadata (ADR 0063).
///
/// @param lastId the end of the block, inclusive
/// @param recoveryEpoch the number of quorum recoveries before the reservation
public record IdBlock(int lastId, long recoveryEpoch) {

    /// Contains no id.
    public static final IdBlock NONE = new IdBlock(0, 0);

    /// A quorum recovery can undo reservations. Each one therefore skips this many ids.
    static final int RECOVERY_GAP = 1_000_000;

    /// Returns the block to reserve next. Throws `REGISTRY_FULL` if no ids are left.
    ///
    /// @param floorId the block must start above this id
    static IdBlock next(RegistryState state, ClusterImage image, int floorId) {
        long epoch = Math.max(RecoveryEpoch.of(image.offset()), state.counter().recoveryEpoch());
        long lastId = Math.max(floorId, usedUpTo(state, image)) + SchemaConfigKeys.ID_BLOCK_SIZE;
        if (lastId > Integer.MAX_VALUE) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "the schema registry has assigned or skipped all of its 32-bit ids");
        }
        return new IdBlock((int) lastId, epoch);
    }

    /// Returns an upper bound of all assigned ids, or 0 if there is no sign of any.
    static int highestId(RegistryState state, ClusterImage image) {
        return reservedId(state, image) == 0
                ? 0
                : (int) Math.min(usedUpTo(state, image), Integer.MAX_VALUE);
    }

    private static long usedUpTo(RegistryState state, ClusterImage image) {
        long recoveries = RecoveryEpoch.of(image.offset()) - state.counter().recoveryEpoch();
        return reservedId(state, image) + RECOVERY_GAP * Math.max(0, recoveries);
    }

    private static long reservedId(RegistryState state, ClusterImage image) {
        return Math.max(
                SchemaRegistryConfig.reservedId(image),
                Math.max(state.counter().highestId(), state.lastId()));
    }

    /// Returns the next id to assign, which is above [#lastId] if the block is used up.
    long nextId(RegistryState state) {
        return Math.max(state.lastId(), lastId - SchemaConfigKeys.ID_BLOCK_SIZE) + 1L;
    }

    /// Returns the record that stores this reservation, or none if `state` has it.
    List<SchemaRecord> counterRecords(RegistryState state) {
        return lastId > state.counter().highestId()
                ? List.of(new SchemaRecord.Counter(lastId, recoveryEpoch))
                : List.of();
    }
}

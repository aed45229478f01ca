// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.common.config.SchemaConfigKeys;

import java.util.List;

/// A range of consecutive schema ids that only one [SchemaShard] may assign.
///
/// Records contain schema ids, so an id that is assigned twice makes consumers misread them. The
/// registry's topic cannot prevent that alone, because it can lose records, as in an unclean
/// election. A shard therefore first reserves a block in the cluster metadata (ADR 0063).
///
/// @param lastId the end of the block, inclusive
/// @param recoveryEpoch the number of quorum recoveries before the reservation
/// @param originSeconds the Unix time at which the id clock was 0; see [IdAllocator]
public record IdBlock(int lastId, long recoveryEpoch, long originSeconds) {

    /// Contains no id.
    public static final IdBlock NONE = new IdBlock(0, 0, 0);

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

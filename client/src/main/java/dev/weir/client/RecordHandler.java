// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// Processes records for [Consumer#run]. Called by many threads, but for one partition by one at a
/// time.
@FunctionalInterface
public interface RecordHandler {

    /// Processes some records. They count as processed when this returns.
    ///
    /// @param records of one partition, in offset order, never empty
    void handle(List<ConsumerRecord> records);
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The application callback that processes records for [Consumer#run]. It is called concurrently
/// for different partitions, and sequentially for each partition.
@FunctionalInterface
public interface RecordHandler {

    /// Processes the records of one batch. When this method returns normally, the records count as
    /// processed and their offsets can be committed. An exception stops [Consumer#run], which
    /// rethrows it.
    ///
    /// @param records records of one partition in offset order; never empty
    void handle(List<ConsumerRecord> records);
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The application callback that turns input into output records for [Consumer#transform]. It is
/// called concurrently for different partitions, and sequentially for each partition.
@FunctionalInterface
public interface RecordTransformer {

    /// Returns the records to write for one batch. It can be called again for the same input, but
    /// only one call's result is ever committed. An exception stops [Consumer#transform], which
    /// rethrows it.
    ///
    /// @param records records of one partition in offset order; never empty
    /// @return any number of records for any topics. They and their arrays must not be changed
    ///   afterwards.
    List<ProducerRecord> transform(List<ConsumerRecord> records);
}

// SPDX-License-Identifier: Apache-2.0

/// Handlers for Kafka's data-path APIs: `Produce`, `Fetch`, `ListOffsets`, `OffsetForLeaderEpoch`,
/// `Metadata`, `InitProducerId` and `DescribeProducers`.
///
/// [FetchHandler] passes each request, as an [InFlightFetch], to a [FetchSession] from the
/// [FetchSessionCache]. The session holds one [CachedPartition] for each partition that the client
/// reads.
@NullMarked
package dev.weir.broker.kafka.records;

import org.jspecify.annotations.NullMarked;

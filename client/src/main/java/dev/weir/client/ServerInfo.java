// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The identity, version and protocol limits of a node.
///
/// @param clusterId the ID of the node's cluster
/// @param nodeId the ID of the node that responded
/// @param version the node's Weir version
/// @param features the names of the features that the node supports
/// @param maxBatchBytes the maximum size of a record batch, inclusive
/// @param maxMessageBytes the maximum size of a gRPC message, inclusive
/// @param initialProduceCreditBytes the flow-control credit of a new produce stream, which it may
///   use before its first response
/// @param maxInFlightBatches the maximum number of unacknowledged batches per idempotent producer
///   and partition
/// @param maxFetchCreditBytes the maximum outstanding flow-control credit of a fetch stream
public record ServerInfo(
        String clusterId,
        int nodeId,
        String version,
        List<String> features,
        int maxBatchBytes,
        int maxMessageBytes,
        long initialProduceCreditBytes,
        int maxInFlightBatches,
        long maxFetchCreditBytes) {}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The identity, version and protocol limits of a node.
public sealed interface ServerInfo permits Results.ServerInfoImpl {

    /// Returns the ID of the node's cluster.
    String clusterId();

    /// Returns the ID of the node that responded.
    int nodeId();

    /// Returns the node's Weir version.
    String version();

    /// Returns the names of the features that the node supports.
    List<String> features();

    /// Returns the maximum size of a record batch, inclusive.
    int maxBatchBytes();

    /// Returns the maximum size of a gRPC message, inclusive.
    int maxMessageBytes();

    /// Returns the flow-control credit of a new produce stream, which it may use before its first
    /// response.
    long initialProduceCreditBytes();

    /// Returns the maximum number of unacknowledged batches per idempotent producer and partition.
    int maxInFlightBatches();

    /// Returns the maximum outstanding flow-control credit of a fetch stream.
    long maxFetchCreditBytes();
}

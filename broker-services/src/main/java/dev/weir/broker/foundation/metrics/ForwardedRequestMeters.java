// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// Records the metrics of requests that other nodes forward to this one, without counting anything
/// twice across the cluster.
///
/// Stored and fetched records are counted here. Received requests, errors and streams are counted
/// by the node that the client contacted.
///
/// @param meters this node's meters
public record ForwardedRequestMeters(RequestMeters meters) implements RequestMeters {

    @Override
    public void produced(long records) {
        meters.produced(records);
    }

    @Override
    public void budgetWait() {
        meters.budgetWait();
    }

    @Override
    public void fetched(long bytes) {
        meters.fetched(bytes);
    }

    @Override
    public void skipped(long batches) {
        meters.skipped(batches);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

/// Counts calls that other nodes carry here for their clients, so that the cluster's sum is right:
/// what is stored or read counts where that happens, what a client asked and was refused counts at
/// the node that it asked.
///
/// @param meters the node's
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

// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// States that a range of consecutive transactions of one producer id all committed or all aborted.
/// The transactions are identified by their producer epochs.
///
/// @param firstEpoch the producer epoch of the first transaction in the range
/// @param lastEpoch the producer epoch of the last transaction in the range
/// @param sequence the number of the last commit or abort decision in the range. The decisions of a
///   transactional id are numbered from 1.
/// @param keepsEpoch whether this is one transaction of a legacy client, which continues with the
///   same epoch. Only `sequence` then distinguishes it from the client's other transactions
public record OutcomeRun(
        long producerId,
        short firstEpoch,
        short lastEpoch,
        boolean isCommitted,
        long sequence,
        boolean keepsEpoch) {

    /// Returns whether the run includes the given producer id and epoch.
    public boolean covers(long id, int epoch) {
        return producerId == id && firstEpoch <= epoch && epoch <= lastEpoch;
    }
}

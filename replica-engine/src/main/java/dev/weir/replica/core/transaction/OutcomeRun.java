// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

/// A series of consecutive transactions of one producer id that were either all committed or all
/// aborted. Under KIP-890, each transaction has its own producer epoch, so a range of epochs
/// identifies the transactions.
///
/// @param firstEpoch the producer epoch of the first transaction in the range
/// @param lastEpoch the producer epoch of the last transaction in the range
/// @param sequence the sequence number of the last transaction's outcome. The commits and aborts of
///   each transactional id are numbered from 1
/// @param keepsEpoch whether the client uses the older protocol, in which successive transactions
///   have the same epoch. The range is then a single transaction, identified by `sequence`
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

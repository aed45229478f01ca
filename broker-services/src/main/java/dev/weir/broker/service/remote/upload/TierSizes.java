// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

/// The sizes of one or more tiered partitions at their leader.
///
/// @param backlogBytes an estimate of the decided records that are not uploaded yet
public record TierSizes(long localBytes, long remoteBytes, long backlogBytes) {

    static final TierSizes ZERO = new TierSizes(0, 0, 0);

    TierSizes plus(TierSizes other) {
        return new TierSizes(
                localBytes + other.localBytes,
                remoteBytes + other.remoteBytes,
                backlogBytes + other.backlogBytes);
    }

    TierSizes minus(TierSizes other) {
        return new TierSizes(
                localBytes - other.localBytes,
                remoteBytes - other.remoteBytes,
                backlogBytes - other.backlogBytes);
    }
}

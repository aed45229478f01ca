// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

/// The producer id and epoch that a transaction coordinator assigned to a transactional id. For one
/// transactional id, a later identity always compares as greater than an earlier one.
public record ProducerIdentity(long producerId, short epoch)
        implements Comparable<ProducerIdentity> {

    @Override
    public int compareTo(ProducerIdentity other) {
        return producerId != other.producerId
                ? Long.compare(producerId, other.producerId)
                : Short.compare(epoch, other.epoch);
    }
}

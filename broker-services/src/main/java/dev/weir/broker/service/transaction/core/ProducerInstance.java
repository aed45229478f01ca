// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.Optional;
import java.util.UUID;

/// The instance of an application that currently holds a transactional id.
///
/// @param firstIdentity the first producer id and epoch that the instance was given; all earlier
///   ones are fenced
/// @param timeoutMs how long a transaction may stay open
/// @param owner for a gRPC client, the incarnation id (unique to each start of a node) of the node
///   that serves the client's transaction stream. The open transaction is aborted when that node
///   stops or restarts. Empty for a Kafka client
/// @param client a description of the client, such as its id and host, for error messages
/// @param startedMs when the instance took the transactional id, in milliseconds since the Unix
///   epoch
/// @param resourceOwner the user or client whose memory limit is charged for the state of the
///   transactional id, including the list of partitions and groups in its transaction
public record ProducerInstance(
        ProducerIdentity firstIdentity,
        int timeoutMs,
        Optional<UUID> owner,
        String client,
        long startedMs,
        ResourceOwner resourceOwner) {

    /// Creates an instance without a known resource owner.
    public ProducerInstance(
            ProducerIdentity firstIdentity,
            int timeoutMs,
            Optional<UUID> owner,
            String client,
            long startedMs) {
        this(firstIdentity, timeoutMs, owner, client, startedMs, ResourceOwner.UNKNOWN);
    }
}

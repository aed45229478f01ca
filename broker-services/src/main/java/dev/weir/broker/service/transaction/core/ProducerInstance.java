// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.ProducerIdentity;

import java.util.Optional;
import java.util.UUID;

/// The instance of an application that currently holds a transactional id.
///
/// @param firstIdentity the first producer id and epoch that the instance was given; all earlier
///   ones are fenced
/// @param timeoutMs how long a transaction may stay open
/// @param owner the incarnation of the node that holds the instance's stream; empty for a Kafka
///   client. The open transaction is aborted when that incarnation ends
/// @param client a description of the client, such as its id and host, for error messages
/// @param startedMs when the instance took the id, in milliseconds since the Unix epoch
/// @param resourceOwner the user or client that is charged for the memory of the transactional id
///   and its participants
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

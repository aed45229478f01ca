// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.time.Duration;
import java.util.UUID;

/// The immutable configuration of [Transactions]. Start from [#of] and change values with the
/// `with...` methods.
///
/// @param transactionalId names one instance of the application and stays the same across its
///   restarts. An instance that starts fences all earlier ones with this id.
/// @param timeout how long a transaction may stay open before the cluster aborts it (Kafka's
///   `transaction.timeout.ms`); at least 1 ms, and at most the nodes' limit
/// @param retryTimeout how long [Transactions#run] keeps retrying an aborted transaction, measured
///   from the start of the call; zero disables retries
/// @param producer the settings for sending records; must be idempotent with [Acks#ALL]
public record TransactionConfig(
        String transactionalId, Duration timeout, Duration retryTimeout, ProducerConfig producer) {

    /// Validates the configuration.
    ///
    /// @throws IllegalArgumentException if a value is out of range
    public TransactionConfig {
        if (transactionalId.isEmpty()) {
            throw new IllegalArgumentException("transactionalId must not be empty");
        }
        if (timeout.toMillis() < 1 || timeout.toMillis() > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "timeout must be between 1 ms and 24 days, but is " + timeout);
        }
        if (retryTimeout.isNegative()) {
            throw new IllegalArgumentException(
                    "retryTimeout must not be negative, but is " + retryTimeout);
        }
        if (producer.acks() != Acks.ALL || !producer.idempotent()) {
            throw new IllegalArgumentException(
                    "transactions require acks=ALL and idempotent=true, but the producer has acks="
                            + producer.acks()
                            + " and idempotent="
                            + producer.idempotent());
        }
    }

    /// Returns the defaults: a timeout of 60 seconds, a retry timeout of 2 minutes, and
    /// [ProducerConfig#DEFAULT].
    public static TransactionConfig of(String transactionalId) {
        return new TransactionConfig(
                transactionalId,
                Duration.ofSeconds(60),
                Duration.ofMinutes(2),
                ProducerConfig.DEFAULT);
    }

    /// Returns the defaults with a new, unique transactional id for a member of a consumer group.
    /// Permission to read the group covers this id.
    ///
    /// Such an id fences no other instance; the group does that instead. Every transaction should
    /// therefore call [Transaction#commitOffsets] before its first send, so that the group aborts
    /// it if the member disappears.
    public static TransactionConfig forGroup(String groupId) {
        return of("__group/" + groupId + "/" + UUID.randomUUID());
    }

    /// Returns a copy with the given transactional id.
    public TransactionConfig withTransactionalId(String newTransactionalId) {
        return new TransactionConfig(newTransactionalId, timeout, retryTimeout, producer);
    }

    /// Returns a copy with the given transaction timeout.
    public TransactionConfig withTimeout(Duration newTimeout) {
        return new TransactionConfig(transactionalId, newTimeout, retryTimeout, producer);
    }

    /// Returns a copy with the given limit on repeating aborted transactions.
    public TransactionConfig withRetryTimeout(Duration newRetryTimeout) {
        return new TransactionConfig(transactionalId, timeout, newRetryTimeout, producer);
    }

    /// Returns a copy with the given producer settings.
    public TransactionConfig withProducer(ProducerConfig newProducer) {
        return new TransactionConfig(transactionalId, timeout, retryTimeout, newProducer);
    }
}

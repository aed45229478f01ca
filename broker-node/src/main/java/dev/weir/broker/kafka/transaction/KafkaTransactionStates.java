// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.service.transaction.model.TransactionDetails;

import java.util.Set;

/// Translates the states of a transactional id to Kafka's names. Stateless.
final class KafkaTransactionStates {

    private static final Set<String> NAMES =
            Set.of(
                    "Empty",
                    "Ongoing",
                    "PrepareCommit",
                    "PrepareAbort",
                    "CompleteCommit",
                    "CompleteAbort",
                    "Dead",
                    "PrepareEpochFence");

    private KafkaTransactionStates() {}

    static String nameOf(TransactionDetails.State state) {
        return switch (state) {
            case IDLE -> "Empty";
            case OPEN -> "Ongoing";
            case COMMITTING -> "PrepareCommit";
            case ABORTING -> "PrepareAbort";
            case COMMITTED -> "CompleteCommit";
            case ABORTED -> "CompleteAbort";
        };
    }

    /// Returns whether Kafka has a state of this name, even if Weir never reports it.
    static boolean isKnown(String name) {
        return NAMES.contains(name);
    }
}

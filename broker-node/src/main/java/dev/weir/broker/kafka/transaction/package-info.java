// SPDX-License-Identifier: Apache-2.0

/// Handlers for the Kafka APIs of the transaction coordinator: those of transactional producers,
/// with and without KIP-890 part 2, and those of administrators (KIP-664).
///
/// [TransactionHandlerRegistrar] registers the handlers. Each translates its request into a call to
/// `TransactionService`, and [TransactionErrorMapper] translates the errors.
@NullMarked
package dev.weir.broker.kafka.transaction;

import org.jspecify.annotations.NullMarked;

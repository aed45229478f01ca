// SPDX-License-Identifier: Apache-2.0

/// Handlers for Kafka's share group APIs (KIP-932), with which consumers lock and acknowledge
/// individual records.
///
/// [ShareHandlerRegistrar] registers the handlers. The services that they call reach the
/// coordinator and the partition leaders from any node, so a gateway relays only the
/// acknowledgements for a session on another node.
@NullMarked
package dev.weir.broker.kafka.share;

import org.jspecify.annotations.NullMarked;

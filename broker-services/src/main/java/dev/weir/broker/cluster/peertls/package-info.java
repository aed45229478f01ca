// SPDX-License-Identifier: Apache-2.0

/// Mutual TLS between nodes: the certificates that nodes accept from each other, the connections
/// that they open, and the diagnosis of handshakes that fail.
@NullMarked
package dev.weir.broker.cluster.peertls;

import org.jspecify.annotations.NullMarked;

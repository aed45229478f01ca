// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Selects whether a client connects directly to partition leaders or only to its bootstrap
/// servers.
public enum LeaderRouting {
    /// Connects to leaders at their advertised addresses. Requests for an unreachable leader are
    /// forwarded by a reachable node until a direct connection succeeds again.
    DIRECT,
    /// Connects only to the bootstrap servers, which forward requests to the leaders. Use this when
    /// the advertised addresses are not reachable from the client's network.
    VIA_BOOTSTRAP
}

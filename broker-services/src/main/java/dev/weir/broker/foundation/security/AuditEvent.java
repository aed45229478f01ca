// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.StableConstants;

/// A login or a denied request, for the [AuditLog]. It must not contain a secret. The log truncates
/// long values.
///
/// @param principal the principal's name. For a failed login, it is the name that the client gave,
///   or empty if no such user exists, because an unknown name may be a password typed into the
///   wrong field
/// @param host the client's IP address, or empty if it has none
/// @param protocol the client's protocol, such as `grpc`, `kafka` or `console`
/// @param action for a login, the mechanism, such as `certificate` or `SCRAM-SHA-256`; for a
///   denial, the operation and resource, such as `WRITE topic "orders"`
/// @param cause the reason for a failed login; otherwise empty
public record AuditEvent(
        Type type, String principal, String host, String protocol, String action, String cause) {

    /// The kinds of events.
    @StableConstants
    public enum Type {
        /// A client authenticated. Recorded once for each connection and credential.
        LOGIN,
        /// A client's credentials were rejected.
        LOGIN_FAILED,
        /// A request was denied by the ACLs.
        DENIED
    }
}

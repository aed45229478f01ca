// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.StableConstants;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A login, a denied request or a change of a group or schema, for the [AuditLog]. It must not
/// contain a secret. The log truncates long values.
///
/// @param principal the principal's name. For a failed login, it is the name that the client gave,
///   or empty if no such user exists, because an unknown name may be a password typed into the
///   wrong field
/// @param host the client's IP address, or empty if it has none
/// @param protocol the client's protocol, such as `grpc`, `kafka` or `console`
/// @param action for a login, the mechanism, such as `certificate` or `SCRAM-SHA-256`; for a
///   denial, the operation and resource, such as `WRITE topic "orders"`; for a change of a group,
///   the group and topic
/// @param cause the reason for a failed login, or a note that the outcome of a change is unknown;
///   otherwise empty
/// @param change present for an offset reset and a group deletion
public record AuditEvent(
        Type type,
        String principal,
        String host,
        String protocol,
        String action,
        String cause,
        Optional<GroupChange> change) {

    /// Creates the event of a login or a denial.
    public AuditEvent(
            Type type,
            String principal,
            String host,
            String protocol,
            String action,
            String cause) {
        this(type, principal, host, protocol, action, cause, Optional.empty());
    }

    /// The changes of a group's committed offsets in one topic.
    ///
    /// @param topic empty for the deletion of a group that had no offsets
    /// @param offsets at most [#MAX_OFFSETS]
    public record GroupChange(String group, String topic, List<OffsetChange> offsets) {
        /// Bounds the size of an event. A larger change is recorded as several events.
        public static final int MAX_OFFSETS = 50;
    }

    /// The change of one committed offset.
    ///
    /// @param oldOffset empty if the group had none
    /// @param newOffset empty if the offset was deleted
    public record OffsetChange(int partition, OptionalLong oldOffset, OptionalLong newOffset) {}

    /// The kinds of events.
    @StableConstants
    public enum Type {
        /// A client authenticated. Recorded once for each connection and credential.
        LOGIN,
        /// A client's credentials were rejected.
        LOGIN_FAILED,
        /// A request was denied by the ACLs.
        DENIED,
        /// Committed offsets were set or deleted from outside their group.
        OFFSETS_RESET,
        /// A client deleted a group.
        GROUP_DELETED,
        /// A client registered or deleted a schema, or changed a setting of the schema registry.
        SCHEMA_CHANGED
    }
}

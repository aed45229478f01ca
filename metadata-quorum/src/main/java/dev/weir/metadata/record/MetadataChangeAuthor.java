// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.StableConstants;

import java.util.Arrays;

/// Identifies the client that requested a metadata change, as seen by the node that received the
/// request.
///
/// @param principal the authenticated name, or `anonymous` if authentication is not required
/// @param host the client's host, or an empty string if it is unknown
/// @param protocol the protocol of the request, for example `grpc`
/// @param kind distinguishes principals that have the same name
public record MetadataChangeAuthor(String principal, String host, String protocol, Kind kind) {

    private static final int MAX_LENGTH = 256;

    /// Truncates each value to 256 characters, so that a long name cannot make a change fail.
    public MetadataChangeAuthor {
        principal = truncate(principal);
        host = truncate(host);
        protocol = truncate(protocol);
    }

    /// Creates an author whose kind is unknown.
    public MetadataChangeAuthor(String principal, String host, String protocol) {
        this(principal, host, protocol, Kind.UNKNOWN);
    }

    /// Returns whether the author is known to be a user with credentials, and not a super user.
    public boolean isAuthenticatedUser() {
        return kind == Kind.USER && !principal.equals("anonymous");
    }

    /// The kinds of principal.
    @StableConstants
    public enum Kind {
        /// The stored change does not name the kind.
        UNKNOWN,
        USER,
        SUPER_USER,
        NODE;

        /// Returns the kind with this name, in any case, or [#UNKNOWN] if there is none.
        public static Kind parse(String name) {
            return Arrays.stream(values())
                    .filter(kind -> kind.name().equalsIgnoreCase(name))
                    .findFirst()
                    .orElse(UNKNOWN);
        }

        /// Returns the name, or an empty string for [#UNKNOWN].
        public String nameIfKnown() {
            return this == UNKNOWN ? "" : name();
        }
    }

    private static String truncate(String text) {
        return text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH);
    }
}

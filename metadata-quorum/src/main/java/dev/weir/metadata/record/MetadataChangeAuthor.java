// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

/// Identifies the client that requested a metadata change, as seen by the node that received the
/// request.
///
/// @param principal the authenticated name, or `anonymous` if authentication is not required
/// @param host the client's host, or an empty string if it is unknown
/// @param protocol the protocol of the request, for example `grpc`
public record MetadataChangeAuthor(String principal, String host, String protocol) {

    private static final int MAX_LENGTH = 256;

    /// Truncates each value to 256 characters, so that a long name cannot make a change fail.
    public MetadataChangeAuthor {
        principal = truncate(principal);
        host = truncate(host);
        protocol = truncate(protocol);
    }

    private static String truncate(String text) {
        return text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

/// Who asked for a change, as far as the node that was asked knows.
///
/// @param principal the name that the caller proved; `anonymous` where nobody has to
/// @param host where the call came from; empty if that is not known
/// @param protocol the protocol that was spoken, for example `grpc`
public record MetadataChangeAuthor(String principal, String host, String protocol) {

    private static final int MAX_LENGTH = 256;

    /// Cuts what is too long: a name must not keep a change from being made.
    public MetadataChangeAuthor {
        principal = truncate(principal);
        host = truncate(host);
        protocol = truncate(protocol);
    }

    private static String truncate(String text) {
        return text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH);
    }
}

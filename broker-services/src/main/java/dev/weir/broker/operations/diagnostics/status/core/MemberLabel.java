// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

/// Formats a short, human-readable label for a consumer group member, for use in diagnostic
/// messages.
public final class MemberLabel {

    /// Member ids often begin with the client id and end with a random part, so the end is used.
    private static final int ID_SUFFIX_LENGTH = 6;

    private MemberLabel() {}

    /// Returns, for example, `billing-worker-2 (...3f9a1c) on 10.0.0.7`. All arguments but
    /// `memberId` may be empty.
    public static String of(String memberId, String instanceId, String clientId, String host) {
        var name = instanceId.isEmpty() ? clientId : instanceId;
        var id =
                memberId.length() > ID_SUFFIX_LENGTH
                        ? "..." + memberId.substring(memberId.length() - ID_SUFFIX_LENGTH)
                        : memberId;
        return (name.isEmpty() ? id : name + " (" + id + ")")
                + (host.isEmpty() ? "" : " on " + host.replaceFirst("^/", ""));
    }
}

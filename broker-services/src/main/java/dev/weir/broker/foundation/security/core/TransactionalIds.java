// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.core;

import java.util.Optional;
import java.util.UUID;

/// Builds and parses the transactional ids that Weir generates for members of a consumer group, as
/// opposed to ids that an application chooses.
///
/// A generated id has the form `__group/GROUP/SUFFIX`, with a random suffix. Access to it is
/// checked against the group's ACLs, and it expires soon after its last use.
public final class TransactionalIds {
    private static final String GROUP_PREFIX = "__group/";

    private TransactionalIds() {}

    /// Returns the id for one member of a group.
    ///
    /// @param suffix a random value
    public static String ofGroup(String group, UUID suffix) {
        return GROUP_PREFIX + group + "/" + suffix;
    }

    /// Returns the group of a generated id, or empty for an id that an application chose.
    public static Optional<String> groupOf(String transactionalId) {
        int end = transactionalId.lastIndexOf('/');
        return transactionalId.startsWith(GROUP_PREFIX) && end > GROUP_PREFIX.length()
                ? Optional.of(transactionalId.substring(GROUP_PREFIX.length(), end))
                : Optional.empty();
    }
}

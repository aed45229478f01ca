// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Asks the cluster whether a backed-up topic has been deleted. A topic's absence from the topic
/// list is not proof, because the list also omits the topics that the caller is not authorized to
/// describe. Thread-safe.
final class TopicDeletionCheck {
    private final Admin admin;
    private final Set<String> deletedIds = ConcurrentHashMap.newKeySet();

    TopicDeletionCheck(Admin admin) {
        this.admin = admin;
    }

    /// Returns whether the cluster reports that no topic has the name, or that another one has it.
    ///
    /// @throws ClientException if the cluster does not respond
    boolean isDeleted(String name, String id) {
        if (!deletedIds.contains(id) && ask(name, id)) {
            deletedIds.add(id);
        }
        return deletedIds.contains(id);
    }

    private boolean ask(String name, String id) {
        try {
            return !AdminResults.hex(admin.describeTopic(name).getTopic().getId()).equals(id);
        } catch (ClientException.Rejected e) {
            return switch (e.reason()) {
                case ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION -> true;
                case ErrorReasons.ACL_DENIED -> false;
                default -> throw e;
            };
        }
    }

    /// Returns whether a node reported that it does not know the topic's name or id.
    static boolean isUnknownTopic(ClientException failure) {
        return failure.reason().equals(ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION)
                || failure.reason().equals(ErrorReasons.UNKNOWN_TOPIC_ID);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.access.SecurityCommandSubmitter.ItemType;
import dev.weir.common.security.SecurityValidator;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Blocks and unblocks users. Every node closes the connections of a blocked user and refuses its
/// logins, whatever credentials it has. A block never applies to a super user or a node, even one
/// with the same name. A change completes when this node has applied it. Thread-safe.
///
/// Every method throws [ApiException] if it rejects the whole request.
///
/// A console session ends only if it is checked during the block, so a session that was idle
/// throughout can be valid again afterwards.
///
/// A blocked user's Kafka consumers stay in their groups until their sessions time out. Kafka's
/// `Admin.removeMembersFromConsumerGroup` removes the members of a classic group earlier, but not
/// those with `group.protocol=consumer`.
public final class UserBlockService {

    private static final ItemType<String> NAMES =
            new ItemType<>(SecurityValidator::userName, (_, _) -> 0, SecurityCommand.MAX_ITEMS);

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;

    public UserBlockService(AccessControl access, SecurityCommandSubmitter commands) {
        this.access = access;
        this.commands = commands;
    }

    /// Blocks users or removes their blocks, and returns the metadata offset. Requires `ALTER` on
    /// the cluster; `OPERATE` is enough to block, but not to give a user its permissions back.
    /// Changes nothing if a name is invalid, or if callers would block themselves.
    public CompletionStage<Long> setBlocked(
            List<String> names, boolean isBlocked, RequestContext caller) {
        if (isBlocked) {
            access.requireOperate(caller);
        } else {
            access.requireCluster(caller, Operation.ALTER);
        }
        NAMES.requireValid(names, "names");
        if (isBlocked
                && caller.principal() instanceof Principal.User(var self)
                && names.contains(self)) {
            throw new ApiException(
                    ApiError.badField(
                            "names", "must not contain the caller, who could not undo the block"));
        }
        return commands.submitAll(
                        names,
                        NAMES,
                        part -> new SecurityCommand.AlterBlockedUsers(part, isBlocked),
                        caller)
                .thenApply(ItemOutcomes::requireSuccess);
    }

    /// Returns the names of the blocked users, sorted. Requires `DESCRIBE` on the cluster.
    ///
    /// @param after the name after which the list begins; empty for all
    public Stream<String> list(String after, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return commands.image().security().blockedUsers().tailSet(after, false).stream();
    }
}

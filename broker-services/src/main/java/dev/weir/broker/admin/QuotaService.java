// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.admin.SecurityCommandSubmitter.ItemType;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.security.QuotaChange;
import dev.weir.metadata.security.QuotaEntity;
import dev.weir.metadata.security.QuotaKey;
import dev.weir.metadata.security.SecurityValidator;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Changes and lists client quotas. Changes require `ALTER_CONFIGS` on the cluster and lists
/// `DESCRIBE_CONFIGS`, as in Kafka. A change completes when this node has applied it. Thread-safe.
///
/// Every method throws [ApiException] if it rejects the whole request.
public final class QuotaService {
    private static final ItemType<QuotaChange> CHANGES =
            new ItemType<>(SecurityValidator::quotaChange, (_, _) -> 0, SecurityCommand.MAX_ITEMS);

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;

    /// The limits that are set for one entity.
    public record EntityLimits(QuotaEntity entity, SortedMap<QuotaKey, Double> limits) {}

    QuotaService(AccessControl access, SecurityCommandSubmitter commands) {
        this.access = access;
        this.commands = commands;
    }

    /// Applies the valid changes in order, and reports `INVALID_REQUEST` for the others.
    public CompletionStage<ItemOutcomes> alter(
            List<QuotaChange> changes, boolean validateOnly, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER_CONFIGS);
        return commands.submitAll(
                changes,
                CHANGES,
                part -> new SecurityCommand.AlterQuotas(part, validateOnly),
                caller);
    }

    /// Like [#alter], but changes nothing if a change is invalid. Returns the metadata offset.
    public CompletionStage<Long> alterAll(
            List<QuotaChange> changes, boolean validateOnly, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER_CONFIGS);
        CHANGES.requireValid(changes, "changes");
        return alter(changes, validateOnly, caller).thenApply(ItemOutcomes::requireSuccess);
    }

    /// Returns the entities that have limits, in their natural order.
    ///
    /// @param after the entity after which the list begins; it need not exist
    public Stream<EntityLimits> list(Optional<QuotaEntity> after, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE_CONFIGS);
        var quotas = commands.image().security().quotas();
        return after.map(last -> quotas.tailMap(last, false)).orElse(quotas).entrySet().stream()
                .map(entry -> new EntityLimits(entry.getKey(), entry.getValue()));
    }
}

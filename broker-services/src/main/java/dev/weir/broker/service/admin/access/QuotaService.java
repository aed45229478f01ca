// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.address.IpLiterals;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.access.SecurityCommandSubmitter.ItemType;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.SecurityValidator;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Changes and lists client quotas. Changes require `ALTER_CONFIGS` on the cluster, and listing
/// requires `DESCRIBE_CONFIGS`, as in Kafka. A change completes when this node has applied it.
/// Thread-safe.
///
/// Every method throws [ApiException] if it rejects the whole request.
public final class QuotaService {
    private static final ItemType<QuotaChange> CHANGES =
            new ItemType<>(
                    change -> SecurityValidator.quotaChange(change).or(() -> checkIp(change)),
                    (_, _) -> 0,
                    SecurityCommand.MAX_ITEMS);

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;

    /// The limits that are set for one entity.
    public record EntityLimits(QuotaEntity entity, SortedMap<QuotaKey, Double> limits) {}

    public QuotaService(AccessControl access, SecurityCommandSubmitter commands) {
        this.access = access;
        this.commands = commands;
    }

    /// Applies the valid changes in order, and reports `INVALID_REQUEST` for the others.
    public CompletionStage<ItemOutcomes> alter(
            List<QuotaChange> changes, boolean validateOnly, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER_CONFIGS);
        return commands.submitAll(
                changes.stream().map(QuotaService::canonical).toList(),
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

    /// Returns the IP address of an entity in the form in which it is stored.
    public static QuotaEntity.Part canonicalIp(QuotaEntity.Part ip) {
        return ip instanceof QuotaEntity.Named(var text)
                ? new QuotaEntity.Named(IpLiterals.canonical(text).orElse(text))
                : ip;
    }

    private static QuotaChange canonical(QuotaChange change) {
        var entity = change.entity();
        return new QuotaChange(
                new QuotaEntity(entity.user(), entity.clientId(), canonicalIp(entity.ip())),
                change.values(),
                change.expected());
    }

    /// A quota for any other text would never apply.
    private static Optional<String> checkIp(QuotaChange change) {
        return change.entity().ip() instanceof QuotaEntity.Named(var text)
                        && IpLiterals.canonical(text).isEmpty()
                ? Optional.of(
                        "'%s' must be one IP address; host names and ranges are not supported"
                                .formatted(text))
                : Optional.empty();
    }
}

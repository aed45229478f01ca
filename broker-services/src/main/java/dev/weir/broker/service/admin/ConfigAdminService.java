// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.validation.GroupIdValidator;
import dev.weir.metadata.config.GroupConfigPolicy;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/// Alters the configuration of the cluster, brokers, topics and consumer groups. Thread-safe.
///
/// A rejected request throws, or fails its stage with, an [ApiException].
public final class ConfigAdminService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final EffectiveConfigs configs;
    private final CommandSubmitter submitter;
    private final GroupConfigShare groupShare;
    private final RemoteLocationCheck locationCheck;

    ConfigAdminService(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.submitter = submitter;
        this.groupShare = new GroupConfigShare(access);
        this.locationCheck = new RemoteLocationCheck(configs.config());
    }

    /// The resource that a configuration applies to.
    public sealed interface Scope {

        /// The cluster-wide defaults, which apply unless a topic or broker overrides them.
        record Cluster() implements Scope {}

        record Broker(int nodeId) implements Scope {}

        record Topic(RequestedTopic key) implements Scope {}

        /// A consumer group, which does not have to exist yet.
        record Group(String name) implements Scope {}
    }

    /// Returns the effective configuration that a topic created now would have, or empty if the
    /// caller lacks `DESCRIBE_CONFIGS` on it (KIP-525).
    ///
    /// @param overrides the topic's own configuration values
    public Optional<List<EffectiveConfigValue>> describeNewTopic(
            String name,
            Map<String, String> overrides,
            int replicationFactor,
            RequestContext caller) {
        return access.allows(caller, Operation.DESCRIBE_CONFIGS, new Resource.Topic(name))
                ? Optional.of(configs.ofNewTopic(metadata.image(), overrides, replicationFactor))
                : Optional.empty();
    }

    /// Returns the effective configuration to a caller that may alter it, for a change that depends
    /// on the current values. It omits the values that only the schema registry or a super user may
    /// change, so that replacing all values keeps them.
    public List<EffectiveConfigValue> valuesToAlter(Scope scope, RequestContext caller) {
        var image = metadata.image();
        return configs
                .of(image, resolve(image, access, scope, caller, Operation.ALTER_CONFIGS))
                .stream()
                .filter(value -> !SchemaConfigKeys.isMaintainedByRegistry(value.name()))
                .filter(value -> !TieringConfigKeys.needsSuperUser(value.name()))
                .toList();
    }

    /// Alters configuration values atomically. Requires `ALTER_CONFIGS` on the topic or group, or
    /// otherwise on the cluster. For [operational][ConfigKeys#isOperational] keys, `OPERATE` on the
    /// cluster is enough. A group's dead-letter settings also require `WRITE` on its dead-letter
    /// topic; see [DeadLetterPrincipal]. The location of tiered storage needs a super user, and is
    /// probed first, even if the change is only validated.
    ///
    /// A group's filter is compiled on the calling thread, which must not be an event loop.
    ///
    /// @param values the new values by key; an empty value removes the resource's override
    /// @param validateOnly whether to validate the change without applying it
    /// @param expected see [ControllerCommand.AlterConfigs]
    public CompletionStage<CommittedCommandResult<Done>> alter(
            Scope scope,
            SortedMap<String, Optional<String>> values,
            SortedMap<String, Optional<String>> expected,
            boolean validateOnly,
            RequestContext caller) {
        var resolved = resolveScope(scope, values.keySet(), caller);
        var image = metadata.image();
        var changes = values;
        if (resolved instanceof ConfigScope.Group) {
            values.getOrDefault(GroupConfigKeys.FILTER.name(), Optional.empty())
                    .ifPresent(ConfigAdminService::requireValidFilter);
            changes = DeadLetterPrincipal.addTo(values, resolved, image, access, caller);
        }
        var command =
                new ControllerCommand.AlterConfigs(
                        new ControllerCommand.ConfigTarget.OfScope(resolved),
                        changes,
                        validateOnly,
                        expected);
        if (resolved instanceof ConfigScope.Group group
                && GroupConfigPolicy.addsGroup(image.configs(), group, changes)) {
            return groupShare.addGroup(
                    image, caller, () -> submitter.submit(command, Done.class, caller));
        }
        if (changes.keySet().stream().anyMatch(TieringConfigKeys::isLocation)) {
            return checkLocation(resolved, changes, caller)
                    .thenCompose(_ -> submitter.submit(command, Done.class, caller));
        }
        return submitter.submit(command, Done.class, caller);
    }

    /// Alters configuration values without a precondition.
    public CompletionStage<CommittedCommandResult<Done>> alter(
            Scope scope,
            SortedMap<String, Optional<String>> values,
            boolean validateOnly,
            RequestContext caller) {
        return alter(scope, values, Collections.emptySortedMap(), validateOnly, caller);
    }

    /// Validation comes first, and also waits until this node's image is current.
    private CompletionStage<?> checkLocation(
            ConfigScope scope, SortedMap<String, Optional<String>> changes, RequestContext caller) {
        var validation =
                new ControllerCommand.AlterConfigs(
                        new ControllerCommand.ConfigTarget.OfScope(scope), changes, true);
        return submitter
                .submit(validation, Done.class, caller)
                .thenCompose(
                        _ -> {
                            var image = metadata.image();
                            return locationCheck.check(
                                    image.withConfigs(image.configs().with(scope, changes)),
                                    caller);
                        });
    }

    /// The controller checks only the length, because compiling would delay all other changes.
    private static void requireValidFilter(String expression) {
        try {
            if (!expression.isBlank()) {
                var _ =
                        RecordMatcher.compile(
                                new FilterSpec(FilterSpec.Mode.EXPRESSION, expression));
            }
        } catch (ApiException e) {
            throw new ApiException(ApiError.of(ErrorReason.INVALID_CONFIG, e.error().message()));
        }
    }

    /// Authorizes a change of `keys`.
    public ConfigScope resolveScope(Scope scope, Set<String> keys, RequestContext caller) {
        boolean isOperation =
                (scope instanceof Scope.Cluster || scope instanceof Scope.Broker)
                        && !keys.isEmpty()
                        && keys.stream().allMatch(ConfigKeys::isOperational)
                        && access.allows(caller, Operation.OPERATE, new Resource.Cluster());
        var operation = isOperation ? Operation.OPERATE : Operation.ALTER_CONFIGS;
        var resolved = resolve(metadata.image(), access, scope, caller, operation);
        keys.stream()
                .filter(TieringConfigKeys::needsSuperUser)
                .findFirst()
                .ifPresent(
                        key ->
                                access.requireSuperUser(
                                        caller, "change " + key, DeniedResource.CLUSTER));
        var maintained = keys.stream().filter(SchemaConfigKeys::isMaintainedByRegistry).findFirst();
        if (maintained.isPresent()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_CONFIG,
                            maintained.get()
                                    + " is maintained by the schema registry; to skip ids, run"
                                    + " 'weir schema raise-next-id'"));
        }
        return resolved;
    }

    /// Authorizes `operation` on a resource, and checks that a topic or broker exists.
    public static ConfigScope resolve(
            ClusterImage image,
            AccessControl access,
            Scope scope,
            RequestContext caller,
            Operation operation) {
        return switch (scope) {
            case Scope.Cluster() -> {
                access.requireCluster(caller, operation);
                yield new ConfigScope.Cluster();
            }
            case Scope.Broker(int nodeId) -> {
                access.requireCluster(caller, operation);
                requireBroker(image, nodeId);
                yield new ConfigScope.Broker(nodeId);
            }
            case Scope.Group(var name) -> {
                var problem = GroupIdValidator.validate(name);
                if (problem.isPresent()) {
                    throw new ApiException(ApiError.badField("group", problem.get()));
                }
                access.requireGroup(caller, operation, name);
                yield new ConfigScope.Group(name);
            }
            case Scope.Topic(var key) ->
                    new ConfigScope.Topic(
                            access.resolveTopic(image, key, caller, operation).topicId());
        };
    }

    /// Throws an [ApiException] unless `nodeId` is a registered broker.
    public static void requireBroker(ClusterImage image, int nodeId) {
        if (image.brokers().broker(nodeId).isEmpty()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_BROKER, "broker " + nodeId + " is not registered"));
        }
    }
}

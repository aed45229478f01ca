// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.common.GroupIdValidator;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/// Shows and changes configurations. Stateless.
///
/// All calls fail, or throw, an [ApiException] when they are refused.
public final class ConfigAdminService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final EffectiveConfigs configs;
    private final CommandSubmitter submitter;

    ConfigAdminService(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.submitter = submitter;
    }

    /// What a configuration is for.
    public sealed interface Scope {

        /// All topics and brokers that have none of their own.
        record Cluster() implements Scope {}

        record Broker(int nodeId) implements Scope {}

        record Topic(TopicKey key) implements Scope {}

        /// A consumer group, which need not exist.
        record Group(String name) implements Scope {}
    }

    /// A configuration as it counts.
    ///
    /// @param metadataOffset the metadata that it was read from
    public record ConfigDescription(List<EffectiveConfigValue> values, long metadataOffset) {}

    public ConfigDescription describe(Scope scope, RequestContext caller) {
        var image = metadata.image();
        var values =
                switch (scope) {
                    case Scope.Cluster() -> {
                        access.requireCluster(caller, Operation.DESCRIBE);
                        yield configs.ofCluster(image);
                    }
                    case Scope.Broker(int nodeId) -> {
                        access.requireCluster(caller, Operation.DESCRIBE);
                        requireBroker(image, nodeId);
                        yield configs.ofBroker(image, nodeId);
                    }
                    case Scope.Group(var name) -> {
                        requireGroup(name, caller, Operation.DESCRIBE);
                        yield configs.ofGroup(image, name);
                    }
                    case Scope.Topic(var key) ->
                            configs.ofTopic(
                                    image,
                                    access.resolveTopic(image, key, caller, Operation.DESCRIBE));
                };
        return new ConfigDescription(values, image.offset());
    }

    /// What would count for a topic that is made now. Anybody may know who may make one.
    ///
    /// @param overrides what the topic sets itself
    public List<EffectiveConfigValue> describeNewTopic(
            Map<String, String> overrides, int replicationFactor) {
        return configs.ofNewTopic(metadata.image(), overrides, replicationFactor);
    }

    /// Changes values, all or none.
    ///
    /// @param values by key; empty to remove the scope's own value
    /// @param validateOnly whether only to say if it can be done
    public CompletionStage<CommittedChange<Done>> alter(
            Scope scope,
            SortedMap<String, Optional<String>> values,
            boolean validateOnly,
            RequestContext caller) {
        var target = new ControllerCommand.ConfigTarget.OfScope(resolveScope(scope, caller));
        return submitter.submit(
                new ControllerCommand.AlterConfigs(target, values, validateOnly),
                Done.class,
                caller);
    }

    ConfigScope resolveScope(Scope scope, RequestContext caller) {
        var image = metadata.image();
        return switch (scope) {
            case Scope.Cluster() -> {
                access.requireCluster(caller, Operation.ALTER);
                yield new ConfigScope.Cluster();
            }
            case Scope.Broker(int nodeId) -> {
                access.requireCluster(caller, Operation.ALTER);
                requireBroker(image, nodeId);
                yield new ConfigScope.Broker(nodeId);
            }
            case Scope.Group(var name) -> {
                requireGroup(name, caller, Operation.ALTER);
                yield new ConfigScope.Group(name);
            }
            case Scope.Topic(var key) ->
                    new ConfigScope.Topic(
                            access.resolveTopic(image, key, caller, Operation.ALTER).topicId());
        };
    }

    private void requireGroup(String name, RequestContext caller, Operation operation) {
        var problem = GroupIdValidator.validate(name);
        if (problem.isPresent()) {
            throw new ApiException(ApiError.badField("group", problem.get()));
        }
        access.requireGroup(caller, operation, name);
    }

    static void requireBroker(ClusterImage image, int nodeId) {
        if (image.brokers().broker(nodeId).isEmpty()) {
            throw new ApiException(
                    ApiError.of(ErrorReason.UNKNOWN_BROKER, "there is no broker " + nodeId));
        }
    }
}

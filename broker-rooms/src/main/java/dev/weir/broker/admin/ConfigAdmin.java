// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.name.ConfigScope;
import dev.weir.metadata.name.GroupName;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/// Shows and changes configurations. Stateless.
///
/// All calls fail, or throw, an [ApiException] when they are refused.
public final class ConfigAdmin {

    private final MetadataSource metadata;
    private final Access access;
    private final EffectiveConfigs configs;
    private final Changes changes;

    ConfigAdmin(MetadataSource metadata, Access access, EffectiveConfigs configs, Changes changes) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.changes = changes;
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
    public record Described(List<ConfigValue> values, long metadataOffset) {}

    public Described describe(Scope scope, Caller caller) {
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
                                    image, access.topic(image, key, caller, Operation.DESCRIBE));
                };
        return new Described(values, image.offset());
    }

    /// What would count for a topic that is made now. Anybody may know who may make one.
    ///
    /// @param own what the topic sets itself
    public List<ConfigValue> ofNewTopic(Map<String, String> own, int replicas) {
        return configs.ofNewTopic(metadata.image(), own, replicas);
    }

    /// Changes values, all or none.
    ///
    /// @param values by key; empty to remove the scope's own value
    /// @param isCheck whether only to say if it can be done
    public CompletionStage<Changed<Done>> alter(
            Scope scope,
            SortedMap<String, Optional<String>> values,
            boolean isCheck,
            Caller caller) {
        var target = new ControllerCommand.ConfigTarget.OfScope(target(scope, caller));
        return changes.submit(
                new ControllerCommand.AlterConfigs(target, values, isCheck), Done.class, caller);
    }

    ConfigScope target(Scope scope, Caller caller) {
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
                            access.topic(image, key, caller, Operation.ALTER).topicId());
        };
    }

    private void requireGroup(String name, Caller caller, Operation operation) {
        var problem = GroupName.problem(name);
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

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.ConfigAdminService;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.SecurityRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The cluster metadata at one offset, as far as one caller may see it. Lists omit the topics and
/// groups that the caller may not describe, and lookups give the same result whether or not such a
/// topic exists.
///
/// Thread-safe; never blocks. Creating a view copies nothing.
public final class MetadataView {

    /// The keys that determine which records a topic accepts.
    private static final Set<String> PRODUCER_KEYS =
            Set.of(ConfigKeys.MAX_MESSAGE_BYTES.name(), ConfigKeys.CLEANUP_POLICY.name());

    private final ClusterImage image;
    private final RequestContext caller;
    private final AccessControl access;
    private final EffectiveConfigs configs;

    /// A configuration value that is set explicitly.
    ///
    /// @param scope `cluster`, `broker/ID`, `topic/NAME` or `group/NAME`
    /// @param value empty if a change removed it
    public record ConfigOverride(String scope, String name, String value) {}

    /// The controller activation whose metadata batches are accepted (ADR 0005).
    public record Activation(long term, long activationId, long lastSequence) {}

    /// The visible changes of one metadata batch. The new states are in the view that follows it.
    ///
    /// @param deletedTopics the names by id
    /// @param partitions the new or changed partitions of the topics that existed before
    /// @param brokers the node ids of the new, changed or removed brokers
    /// @param security the kinds of security metadata that changed
    public record Changes(
            Map<UUID, String> deletedTopics,
            List<TopicMetadata> createdTopics,
            List<ChangedPartition> partitions,
            Set<Integer> brokers,
            List<ConfigOverride> configs,
            boolean isControllerActivated,
            boolean hasAllocatedProducerIds,
            boolean hasNewFeatureLevel,
            Set<SecurityRecord.Subject> security) {}

    /// One partition of a topic.
    public record ChangedPartition(TopicMetadata topic, int number) {}

    MetadataView(
            ClusterImage image,
            RequestContext caller,
            AccessControl access,
            EffectiveConfigs configs) {
        this.image = image;
        this.caller = caller;
        this.access = access;
        this.configs = configs;
    }

    public long offset() {
        return image.offset();
    }

    /// Returns the cluster's feature level, or 0 if none has been set yet.
    public int featureLevel() {
        return image.features().getOrDefault(FeatureLevelSet.WEIR_VERSION, 0);
    }

    /// Returns the timeline position, or empty if no timeline has started yet.
    public Optional<TimelinePosition> position() {
        return image.position();
    }

    /// Returns how this metadata relates to `position`.
    public TimelineRelation relationTo(TimelinePosition position) {
        return image.relationTo(position);
    }

    /// Returns the lowest producer id that has never been allocated.
    public long nextProducerId() {
        return image.nextProducerId();
    }

    public Activation activation() {
        var current = image.activation();
        return new Activation(current.term(), current.activationId(), current.lastSeq());
    }

    /// Returns the replication factor that `__consumer_offsets` has, or would be created with.
    public int offsetsReplicationFactor() {
        return GroupCoordinator.OFFSETS_TOPIC.replicationFactor(image);
    }

    /// Returns a new map of the registered brokers by node id.
    public SortedMap<Integer, BrokerMetadata> brokers() {
        return brokers(image);
    }

    static SortedMap<Integer, BrokerMetadata> brokers(ClusterImage image) {
        var brokers = new TreeMap<Integer, BrokerMetadata>();
        for (var broker : image.brokers().all()) {
            var membership = image.brokers().membership(broker.nodeId());
            brokers.put(
                    broker.nodeId(),
                    new BrokerMetadata(
                            broker.registration(),
                            broker.isFenced(),
                            broker.isShuttingDown(),
                            membership));
        }
        return brokers;
    }

    /// Returns the topics that the caller may describe, sorted by name.
    public List<TopicMetadata> topics() {
        return image.topics().idByName().values().stream()
                .flatMap(id -> findTopic(id).stream())
                .toList();
    }

    /// Returns a topic that the caller may describe.
    ///
    /// @throws dev.weir.broker.foundation.error.ApiException see [AccessControl#resolveTopic]
    public TopicMetadata topic(RequestedTopic key) {
        return TopicMetadata.of(access.resolveTopic(image, key, caller, Operation.DESCRIBE));
    }

    /// Like [#topic], for a topic whose records the caller may read.
    public TopicMetadata readableTopic(RequestedTopic key) {
        return TopicMetadata.of(access.resolveTopic(image, key, caller, Operation.READ));
    }

    /// Returns a topic, or empty if it does not exist or the caller may not describe it.
    public Optional<TopicMetadata> findTopic(String name) {
        return image.topics().topic(name).filter(this::isVisible).map(TopicMetadata::of);
    }

    /// Like [#findTopic(String)], by id.
    public Optional<TopicMetadata> findTopic(UUID id) {
        return image.topics().topic(id).filter(this::isVisible).map(TopicMetadata::of);
    }

    private boolean isVisible(TopicImage topic) {
        return access.mayDescribeTopic(caller, topic.name());
    }

    /// Returns whether the topic does not exist and the caller may know that.
    public boolean isMissing(String topic) {
        return image.topics().topic(topic).isEmpty() && access.mayDescribeTopic(caller, topic);
    }

    /// Returns the operations that the caller may perform on a resource, which need not exist.
    public Set<Operation> authorizedOperations(Resource resource) {
        return access.authorizedOperations(caller, resource);
    }

    /// Returns the effective configuration of a resource. Requires `DESCRIBE_CONFIGS` on the topic
    /// or group, or otherwise on the cluster.
    public List<EffectiveConfigValue> configs(Scope scope) {
        return configs.of(
                image,
                ConfigAdminService.resolve(
                        image, access, scope, caller, Operation.DESCRIBE_CONFIGS));
    }

    /// Returns the effective configuration of a topic that a service has returned to the caller.
    /// Without `DESCRIBE_CONFIGS` on the topic, it has only the keys that producers need.
    public List<EffectiveConfigValue> configs(TopicMetadata topic) {
        var values = configs.ofTopic(image, topic.topicId(), topic.replicationFactor());
        return mayDescribeConfigs(new Resource.Topic(topic.name()))
                ? values
                : values.stream().filter(value -> PRODUCER_KEYS.contains(value.name())).toList();
    }

    /// Returns the sorted names of the visible groups that have configuration overrides.
    public List<String> configuredGroups() {
        return image.configs().groups().stream()
                .filter(group -> access.mayDescribeGroup(caller, group))
                .toList();
    }

    /// Returns the overrides of the resources on which the caller has `DESCRIBE_CONFIGS`.
    public List<ConfigOverride> configOverrides() {
        var overrides = new ArrayList<ConfigOverride>();
        for (var scope : image.configs().byScope().entrySet()) {
            scope.getValue().forEach((name, value) -> add(overrides, scope.getKey(), name, value));
        }
        return overrides;
    }

    private void add(List<ConfigOverride> overrides, ConfigScope scope, String name, String value) {
        Optional<String> visibleScope =
                switch (scope) {
                    case ConfigScope.Cluster() -> ifAllowed(new Resource.Cluster(), "cluster");
                    case ConfigScope.Broker(int id) ->
                            ifAllowed(new Resource.Cluster(), "broker/" + id);
                    case ConfigScope.Group(var id) ->
                            ifAllowed(new Resource.Group(id), "group/" + id);
                    case ConfigScope.Topic(var id) ->
                            findTopic(id)
                                    .map(TopicMetadata::name)
                                    .flatMap(
                                            topic ->
                                                    ifAllowed(
                                                            new Resource.Topic(topic),
                                                            "topic/" + topic));
                };
        visibleScope.ifPresent(text -> overrides.add(new ConfigOverride(text, name, value)));
    }

    private Optional<String> ifAllowed(Resource resource, String text) {
        return Optional.of(text).filter(_ -> mayDescribeConfigs(resource));
    }

    private boolean mayDescribeConfigs(Resource resource) {
        return access.allows(caller, Operation.DESCRIBE_CONFIGS, resource);
    }

    /// Returns the visible part of the batch that led to this view.
    Changes changes(ImageDelta delta) {
        var deleted = new TreeMap<>(delta.deletedTopics());
        deleted.values().removeIf(name -> !access.mayDescribeTopic(caller, name));
        var partitions = new ArrayList<ChangedPartition>();
        for (var id : delta.changedPartitions()) {
            if (!delta.createdTopics().contains(id.topicId())) {
                findTopic(id.topicId())
                        .filter(topic -> id.partition() < topic.partitions().size())
                        .ifPresent(
                                topic ->
                                        partitions.add(
                                                new ChangedPartition(topic, id.partition())));
            }
        }
        var overrides = new ArrayList<ConfigOverride>();
        for (var change : delta.records()) {
            if (change instanceof ConfigSet(var scope, var key, var value)) {
                add(overrides, scope, key, value);
            } else if (change instanceof ConfigRemoved(var scope, var key)) {
                add(overrides, scope, key, "");
            }
        }
        return new Changes(
                deleted,
                delta.createdTopics().stream().flatMap(id -> findTopic(id).stream()).toList(),
                partitions,
                delta.changedBrokers(),
                overrides,
                delta.records().stream().anyMatch(ControllerActivated.class::isInstance),
                delta.records().stream().anyMatch(ProducerIdsAllocated.class::isInstance),
                delta.featuresChanged(),
                delta.records().stream()
                        .flatMap(
                                record ->
                                        record instanceof SecurityRecord each
                                                ? Stream.of(each.subject())
                                                : Stream.empty())
                        .collect(Collectors.toSet()));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.security.Authorizer.Action;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Authorizer.Resource;
import dev.weir.broker.security.core.Visibility;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// Checks requests against the [Authorizer] and turns denials into `ACL_DENIED` errors.
/// Thread-safe.
public final class AccessControl {

    private static final Resource CLUSTER = new Resource.Cluster();

    /// The operations that clients may not perform on internal topics.
    private static final Set<Operation> MODIFYING_OPERATIONS =
            EnumSet.of(Operation.WRITE, Operation.DELETE);

    private final Authorizer authorizer;

    public AccessControl(Authorizer authorizer) {
        this.authorizer = authorizer;
    }

    /// Checks that the caller may perform `operation` on the cluster.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireCluster(RequestContext caller, Operation operation) {
        require(caller, operation, CLUSTER);
    }

    /// Checks that the caller may perform `operation` on the named topic, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireTopic(RequestContext caller, Operation operation, String topic) {
        require(caller, operation, new Resource.Topic(topic));
    }

    /// Checks that the caller may write to the cluster or to at least one topic (KIP-679).
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireAnyWrite(RequestContext caller, ClusterImage image) {
        if (allows(caller, Operation.WRITE, CLUSTER)) {
            return;
        }
        var topics =
                image.topics().all().stream()
                        .map(TopicImage::name)
                        .filter(name -> !TopicNameValidator.isInternal(name));
        if (!authorizer.allowsAnyTopic(caller, Operation.WRITE, topics)) {
            throw denied(caller, "WRITE the cluster or any topic");
        }
    }

    /// Checks that the caller may perform `operation` on the named group, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireGroup(RequestContext caller, Operation operation, String group) {
        require(caller, operation, new Resource.Group(group));
    }

    /// Returns whether the caller may perform `operation` on `resource`. Used to report authorized
    /// operations.
    public boolean allows(RequestContext caller, Operation operation, Resource resource) {
        return !(caller.principal() instanceof Principal.User)
                || authorizer.allows(caller, new Action(operation, resource));
    }

    /// Returns whether the caller may describe the topic.
    public boolean mayDescribeTopic(RequestContext caller, String topic) {
        return allows(caller, Operation.DESCRIBE, topic);
    }

    /// Returns whether the caller may describe the group.
    public boolean mayDescribeGroup(RequestContext caller, String group) {
        return allows(caller, Operation.DESCRIBE, new Resource.Group(group));
    }

    /// Returns the topics and groups that the caller may describe.
    public Visibility visibility(RequestContext caller) {
        return new Visibility(
                topic -> mayDescribeTopic(caller, topic), group -> mayDescribeGroup(caller, group));
    }

    /// Checks that the caller may describe the cluster, all of its topics, and `groups`. Guards the
    /// RPCs through which nodes exchange unfiltered state.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireDescribeAll(RequestContext caller, ClusterImage image, List<String> groups) {
        requireCluster(caller, Operation.DESCRIBE);
        if (!image.topics().all().stream().allMatch(topic -> mayDescribeTopic(caller, topic.name()))
                || !groups.stream().allMatch(group -> mayDescribeGroup(caller, group))) {
            throw denied(caller, "DESCRIBE all topics and groups");
        }
    }

    /// Returns the topic for `key` if the caller may perform `operation` on it. Clients may read
    /// internal topics but not write or delete them.
    ///
    /// An unauthorized caller cannot learn whether a topic exists: a name is authorized before it
    /// is looked up, and the id of a forbidden topic is reported as unknown.
    ///
    /// @throws ApiException `ACL_DENIED`, `INVALID_TOPIC_NAME`, `UNKNOWN_TOPIC_OR_PARTITION` or
    ///   `UNKNOWN_TOPIC_ID`
    public TopicImage resolveTopic(
            ClusterImage image, RequestedTopic key, RequestContext caller, Operation operation) {
        var topic =
                switch (key) {
                    case RequestedTopic.ByName(var name) ->
                            resolveByName(image, name, caller, operation);
                    case RequestedTopic.ById(var id) ->
                            image.topics()
                                    .topic(id)
                                    .filter(found -> allows(caller, operation, found.name()))
                                    .orElseThrow(() -> new ApiException(TopicErrors.unknown(id)));
                };
        if (MODIFYING_OPERATIONS.contains(operation)
                && TopicNameValidator.isInternal(topic.name())) {
            throw new ApiException(TopicErrors.internal(topic.name()));
        }
        return topic;
    }

    private TopicImage resolveByName(
            ClusterImage image, String name, RequestContext caller, Operation operation) {
        requireTopic(caller, operation, name);
        TopicErrors.requireName(name);
        return image.topics()
                .topic(name)
                .orElseThrow(() -> new ApiException(TopicErrors.unknown(name)));
    }

    private boolean allows(RequestContext caller, Operation operation, String topic) {
        return allows(caller, operation, new Resource.Topic(topic));
    }

    private void require(RequestContext caller, Operation operation, Resource resource) {
        if (!allows(caller, operation, resource)) {
            throw denied(caller, operation + " " + describe(resource));
        }
    }

    private static ApiException denied(RequestContext caller, String action) {
        var principal = MessageSanitizer.quote(caller.principal().name());
        return new ApiException(
                ApiError.of(
                        ErrorReason.ACL_DENIED,
                        "principal " + principal + " is not authorized to " + action));
    }

    private static String describe(Resource resource) {
        return switch (resource) {
            case Resource.Cluster() -> "the cluster";
            case Resource.Topic(var name) -> "topic " + MessageSanitizer.quote(name);
            case Resource.Group(var name) -> "group " + MessageSanitizer.quote(name);
            case Resource.TransactionalId(var name) ->
                    "transactional id " + MessageSanitizer.quote(name);
            case Resource.User(var name) -> "user " + MessageSanitizer.quote(name);
        };
    }
}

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
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.EnumSet;
import java.util.Set;

/// Asks the [Authorizer] and words its refusals.
public final class AccessControl {

    private static final Resource CLUSTER = new Resource.Cluster();

    /// What only Weir does to its own topics.
    private static final Set<Operation> MODIFYING_OPERATIONS =
            EnumSet.of(Operation.WRITE, Operation.DELETE);

    private final Authorizer authorizer;

    public AccessControl(Authorizer authorizer) {
        this.authorizer = authorizer;
    }

    /// @throws ApiException `ACL_DENIED`
    public void requireCluster(RequestContext caller, Operation operation) {
        require(caller, operation, CLUSTER);
    }

    /// @param topic the name, whether or not there is such a topic
    /// @throws ApiException `ACL_DENIED`
    public void requireTopic(RequestContext caller, Operation operation, String topic) {
        require(caller, operation, new Resource.Topic(topic));
    }

    /// @param group the name, whether or not there is such a group
    /// @throws ApiException `ACL_DENIED`
    public void requireGroup(RequestContext caller, Operation operation, String group) {
        require(caller, operation, new Resource.Group(group));
    }

    /// Whether the caller may do this, for those who ask what they may do.
    public boolean allows(RequestContext caller, Operation operation, Resource resource) {
        return authorizer.allows(caller.principal(), new Action(operation, resource));
    }

    /// Whether the caller may see a topic.
    public boolean mayDescribeTopic(RequestContext caller, String topic) {
        return allows(caller, Operation.DESCRIBE, topic);
    }

    /// Whether the caller may see a group.
    public boolean mayDescribeGroup(RequestContext caller, String group) {
        return allows(caller, Operation.DESCRIBE, new Resource.Group(group));
    }

    /// The topic that a request names, if the caller may do this to it. Weir's own topics are read
    /// by anybody who may, and written by Weir. Who may not learns nothing about what exists: a
    /// name is refused before it is looked up, and an id of a topic that is out of reach is
    /// answered like an id of none.
    ///
    /// @throws ApiException `ACL_DENIED`, `INVALID_TOPIC_NAME`, `UNKNOWN_TOPIC_OR_PARTITION`,
    ///   `UNKNOWN_TOPIC_ID`
    public TopicImage resolveTopic(
            ClusterImage image, TopicKey key, RequestContext caller, Operation operation) {
        var topic =
                switch (key) {
                    case TopicKey.ByName(var name) -> resolveByName(image, name, caller, operation);
                    case TopicKey.ById(var id) ->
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
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.ACL_DENIED,
                            MessageSanitizer.quote(caller.principal().name())
                                    + " may not "
                                    + operation
                                    + " "
                                    + describe(resource)));
        }
    }

    private static String describe(Resource resource) {
        return switch (resource) {
            case Resource.Cluster() -> "the cluster";
            case Resource.Topic(var name) -> "topic " + MessageSanitizer.quote(name);
            case Resource.Group(var name) -> "group " + MessageSanitizer.quote(name);
        };
    }
}

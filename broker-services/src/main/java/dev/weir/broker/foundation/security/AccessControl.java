// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.Authorizer.Action;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.core.TransactionalIds;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/// Checks requests against the [Authorizer]. The methods that throw are for the action that a
/// caller has requested: they record a denial in the [AuditLog], and turn it into an `ACL_DENIED`
/// error that names its [DeniedResource]. The other methods record nothing, and are for filtering
/// lists and for probing. Thread-safe.
///
/// An anonymous caller at an open listener is still subject to the ACLs that deny, because silently
/// ignoring them would mislead their author. As in Kafka, a user who may create a topic can learn
/// whether its name is taken.
public final class AccessControl {

    private static final Resource CLUSTER = new Resource.Cluster();

    /// The operations that clients may not perform on internal topics.
    private static final Set<Operation> MODIFYING_OPERATIONS =
            EnumSet.of(Operation.WRITE, Operation.DELETE);

    private final Authorizer authorizer;
    private final AuditLog denials;

    /// Creates an instance that records no denials.
    public AccessControl(Authorizer authorizer) {
        this(authorizer, AuditLog.NONE);
    }

    public AccessControl(Authorizer authorizer, AuditLog denials) {
        this.authorizer = authorizer;
        this.denials = denials;
    }

    /// Returns an instance with the same rules that records no denials.
    public AccessControl withoutAuditLog() {
        return new AccessControl(authorizer);
    }

    /// Checks that the caller may perform `operation` on the cluster.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireCluster(RequestContext caller, Operation operation) {
        require(caller, operation, CLUSTER);
    }

    /// Checks that the caller has `ALTER` or `OPERATE` on the cluster.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireOperate(RequestContext caller) {
        if (!allows(caller, Operation.ALTER, CLUSTER)) {
            requireCluster(caller, Operation.OPERATE);
        }
    }

    /// Returns whether the caller has `ALTER` or `OPERATE` on the cluster.
    public boolean mayOperate(RequestContext caller) {
        return allows(caller, Operation.ALTER, CLUSTER)
                || allows(caller, Operation.OPERATE, CLUSTER);
    }

    /// Checks that the caller is a super user, a node, or a client of an open listener.
    ///
    /// @param action completes "is not authorized to"
    /// @throws ApiException `ACL_DENIED` if not
    public void requireSuperUser(RequestContext caller, String action, DeniedResource resource) {
        if (!isSuperUser(caller)) {
            throw deny(caller, action + ", which needs a super user", resource);
        }
    }

    /// Returns whether the caller is a super user, a node, or a client of an open listener.
    public boolean isSuperUser(RequestContext caller) {
        return !(caller.principal() instanceof Principal.User) || authorizer.isTrusted(caller);
    }

    /// Checks that the caller may perform `operation` on the named topic, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireTopic(RequestContext caller, Operation operation, String topic) {
        require(caller, operation, new Resource.Topic(topic));
    }

    /// Checks that the caller has `CREATE` on the cluster or on the named topic.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireCreateTopic(RequestContext caller, String topic) {
        if (!allows(caller, Operation.CREATE, CLUSTER)) {
            requireTopic(caller, Operation.CREATE, topic);
        }
    }

    /// Checks that the caller may change the replication factor of the named topic. Only a super
    /// user may do so for the audit log and the schemas, which could be lost with fewer replicas.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireReplicationFactorChange(RequestContext caller, String topic) {
        requireOperate(caller);
        requireTopic(caller, Operation.DESCRIBE, topic);
        if (topic.equals(TopicNameValidator.AUDIT_TOPIC)) {
            requireSuperUser(
                    caller, "change the replication factor of the audit log", DeniedResource.TOPIC);
        } else if (topic.equals(TopicNameValidator.SCHEMAS_TOPIC)) {
            requireSuperUser(
                    caller, "change the replication factor of the schemas", DeniedResource.TOPIC);
        }
    }

    /// Checks that the caller has `IDEMPOTENT_WRITE` on the cluster, or may write to at least one
    /// topic (KIP-679).
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireAnyWrite(RequestContext caller, ClusterImage image) {
        if (!allows(caller, Operation.IDEMPOTENT_WRITE, CLUSTER)) {
            requireAnyTopic(caller, Operation.WRITE, image);
        }
    }

    /// Checks that the caller may read at least one topic.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireAnyRead(RequestContext caller, ClusterImage image) {
        requireAnyTopic(caller, Operation.READ, image);
    }

    /// Checks that the caller may perform `operation` on at least one topic, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireAnyTopic(RequestContext caller, Operation operation, ClusterImage image) {
        if (!allowsAnyTopic(caller, operation, image)) {
            throw deny(caller, operation + " any topic", DeniedResource.CLUSTER);
        }
    }

    /// Returns whether the caller may perform `operation` on at least one topic.
    public boolean allowsAnyTopic(RequestContext caller, Operation operation, ClusterImage image) {
        if (!(caller.principal() instanceof Principal.User)) {
            return true;
        }
        var topics =
                image.topics().all().stream()
                        .map(TopicImage::name)
                        .filter(name -> !TopicNameValidator.isInternal(name));
        return authorizer.allowsAnyTopic(caller, operation, topics);
    }

    /// Checks that the caller may perform `operation` on the named group, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireGroup(RequestContext caller, Operation operation, String group) {
        require(caller, operation, new Resource.Group(group));
    }

    /// Checks that the caller may perform `operation` on a transactional id, which need not exist.
    /// An id that was generated for a group is authorized by that group, with `READ` in place of
    /// `WRITE`.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireTransactionalId(RequestContext caller, Operation operation, String id) {
        var resource = resourceOfTransactionalId(id);
        boolean isGroupWrite = resource instanceof Resource.Group && operation == Operation.WRITE;
        require(caller, isGroupWrite ? Operation.READ : operation, resource);
    }

    /// Returns whether the caller may describe the transactional id.
    public boolean mayDescribeTransactionalId(RequestContext caller, String id) {
        return allows(caller, Operation.DESCRIBE, resourceOfTransactionalId(id));
    }

    private static Resource resourceOfTransactionalId(String id) {
        return TransactionalIds.groupOf(id)
                .<Resource>map(Resource.Group::new)
                .orElseGet(() -> new Resource.TransactionalId(id));
    }

    /// Checks that the caller may perform `operation` on `resource`, which need not exist.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void require(RequestContext caller, Operation operation, Resource resource) {
        if (!allows(caller, operation, resource)) {
            if (needsSuperUser(operation, resource)) {
                requireSuperUser(caller, describe(operation, resource), DeniedResource.TOPIC);
            }
            throw deny(caller, describe(operation, resource), DeniedResource.of(resource));
        }
    }

    /// Checks that the caller may describe the topics that a request or response of a group
    /// involves.
    ///
    /// @throws ApiException `ACL_DENIED` if not; it does not name the topic
    public void requireTopicsOfGroup(RequestContext caller, String group, Stream<String> topics) {
        if (!topics.allMatch(topic -> mayDescribeTopic(caller, topic))) {
            throw denyTopicsOfGroup(caller, group);
        }
    }

    /// Records that a topic of a group is hidden from the caller, and returns the error.
    public ApiException denyTopicsOfGroup(RequestContext caller, String group) {
        var action = "DESCRIBE all topics of group " + MessageSanitizer.quote(group);
        return deny(caller, action, DeniedResource.TOPIC);
    }

    /// Returns the operations that the caller may perform on a resource, which need not exist.
    public Set<Operation> authorizedOperations(RequestContext caller, Resource resource) {
        var operations = resource.operations();
        operations.removeIf(operation -> !allows(caller, operation, resource));
        return operations;
    }

    /// Returns a value that changes whenever the caller's permissions do.
    public Object permissionsVersion(RequestContext caller) {
        return caller.principal() instanceof Principal.User
                ? authorizer.permissionsVersion(caller)
                : "";
    }

    /// Runs `listener` after each change of permissions, so that a stream can authorize itself
    /// again. The listener must not block.
    ///
    /// @return the action that removes the listener, which must run when the stream ends
    public Runnable addListener(Runnable listener) {
        return authorizer.addListener(listener);
    }

    /// Returns whether the caller may perform `operation` on `resource`.
    public boolean allows(RequestContext caller, Operation operation, Resource resource) {
        return !(caller.principal() instanceof Principal.User)
                || (authorizer.allows(caller, new Action(operation, resource))
                        && (!needsSuperUser(operation, resource) || isSuperUser(caller)));
    }

    /// No ACL allows these operations. A topic's configuration can delete or reject all its
    /// records, and the registry's topic contains the schemas of all users.
    private static boolean needsSuperUser(Operation operation, Resource resource) {
        return resource instanceof Resource.Topic(var name)
                && switch (operation) {
                    case ALTER_CONFIGS -> TopicNameValidator.isRestricted(name);
                    case READ -> name.equals(TopicNameValidator.SCHEMAS_TOPIC);
                    default -> false;
                };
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
                topic ->
                        topic.equals(Visibility.EVERY_TOPIC)
                                ? mayDescribeEveryTopic(caller)
                                : mayDescribeTopic(caller, topic),
                group -> mayDescribeGroup(caller, group));
    }

    private boolean mayDescribeEveryTopic(RequestContext caller) {
        return !(caller.principal() instanceof Principal.User)
                || authorizer.allowsEveryTopic(caller, Operation.DESCRIBE);
    }

    /// Checks that the caller may describe the cluster, all of its topics, and `groups`. Guards the
    /// RPCs through which nodes exchange unfiltered state.
    ///
    /// @throws ApiException `ACL_DENIED` if not
    public void requireDescribeAll(RequestContext caller, ClusterImage image, List<String> groups) {
        requireCluster(caller, Operation.DESCRIBE);
        if (!image.topics().all().stream().allMatch(topic -> mayDescribeTopic(caller, topic.name()))
                || !groups.stream().allMatch(group -> mayDescribeGroup(caller, group))) {
            throw deny(caller, "DESCRIBE all topics and groups", DeniedResource.CLUSTER);
        }
    }

    /// Returns the topic for `key` if the caller may perform `operation` on it. Clients may read
    /// internal topics but not write or delete them.
    ///
    /// An unauthorized caller cannot learn whether a topic exists: a name is authorized before it
    /// is looked up, and the id of a topic that it may not describe is reported as unknown.
    ///
    /// @throws ApiException `ACL_DENIED`, `INVALID_TOPIC_NAME`, `UNKNOWN_TOPIC_OR_PARTITION` or
    ///   `UNKNOWN_TOPIC_ID`
    public TopicImage resolveTopic(
            ClusterImage image, RequestedTopic key, RequestContext caller, Operation operation) {
        var topic =
                switch (key) {
                    case RequestedTopic.ByName(var name) ->
                            resolveByName(image, name, caller, operation);
                    case RequestedTopic.ById(var id) -> resolveById(image, id, caller, operation);
                };
        if (isReadOnly(topic, caller, operation)) {
            throw new ApiException(TopicErrors.internal(topic.name()));
        }
        return topic;
    }

    /// Like [#resolveTopic], but returns empty instead of failing, and records no denial.
    public Optional<TopicImage> findTopic(
            ClusterImage image, RequestedTopic key, RequestContext caller, Operation operation) {
        var topic =
                switch (key) {
                    case RequestedTopic.ByName(var name) -> image.topics().topic(name);
                    case RequestedTopic.ById(var id) -> image.topics().topic(id);
                };
        return topic.filter(
                found ->
                        allows(caller, operation, found.name())
                                && !isReadOnly(found, caller, operation));
    }

    private static boolean isReadOnly(
            TopicImage topic, RequestContext caller, Operation operation) {
        return MODIFYING_OPERATIONS.contains(operation)
                && TopicNameValidator.isInternal(topic.name())
                && !(caller.principal() instanceof Principal.Node);
    }

    private TopicImage resolveById(
            ClusterImage image, UUID id, RequestContext caller, Operation operation) {
        var topic = image.topics().topic(id).orElse(null);
        if (topic != null) {
            if (allows(caller, operation, topic.name())) {
                return topic;
            }
            var action = describe(operation, new Resource.Topic(topic.name()));
            var denial = deny(caller, action, DeniedResource.TOPIC);
            // Clients retry an unknown id, so a caller that may know the topic gets the cause.
            if (mayDescribeTopic(caller, topic.name())) {
                throw denial;
            }
        }
        throw new ApiException(TopicErrors.unknown(id));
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

    /// Records a denial and returns its error.
    ///
    /// @param action completes "is not authorized to"
    public ApiException deny(RequestContext caller, String action, DeniedResource resource) {
        var name = caller.principal().name();
        denials.record(
                new AuditEvent(
                        AuditEvent.Type.DENIED,
                        name,
                        caller.host(),
                        caller.protocol(),
                        action,
                        ""));
        var message =
                "principal " + MessageSanitizer.quote(name) + " is not authorized to " + action;
        return new ApiException(resource.addTo(ApiError.of(ErrorReason.ACL_DENIED, message)));
    }

    private static String describe(Operation operation, Resource resource) {
        return operation + " " + describe(resource);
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

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.validation.GroupIdValidator;
import dev.weir.common.validation.TopicNameValidator;

import java.util.EnumMap;
import java.util.Map;

/// Reports which actions a caller may not take, so that the web console can disable their buttons.
///
/// A client cannot derive this from the ACLs, because most users may not list them. This service
/// therefore runs the authorization checks of each action without performing it. Nothing was
/// attempted, so a failed check is not written to the audit log. The result grants nothing: every
/// request is authorized again by the service that performs it. Thread-safe; never blocks.
public final class PermissionService {
    private static final Resource CLUSTER = new Resource.Cluster();

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;

    public PermissionService(AccessControl access, SecurityCommandSubmitter commands) {
        this.access = access.withoutAuditLog();
        this.commands = commands;
    }

    /// Returns the error message of each denied action. Requires no permission, and the result does
    /// not depend on whether the topic and the group exist.
    ///
    /// @param topic a topic name, or empty to skip the actions that need one
    /// @param group a group id, or empty to skip the actions that need one
    /// @throws ApiException `INVALID_TOPIC_NAME` or `INVALID_REQUEST` if a name is invalid
    public Map<UserAction, String> listDenied(String topic, String group, RequestContext caller) {
        var checks = clusterChecks(caller);
        checks.put(UserAction.CREATE_TOPIC, () -> requireCreate(caller, topic));
        if (!topic.isEmpty()) {
            TopicErrors.requireName(topic);
            checks.putAll(topicChecks(caller, topic));
            checks.putAll(subjectChecks(caller, topic));
        }
        if (!group.isEmpty()) {
            var problem = GroupIdValidator.validate(group);
            if (problem.isPresent()) {
                throw new ApiException(ApiError.badField("group", problem.get()));
            }
            checks.put(UserAction.RESET_OFFSETS, () -> requireGroupRead(caller, group, topic));
            checks.put(
                    UserAction.RESEND_DEAD_LETTERS,
                    () -> requireDeadLetterResend(caller, group, topic));
            checks.put(
                    UserAction.DELETE_GROUP,
                    () -> access.requireGroup(caller, Operation.DELETE, group));
        }
        var denied = new EnumMap<UserAction, String>(UserAction.class);
        for (var check : checks.entrySet()) {
            try {
                check.getValue().run();
            } catch (ApiException e) {
                denied.put(check.getKey(), e.error().message());
            }
        }
        return denied;
    }

    private Map<UserAction, Runnable> clusterChecks(RequestContext caller) {
        var acls = commands.image().security().acls();
        var checks = new EnumMap<UserAction, Runnable>(UserAction.class);
        checks.put(UserAction.OPERATE_CLUSTER, () -> access.requireOperate(caller));
        checks.put(UserAction.ALTER_OPERATIONAL_CONFIGS, () -> requireOperationalConfigs(caller));
        checks.put(UserAction.ALTER_USERS, () -> access.requireCluster(caller, Operation.ALTER));
        checks.put(
                UserAction.ALTER_ACLS,
                () -> {
                    var _ = AclAuthority.require(access, caller, Operation.ALTER, acls);
                });
        checks.put(
                UserAction.ALTER_QUOTAS,
                () -> access.requireCluster(caller, Operation.ALTER_CONFIGS));
        checks.put(
                UserAction.ALTER_SCHEMA_SETTINGS,
                () -> access.requireCluster(caller, Operation.ALTER_CONFIGS));
        return checks;
    }

    private Map<UserAction, Runnable> topicChecks(RequestContext caller, String topic) {
        return Map.of(
                UserAction.READ_RECORDS, () -> access.requireTopic(caller, Operation.READ, topic),
                UserAction.PRODUCE_RECORDS, () -> requireModify(caller, Operation.WRITE, topic),
                UserAction.RESEND_RECORDS, () -> requireResend(caller, topic),
                UserAction.DELETE_RECORDS, () -> requireModify(caller, Operation.DELETE, topic),
                UserAction.DELETE_TOPIC, () -> requireModify(caller, Operation.DELETE, topic),
                UserAction.ADD_PARTITIONS, () -> requireModify(caller, Operation.ALTER, topic),
                UserAction.ALTER_TOPIC_CONFIGS,
                        () -> access.requireTopic(caller, Operation.ALTER_CONFIGS, topic),
                UserAction.CHANGE_REPLICATION_FACTOR,
                        () -> access.requireReplicationFactorChange(caller, topic));
    }

    private Map<UserAction, Runnable> subjectChecks(RequestContext caller, String topic) {
        return Map.of(
                UserAction.REGISTER_SCHEMAS,
                        () -> access.requireTopic(caller, Operation.WRITE, topic),
                UserAction.DELETE_SCHEMAS,
                        () -> access.requireTopic(caller, Operation.DELETE, topic),
                UserAction.ALTER_SCHEMA_SETTINGS,
                        () -> access.requireTopic(caller, Operation.ALTER_CONFIGS, topic));
    }

    private void requireCreate(RequestContext caller, String topic) {
        if (!topic.isEmpty()) {
            access.requireCreateTopic(caller, topic);
        } else if (!access.allows(caller, Operation.CREATE, CLUSTER)) {
            access.requireAnyTopic(caller, Operation.CREATE, commands.image());
        }
    }

    private void requireModify(RequestContext caller, Operation operation, String topic) {
        access.requireTopic(caller, operation, topic);
        if (TopicNameValidator.isInternal(topic)) {
            throw new ApiException(TopicErrors.internal(topic));
        }
    }

    private void requireResend(RequestContext caller, String source) {
        access.requireTopic(caller, Operation.READ, source);
        access.requireAnyTopic(caller, Operation.WRITE, commands.image());
    }

    private void requireDeadLetterResend(RequestContext caller, String group, String topic) {
        requireGroupRead(caller, group, topic);
        access.requireAnyTopic(caller, Operation.WRITE, commands.image());
    }

    private void requireGroupRead(RequestContext caller, String group, String topic) {
        access.requireGroup(caller, Operation.READ, group);
        if (topic.isEmpty()) {
            access.requireAnyRead(caller, commands.image());
        } else {
            access.requireTopic(caller, Operation.READ, topic);
        }
    }

    private void requireOperationalConfigs(RequestContext caller) {
        if (!access.allows(caller, Operation.ALTER_CONFIGS, CLUSTER)) {
            access.requireCluster(caller, Operation.OPERATE);
        }
    }
}

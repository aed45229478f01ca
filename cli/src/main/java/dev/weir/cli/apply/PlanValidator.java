// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import com.google.common.collect.Maps;

import dev.weir.api.v1.DeletionEstimate;
import dev.weir.api.v1.DeletionPlan;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.UserAction;
import dev.weir.cli.apply.core.Change;
import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.Plan;
import dev.weir.cli.apply.core.Warning;
import dev.weir.cli.topic.TopicContents;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPermission;
import dev.weir.common.validation.TopicNameValidator;

import io.grpc.Status;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Has the nodes check a plan without changing anything. They know what the planner does not: the
/// user's permissions, the cluster's limits, and which records a change deletes.
final class PlanValidator {
    private final WeirClient client;
    private final Plan plan;
    private final ClusterState.Caller caller;
    private final boolean isRestricted;
    private final ChangeSender sender;

    /// The ACLs that may give the user `GRANT`.
    private final List<Acl> ownGrants;

    /// Sorted, because concurrent calls add to it.
    private final Set<String> deletions = new ConcurrentSkipListSet<>();

    /// The deleted topics without records. One warning covers them, so that the others stand out.
    private final AtomicInteger emptyTopics = new AtomicInteger();

    /// The outcome of a validation.
    ///
    /// @param warnings the records that the plan deletes
    record Result(List<ChangeSender.Rejection> rejections, List<Warning> warnings) {}

    PlanValidator(WeirClient client, Plan plan, ClusterState cluster, ChangeSender sender) {
        this.client = client;
        this.plan = plan;
        this.caller = cluster.caller();
        this.isRestricted = cluster.restrictsCaller();
        this.sender = sender;
        this.ownGrants =
                cluster.acls().stream()
                        .filter(caller::isNamedBy)
                        .filter(acl -> acl.permission() == AclPermission.ALLOW)
                        .filter(
                                acl ->
                                        acl.operation() == AclOperation.GRANT
                                                || acl.operation() == AclOperation.ALL)
                        .toList();
    }

    Result validate() {
        // Nodes refuse to tier a topic until the cluster has a bucket, which the plan may add.
        boolean addsBucket =
                plan.changes(Change.ClusterUpdate.class).stream()
                        .anyMatch(
                                each ->
                                        each.settings()
                                                .set()
                                                .containsKey(TieringConfigKeys.URL.name()));
        Predicate<String> isChecked =
                key -> !addsBucket || !key.equals(TieringConfigKeys.ENABLE.name());
        var rejections =
                new ArrayList<>(
                        sender.createTopics(
                                topicsToCheck(),
                                /* validateOnly= */ true,
                                configs -> {
                                    var all = new TreeMap<>(plan.newDefaults());
                                    all.putAll(configs);
                                    return Maps.filterKeys(all, isChecked::test);
                                }));
        var needCalls = new ArrayList<Change>();
        for (var change : plan.changes()) {
            switch (change) {
                case Change.TopicCreation _ -> {}
                case Change.AclCreation(var acl, _) ->
                        aclDenial(change, acl).ifPresent(rejections::add);
                case Change.AclDeletion(var acl, _) ->
                        aclDenial(change, acl).ifPresent(rejections::add);
                case Change.QuotaUpdate _ ->
                        denial(change, UserAction.USER_ACTION_ALTER_QUOTAS)
                                .ifPresent(rejections::add);
                default -> needCalls.add(change);
            }
        }
        rejections.addAll(ChangeSender.sendEach(needCalls, change -> validate(change, isChecked)));
        if (emptyTopics.get() > 0) {
            deletions.add("%,d topic(s) without records are deleted".formatted(emptyTopics.get()));
        }
        return new Result(
                rejections,
                deletions.stream()
                        .map(text -> new Warning(Warning.Severity.CONFIRM, text))
                        .toList());
    }

    /// Unless ACLs apply, new topics that differ only in their names are equally valid, so one of
    /// them stands for all.
    private List<Change.TopicCreation> topicsToCheck() {
        var seen = new HashSet<String>();
        var topics = new ArrayList<Change.TopicCreation>();
        for (var creation : plan.changes(Change.TopicCreation.class)) {
            var topic = creation.topic();
            if (isRestricted
                    || seen.add(
                            topic.numPartitions()
                                    + " "
                                    + topic.replicationFactor()
                                    + topic.configs())) {
                topics.add(creation);
            }
        }
        return topics;
    }

    private Optional<ChangeSender.Rejection> denial(Change change, UserAction action) {
        return ChangeSender.attempt(change, _ -> require(caller.denied(), action));
    }

    /// A user without `ALTER` on the cluster can change an ACL only where it has `GRANT`. Nodes
    /// check more, with the client's address and with ACLs that it may not see.
    private Optional<ChangeSender.Rejection> aclDenial(Change change, Acl acl) {
        boolean isOutside =
                caller.denied().containsKey(UserAction.USER_ACTION_ALTER_USERS)
                        && ownGrants.stream().noneMatch(own -> own.includes(acl));
        return ChangeSender.attempt(
                change,
                _ -> {
                    require(caller.denied(), UserAction.USER_ACTION_ALTER_ACLS);
                    if (isOutside) {
                        throw denied("user " + caller.name() + " lacks GRANT on these resources");
                    }
                });
    }

    private void validate(Change change, Predicate<String> isChecked) {
        var mode = AlterMode.VALIDATE_ONLY;
        switch (change) {
            case Change.ClusterUpdate(var settings, _) ->
                    onClusterPreview(
                            sender.updateSettings(new ConfigResource.Cluster(), settings, mode)
                                    .getDeletionPlan());
            case Change.TopicUpdate update -> {
                var preview = sender.updateTopic(update, mode, isChecked).getDeletionPlan();
                if (preview.getTotalPartitions() > 0) {
                    deletions.add(
                            describe(
                                    "topic " + update.topic(),
                                    records(preview.getTotal()),
                                    preview.getUnknownPartitions()));
                }
            }
            case Change.ReplicationUpdate(var topic, _, int factor, _) ->
                    client.admin().reassignments().changeReplicationFactor(topic, factor, true);
            case Change.TopicDeletion(var topic, _, _) -> {
                var contents = TopicContents.of(client.admin().describeTopic(topic).getTopic());
                if (contents.records() == 0 && contents.unknownPartitions() == 0) {
                    emptyTopics.incrementAndGet();
                } else {
                    deletions.add(
                            "topic %s is deleted with %s".formatted(topic, contents.describe()));
                }
                requireOnTopic(topic, UserAction.USER_ACTION_DELETE_TOPIC);
            }
            case Change.GroupUpdate(var group, var settings, _) ->
                    sender.updateSettings(new ConfigResource.Group(group), settings, mode);
            case Change.SubjectUpdate update ->
                    requireOnSubject(
                            update.subject(), UserAction.USER_ACTION_ALTER_SCHEMA_SETTINGS);
            case Change.VersionCreation(var version, _) ->
                    requireOnSubject(version.getSubject(), UserAction.USER_ACTION_REGISTER_SCHEMAS);
            case Change.VersionDeletion deletion ->
                    requireOnSubject(deletion.subject(), UserAction.USER_ACTION_DELETE_SCHEMAS);
            default -> throw new IllegalArgumentException("needs no call: " + change);
        }
    }

    /// Leaves out the topics that get new settings first, because they have their own previews.
    private void onClusterPreview(DeletionPlan preview) {
        var updated =
                plan.changes(Change.TopicUpdate.class).stream()
                        .filter(update -> !update.settings().isEmpty())
                        .map(Change.TopicUpdate::topic)
                        .collect(Collectors.toSet());
        int partitions = preview.getTotalPartitions();
        int unknown = preview.getUnknownPartitions();
        long records = records(preview.getTotal());
        for (var partition : preview.getPartitionsList()) {
            if (updated.contains(partition.getTopic())) {
                partitions--;
                unknown -= partition.hasEstimate() ? 0 : 1;
                records -= records(partition.getEstimate());
            }
        }
        if (partitions > 0) {
            deletions.add(describe("topics that inherit the cluster's settings", records, unknown));
        }
    }

    private static long records(DeletionEstimate estimate) {
        return estimate.getRecords()
                + estimate.getExpiredRecords()
                + estimate.getCompactableRecords();
    }

    private static String describe(String owner, long records, int unknownPartitions) {
        var unknown =
                unknownPartitions == 0
                        ? ""
                        : ", and an unknown number in %d partition(s) without a responding leader"
                                .formatted(unknownPartitions);
        return "%s: the new settings delete up to %,d record(s)%s"
                .formatted(owner, records, unknown);
    }

    private void requireOnSubject(String subject, UserAction action) {
        if (subject.isEmpty()) {
            require(caller.denied(), action);
            return;
        }
        // This read checks the name.
        client.schemas()
                .getSchemaSettings(
                        GetSchemaSettingsRequest.newBuilder().setSubject(subject).build());
        var topic = subject.replaceFirst("(?<=.)-(key|value)$", "");
        if (TopicNameValidator.validate(topic).isEmpty()) {
            requireOnTopic(topic, action);
        }
    }

    private void requireOnTopic(String topic, UserAction action) {
        if (isRestricted) {
            require(ClusterReader.deniedActions(client, topic), action);
        }
    }

    private static void require(Map<UserAction, String> denied, UserAction action) {
        var cause = denied.get(action);
        if (cause != null) {
            throw denied(cause);
        }
    }

    private static ClientException.Rejected denied(String cause) {
        return new ClientException.Rejected(
                Status.Code.PERMISSION_DENIED,
                ErrorReasons.ACL_DENIED,
                cause,
                Map.of(),
                Optional.empty());
    }
}

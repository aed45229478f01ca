// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.UserAction;
import dev.weir.cli.apply.core.Change;
import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.Plan;
import dev.weir.cli.security.AclText;
import dev.weir.cli.security.SecurityProtos;
import dev.weir.client.AlterMode;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPermission;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Carries out a validated plan in steps, and stops after the first step with a rejection.
///
/// The order makes every intermediate state safe: a topic has its ACLs and schemas from the start,
/// new permissions exist before old ones are removed, and deletions follow everything else. Not
/// thread-safe.
final class PlanExecutor {
    /// Keeps a request below the message size limit, even with the longest names.
    private static final int ITEMS_PER_REQUEST = 2_000;

    /// The limit for a user who has `GRANT` instead of `ALTER` on the cluster.
    private static final int DELEGATED_ACLS_PER_REQUEST = 250;

    private final WeirClient client;
    private final Plan plan;
    private final ClusterState.Caller caller;
    private final ChangeSender sender;
    private final AlterMode mode;
    private final Consumer<String> warnings;

    /// @param mode whether changed settings may delete records
    PlanExecutor(
            WeirClient client,
            Plan plan,
            ClusterState.Caller caller,
            ChangeSender sender,
            AlterMode mode,
            Consumer<String> warnings) {
        this.client = client;
        this.plan = plan;
        this.caller = caller;
        this.sender = sender;
        this.mode = mode;
        this.warnings = warnings;
    }

    /// Returns the rejections of the step that failed, or an empty list if all changes were made.
    List<ChangeSender.Rejection> execute() {
        var schemas = new SchemaExecutor(client.schemas(), plan, warnings);
        // A denial that could prevent the remaining steps waits for them. New permissions then wait
        // too, because they must not exist without that denial.
        boolean restrictsCaller =
                plan.changes(Change.AclCreation.class).stream()
                        .anyMatch(creation -> restrictsCaller(creation.acl()));
        Predicate<Acl> waits = acl -> isDenial(acl) ? restrictsCaller(acl) : restrictsCaller;
        List<Supplier<List<ChangeSender.Rejection>>> steps =
                List.of(
                        () -> createAcls(waits.negate()),
                        () -> updateCluster(/* isInherited= */ false),
                        schemas::updateSettings,
                        schemas::createVersions,
                        () ->
                                each(
                                        Change.TopicUpdate.class,
                                        update -> sender.updateTopic(update, mode, _ -> true)),
                        () -> updateCluster(/* isInherited= */ true),
                        () -> each(Change.TopicUpdate.class, this::removeInterimSettings),
                        () ->
                                sender.createTopics(
                                        plan.changes(Change.TopicCreation.class),
                                        /* validateOnly= */ false,
                                        UnaryOperator.identity()),
                        this::updateReplication,
                        () -> each(Change.GroupUpdate.class, this::updateGroup),
                        () -> each(Change.TopicDeletion.class, this::deleteTopic),
                        schemas::deleteVersions,
                        this::updateQuotas,
                        () -> createAcls(waits),
                        this::deleteAcls);
        for (var step : steps) {
            var rejections = step.get();
            if (!rejections.isEmpty()) {
                return rejections;
            }
        }
        return List.of();
    }

    private <T extends Change> List<ChangeSender.Rejection> each(Class<T> kind, Consumer<T> send) {
        return ChangeSender.sendEach(plan.changes(kind), send);
    }

    /// @param isInherited selects the defaults for topics, or else the other settings
    private List<ChangeSender.Rejection> updateCluster(boolean isInherited) {
        Predicate<String> isSelected =
                key ->
                        ConfigKeys.key(key).filter(ConfigKeys::isTopicLevel).isPresent()
                                == isInherited;
        return each(
                Change.ClusterUpdate.class,
                update -> {
                    var part = update.settings().only(isSelected);
                    if (!part.isEmpty()) {
                        sender.updateSettings(new ConfigResource.Cluster(), part, mode);
                    }
                });
    }

    private void removeInterimSettings(Change.TopicUpdate update) {
        var keys = List.copyOf(sender.interimSettings(update).keySet());
        if (!keys.isEmpty()) {
            client.admin()
                    .alterConfigs(new ConfigResource.Topic(update.topic()), Map.of(), keys, mode);
        }
    }

    /// Each reassignment is placed with the earlier ones in view, so they are not concurrent.
    private List<ChangeSender.Rejection> updateReplication() {
        var updates = plan.changes(Change.ReplicationUpdate.class);
        var reassignments = client.admin().reassignments();
        var rejections =
                ChangeSender.sendInOrder(
                        updates,
                        each ->
                                reassignments.changeReplicationFactor(
                                        each.topic(), each.factor(), false));
        if (!updates.isEmpty() && rejections.isEmpty()) {
            warnings.accept(
                    "replicas change in the background: 'weir cluster reassignments' shows the"
                            + " progress");
        }
        return rejections;
    }

    private void deleteTopic(Change.TopicDeletion deletion) {
        var topic = TopicDescription.newBuilder().setName(deletion.topic()).setId(deletion.id());
        client.admin().deleteTopic(topic.build());
    }

    private void updateGroup(Change.GroupUpdate update) {
        sender.updateSettings(new ConfigResource.Group(update.group()), update.settings(), mode);
    }

    private List<ChangeSender.Rejection> updateQuotas() {
        return ChangeSender.inBatches(
                plan.changes(Change.QuotaUpdate.class),
                ITEMS_PER_REQUEST,
                batch ->
                        client.admin()
                                .security()
                                .alterQuotas(
                                        batch.stream().map(PlanExecutor::alteration).toList()));
    }

    private static QuotaAlteration alteration(Change.QuotaUpdate update) {
        var alteration =
                QuotaAlteration.newBuilder()
                        .setEntity(SecurityProtos.message(update.entity()))
                        .addAllRemove(update.settings().removed());
        update.settings()
                .set()
                .forEach((key, limit) -> alteration.putSet(key, Double.parseDouble(limit)));
        return alteration.build();
    }

    /// Denials come first, so that a partly applied plan allows nothing that the files forbid.
    private List<ChangeSender.Rejection> createAcls(Predicate<Acl> isSelected) {
        var creations = new ArrayList<>(plan.changes(Change.AclCreation.class));
        creations.removeIf(creation -> !isSelected.test(creation.acl()));
        creations.sort(Comparator.comparing(creation -> !isDenial(creation.acl())));
        return ChangeSender.inBatches(
                creations,
                aclsPerRequest(),
                batch ->
                        client.admin()
                                .security()
                                .createAcls(
                                        batch.stream()
                                                .map(each -> SecurityProtos.binding(each.acl()))
                                                .toList())
                                .getWarningsList()
                                .forEach(warnings));
    }

    /// The user's own permissions and all denials come last, for the reasons above.
    private List<ChangeSender.Rejection> deleteAcls() {
        var deletions = new ArrayList<>(plan.changes(Change.AclDeletion.class));
        deletions.sort(
                Comparator.comparing((Change.AclDeletion each) -> isDenial(each.acl()))
                        .thenComparing(each -> caller.isNamedBy(each.acl())));
        return ChangeSender.inBatches(
                deletions,
                aclsPerRequest(),
                batch ->
                        client.admin()
                                .security()
                                .deleteAcls(
                                        batch.stream()
                                                .map(
                                                        each ->
                                                                AclText.filter(
                                                                        SecurityProtos.binding(
                                                                                each.acl())))
                                                .toList()));
    }

    private int aclsPerRequest() {
        return caller.denied().containsKey(UserAction.USER_ACTION_ALTER_USERS)
                ? DELEGATED_ACLS_PER_REQUEST
                : ITEMS_PER_REQUEST;
    }

    private boolean restrictsCaller(Acl acl) {
        return isDenial(acl) && acl.operation() != AclOperation.READ && caller.isNamedBy(acl);
    }

    private static boolean isDenial(Acl acl) {
        return acl.permission() == AclPermission.DENY;
    }
}

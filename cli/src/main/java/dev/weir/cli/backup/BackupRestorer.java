// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.cli.backup.RestoreOptions.Expiry;
import dev.weir.cli.backup.RestorePlan.Action;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.copy.MissingGroups;
import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// One run of `weir backup restore`, which writes a backup into a cluster.
///
/// It adds the ACLs that deny, and creates the topics with a temporary configuration for the
/// duration of the copy. It then writes the records, commits the consumer groups' offsets, gives
/// the topics their final configuration, and adds the remaining ACLs and the quotas.
///
/// A run can be killed at any time and repeated, because every step is idempotent and the progress
/// is stored in the target cluster ([RestoreMarkers]). Not thread-safe.
public final class BackupRestorer implements AutoCloseable {
    private final WeirClient client;
    private final Admin admin;
    private final BackupDirectory directory;
    private final RestoreOptions options;
    private final BackupListener listener;
    private final ClusterRetrier retrier;
    private final TieredTopicRestorer tiered;
    private final Map<String, List<PartitionRestoreTask>> tasks = new HashMap<>();

    /// Prepares a run.
    ///
    /// @param directory only read, and closed by the caller
    public BackupRestorer(
            WeirClient client,
            BackupDirectory directory,
            RestoreOptions options,
            BackupListener listener) {
        this.client = client;
        this.admin = client.admin();
        this.directory = directory;
        this.options = options;
        this.listener = listener;
        this.tiered = new TieredTopicRestorer(client, options, listener);
        this.retrier = new ClusterRetrier(options.retryTimeout(), listener);
    }

    /// Verifies the selected topics of the backup and checks the cluster, without changing
    /// anything.
    ///
    /// @throws BackupException if the backup is damaged, or cannot be restored into this cluster
    public RestorePlan plan() {
        var planner = new RestorePlanner(client, directory, options, listener, tiered);
        var plan = planner.plan();
        var resumed =
                plan.topics().stream()
                        .filter(each -> each.action() == Action.RESUME)
                        .map(RestorePlan.Topic::backup)
                        .toList();
        forEachPartition("compare", "compared", resumed, PartitionRestoreTask::compare);
        planner.warnings().forEach(listener::onWarning);
        return plan;
    }

    /// Carries out the result of [#plan].
    ///
    /// @return the size of the batches that this run wrote, in bytes
    /// @throws BackupException if the restore fails; another run resumes it
    public long restore(RestorePlan plan) {
        var security = new SecurityCopier(admin, retrier);
        security.writeRestrictions(plan.security()).forEach(listener::onWarning);
        tiered.prepare();
        // The schemas come first, so that no restored record has an id of another schema.
        new SchemaCopier(client, directory, retrier).restore(plan.schemas(), listener);
        var markers = new RestoreMarkers(admin);
        var incomplete =
                plan.topics().stream().filter(each -> each.action() != Action.CONFIGURE).toList();
        var backups = incomplete.stream().map(RestorePlan.Topic::backup).toList();
        for (var topic : incomplete) {
            listener.onProgress("creating topic " + topic.backup().name());
            retrier.run("create topic " + topic.backup().name(), () -> prepare(topic));
        }
        retrier.run(
                "mark the restore as started",
                () -> markers.write(backups, RestoreMarkers.Stage.COPYING));
        // Tiered topics come first, because their source may delete its objects.
        long tieredBytes = tiered.restore(incomplete);
        forEachPartition("restore", "restored", backups, PartitionRestoreTask::restore);
        var missingGroups = new MissingGroups(listener::onWarning);
        restoreGroupOffsets(plan.topics(), missingGroups);
        retrier.run(
                "mark the records as restored",
                () -> markers.write(backups, RestoreMarkers.Stage.COPIED));
        plan.groupConfigs().forEach(this::configureGroup);
        var unlimited = new ArrayList<String>();
        for (var topic : plan.topics()) {
            var name = topic.backup().name();
            listener.onProgress("configuring topic " + name);
            if (!retrier.call("configure topic " + name, () -> finish(topic))) {
                unlimited.add(name);
            }
        }
        // Any earlier, the quotas would slow down the restore itself.
        security.writeRemainder(plan.security()).forEach(listener::onWarning);
        reportUnlimited(unlimited);
        var error = missingGroups.error();
        if (error.isPresent()) {
            // The markers stay, so that another run accepts the topics and adds the groups.
            throw new BackupException(error.get());
        }
        retrier.run(
                "mark the restore as complete",
                () ->
                        markers.remove(
                                plan.topics().stream().map(RestorePlan.Topic::backup).toList()));
        return tieredBytes
                + tasks.values().stream()
                        .flatMap(List::stream)
                        .mapToLong(PartitionRestoreTask::writtenBytes)
                        .sum();
    }

    /// Returns the offsets of the tiered partitions: as planned, or as restored after [#restore].
    List<TieredTopicRestorer.Range> tieredPartitions() {
        return tiered.ranges();
    }

    @Override
    public void close() {
        tiered.close();
    }

    private void prepare(RestorePlan.Topic topic) {
        var name = topic.backup().name();
        int partitions = topic.backup().partitions().size();
        if (topic.action() == Action.CREATE) {
            try {
                var _ =
                        admin.createTopic(
                                new NewTopic(
                                        name,
                                        partitions,
                                        topic.replicationFactor(),
                                        topic.temporaryConfigs()),
                                false);
                return;
            } catch (ClientException.Rejected e) {
                // An earlier attempt with an unknown outcome may have created the topic.
                if (!e.reason().equals(ErrorReasons.TOPIC_EXISTS)) {
                    throw e;
                }
                requireCreatedByRestore(topic);
                return;
            }
        }
        int newPartitions = admin.partitionsFor(name).size() < partitions ? partitions : 0;
        var _ =
                admin.alterTopic(
                        name,
                        new TopicChange(newPartitions, topic.temporaryConfigs(), List.of()),
                        false);
    }

    private void requireCreatedByRestore(RestorePlan.Topic topic) {
        var name = topic.backup().name();
        var overrides =
                admin.describeConfigs(new ConfigResource.Topic(name)).getConfigsList().stream()
                        .filter(each -> each.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC)
                        .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
        if (!topic.isPrepared(admin.partitionsFor(name).size(), overrides)) {
            throw new BackupException(
                    "another client created topic %s during the restore: stop that client and delete the topic, or skip it with --exclude %s"
                            .formatted(name, topic.backup().label()));
        }
    }

    /// Runs a step for all partitions of topics that exist in the cluster.
    ///
    /// @param verb names the step in errors
    /// @param participle names the step in the progress line
    private void forEachPartition(
            String verb,
            String participle,
            List<TopicBackup> topics,
            Consumer<PartitionRestoreTask> step) {
        var all = new ArrayList<PartitionRestoreTask>();
        for (var topic : topics) {
            all.addAll(tasks.computeIfAbsent(topic.name(), _ -> createTasks(topic)));
        }
        long totalBytes = topics.stream().mapToLong(TopicBackup::sizeBytes).sum();
        ParallelTasks.run(
                all,
                task ->
                        retrier.run(
                                verb + " " + task.partition(),
                                task::restoredBytes,
                                () -> step.accept(task)),
                finished -> {
                    long doneBytes =
                            all.stream().mapToLong(PartitionRestoreTask::restoredBytes).sum();
                    listener.onProgress(
                            "%s %,d of %,d MB, %,d of %,d partitions complete"
                                    .formatted(
                                            participle,
                                            doneBytes / 1_000_000,
                                            totalBytes / 1_000_000,
                                            finished,
                                            all.size()));
                });
    }

    private List<PartitionRestoreTask> createTasks(TopicBackup topic) {
        var name = topic.name();
        var described = retrier.call("describe topic " + name, () -> admin.describeTopic(name));
        var topicId = AdminResults.hex(described.getTopic().getId());
        var created = new ArrayList<PartitionRestoreTask>();
        for (int i = 0; i < topic.partitions().size(); i++) {
            var partition = new TopicPartition(name, i);
            if (!tiered.restores(partition)) {
                created.add(
                        new PartitionRestoreTask(
                                client, directory, partition, topicId, topic.partitions().get(i)));
            }
        }
        return created;
    }

    private void configureGroup(String group, Map<String, String> configs) {
        retrier.run(
                "configure group " + group,
                () -> admin.alterConfigs(new ConfigResource.Group(group), configs, List.of()));
    }

    private void restoreGroupOffsets(List<RestorePlan.Topic> topics, MissingGroups missing) {
        var byGroup = new TreeMap<String, Map<TopicPartition, CommittedOffset>>();
        var copiedTopics = new HashSet<String>();
        for (var planned : topics) {
            var topic = planned.backup();
            if (planned.action() == Action.CONFIGURE) {
                copiedTopics.add(topic.name());
            }
            for (var group : topic.groups().keySet()) {
                var offsets = byGroup.computeIfAbsent(group, _ -> new HashMap<>());
                for (var each : topic.offsetsToRestore(group).entrySet()) {
                    var partition = new TopicPartition(topic.name(), each.getKey());
                    offsets.put(partition, tiered.withinLog(partition, each.getValue()));
                }
            }
        }
        byGroup.forEach(
                (group, offsets) -> {
                    listener.onProgress("restoring group " + group);
                    retrier.run(
                            "restore the offsets of group " + group,
                            () -> restoreGroup(group, offsets, copiedTopics, missing));
                });
    }

    /// @param copiedTopics the topics that an earlier run has filled. Applications may already be
    ///   using them, so only the offsets that are missing are committed.
    private void restoreGroup(
            String group,
            Map<TopicPartition, CommittedOffset> offsets,
            Set<String> copiedTopics,
            MissingGroups missing) {
        var target = new GroupOffsets(admin);
        var shareTarget = new ShareGroupOffsets(admin);
        boolean isShare = offsets.values().stream().anyMatch(CommittedOffset::isShare);
        var wanted = new HashMap<>(offsets);
        try {
            if (!copiedTopics.isEmpty()) {
                var present =
                        isShare
                                ? shareTarget.started(group).keySet()
                                : target.committed(group).keySet();
                present.stream()
                        .filter(partition -> copiedTopics.contains(partition.topic()))
                        .forEach(wanted::remove);
            }
            if (isShare) {
                shareTarget.reset(group, wanted);
            } else if (target.advance(group, wanted)) {
                listener.onWarning(
                        "group %s is ahead of the backup in some partitions: its higher offsets were kept"
                                .formatted(group));
            }
        } catch (ClientException e) {
            if (!missing.addIfFull(group, e)) {
                throw e;
            }
        }
    }

    /// Reports the topics whose records have reached the end of their retention since the plan.
    private void reportUnlimited(List<String> topics) {
        if (topics.isEmpty()) {
            return;
        }
        var cause =
                "records expired during the restore, so retention is still off for %s"
                        .formatted(String.join(", ", topics));
        if (options.expiry() == Expiry.UNDECIDED) {
            // The markers stay, so that another run accepts the topics and configures them.
            throw new BackupException(
                    "%s: run the command again, and %s"
                            .formatted(cause, RestoreRetentionCheck.REMEDY));
        }
        listener.onWarning(cause + ": set a limit later with 'weir topic alter'");
    }

    /// Replaces the temporary configuration by the real one.
    ///
    /// @return false if retention was left off, because it would delete restored records unasked
    private boolean finish(RestorePlan.Topic topic) {
        var name = topic.backup().name();
        // The temporary keys are named explicitly, because the node that describes the topic may
        // lag.
        var removed = new TreeSet<>(topic.temporaryConfigs().keySet());
        admin.describeConfigs(new ConfigResource.Topic(name)).getConfigsList().stream()
                .filter(each -> each.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC)
                .map(ConfigEntry::getName)
                .forEach(removed::add);
        var change = change(topic.configs(), removed);
        boolean isKept = options.expiry() != Expiry.ALLOW && deletesRecords(name, change);
        if (isKept) {
            var configs = new TreeMap<>(topic.configs());
            configs.put(ConfigKeys.RETENTION_MS.name(), "-1");
            configs.put(ConfigKeys.RETENTION_BYTES.name(), "-1");
            change = change(configs, removed);
        }
        // Turning compaction on again needs this mode too.
        var _ = admin.alterTopic(name, change, AlterMode.ALLOW_DELETION);
        return !isKept;
    }

    private static TopicChange change(Map<String, String> configs, Set<String> oldKeys) {
        return new TopicChange(
                0, configs, oldKeys.stream().filter(key -> !configs.containsKey(key)).toList());
    }

    private boolean deletesRecords(String topic, TopicChange change) {
        var plan = admin.alterTopic(topic, change, AlterMode.VALIDATE_ONLY).getDeletionPlan();
        return plan.getTotal().getRecords() > 0;
    }
}

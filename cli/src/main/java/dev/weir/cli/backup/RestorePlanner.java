// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.TopicListing;
import dev.weir.cli.backup.RestorePlan.Action;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Checks a backup and the target cluster, and plans the restore. It changes nothing. Not
/// thread-safe.
final class RestorePlanner {
    /// An upper bound for the size of a produce request without its batch.
    private static final int REQUEST_OVERHEAD_BYTES = 300;

    private final WeirClient client;
    private final Admin admin;
    private final BackupDirectory directory;
    private final RestoreOptions options;
    private final BackupListener listener;
    private final ClusterRetrier retrier;
    private final TieredTopicRestorer tiered;

    /// The warnings, which are reported only if the restore is not refused.
    private final List<String> warnings = new ArrayList<>();

    /// The label of each topic's version with deleted records, unless that one is selected.
    private final Map<String, String> removedLabels = new TreeMap<>();

    private final RestoreRetentionCheck retention;

    RestorePlanner(
            WeirClient client,
            BackupDirectory directory,
            RestoreOptions options,
            BackupListener listener,
            TieredTopicRestorer tiered) {
        this.tiered = tiered;
        this.client = client;
        this.admin = client.admin();
        this.directory = directory;
        this.options = options;
        this.listener = listener;
        this.retrier = new ClusterRetrier(options.retryTimeout(), listener);
        this.retention = new RestoreRetentionCheck(options.expiry(), warnings::add);
    }

    /// @throws BackupException if the backup is damaged, or cannot be restored into this cluster
    RestorePlan plan() {
        var stored = readManifest();
        var versions = tiered.finder().withNewTopics(stored, options.filter());
        var labels =
                select(stored.withTopics(versions)).stream()
                        .map(TopicBackup::label)
                        .collect(Collectors.toSet());
        var manifest = tiered.plan(stored, versions, labels);
        warnings.addAll(tiered.warnings());
        var selected =
                manifest.topics().stream().filter(each -> labels.contains(each.label())).toList();
        var shortfall = checkShortfall(manifest, selected);
        var verified =
                new BackupVerifier(directory, listener)
                        .verify(rename(selected)).stream()
                                .map(tiered.finder()::withContents)
                                .toList();
        var topics = verified.stream().map(VerifiedTopic::topic).toList();
        Optional<List<String>> selection =
                options.filter().included().isEmpty()
                        ? Optional.empty()
                        : Optional.of(topics.stream().map(TopicBackup::name).toList());
        var schemaCopier = new SchemaCopier(client, directory, retrier);
        var schemas =
                schemaCopier.plan(
                        manifest,
                        selection,
                        !options.skipsSchemas() && tiered.isFromOtherCluster());
        warnings.addAll(schemas.warnings());
        if (tiered.isFromOtherCluster()) {
            schemaCopier.warnAboutIdCollisions(manifest).ifPresent(warnings::add);
        }
        var existing =
                admin.listTopics(false).getTopicsList().stream()
                        .collect(Collectors.toMap(TopicListing::getName, each -> each));
        var stages =
                existing.isEmpty()
                        ? Map.<String, RestoreMarkers.Stage>of()
                        : retrier.call(
                                "look for an interrupted restore",
                                () -> new RestoreMarkers(admin).read(topics));
        var defaults =
                admin.describeConfigs(new ConfigResource.Cluster()).getConfigsList().stream()
                        .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
        int maxMessageBytes = admin.serverInfo().getLimits().getMaxMessageBytes();
        var planned = new ArrayList<RestorePlan.Topic>();
        for (var each : verified) {
            var name = each.topic().name();
            if (each.maxBatchBytes() + REQUEST_OVERHEAD_BYTES > maxMessageBytes) {
                throw new BackupException(
                        "topic %s has a batch of %d bytes, which is too large for grpc.max.message.bytes=%d: increase that setting on the nodes"
                                .formatted(name, each.maxBatchBytes(), maxMessageBytes));
            }
            planned.add(planTopic(each, existing.get(name), stages.get(name), defaults));
        }

        var groupConfigs = new TreeMap<>(manifest.groupConfigs());
        if (!options.filter().included().isEmpty()) {
            groupConfigs
                    .keySet()
                    .removeIf(
                            group ->
                                    topics.stream()
                                            .noneMatch(topic -> topic.groups().containsKey(group)));
        }
        new RestoreGroupCheck(admin, retrier).requireRestorable(planned);
        RestoreSpaceCheck.requireSpace(
                planned,
                retrier.call(
                        "read the free disk space", () -> admin.describeNodes().getNodesList()));
        var plan =
                new RestorePlan(planned, groupConfigs, planSecurity(manifest), schemas, shortfall);
        retention.requireChoice();
        warnAboutRemainingFilters(plan);
        return plan;
    }

    /// A restore removes no configuration. A filter that only the target has would make a restored
    /// group skip records that it received in the source.
    private void warnAboutRemainingFilters(RestorePlan plan) {
        var key = GroupConfigKeys.FILTER.name();
        var groups = plan.groups();
        var metadata =
                retrier.call("read the metadata", () -> admin.metadata(OptionalLong.empty()));
        for (var config : metadata.getImage().getConfigsList()) {
            if (!config.getName().equals(key) || config.getValue().isBlank()) {
                continue;
            }
            var group = config.getScope().substring(BackupCreator.GROUP_SCOPE.length());
            if (groups.contains(group)
                    && !plan.groupConfigs().getOrDefault(group, Map.of()).containsKey(key)) {
                warnings.add(
                        "group %s keeps a filter that the backup does not have, and will skip records: to remove it, run 'weir group config %s --remove-config filter'"
                                .formatted(group, DisplayText.shellQuote(group)));
            }
        }
    }

    private BackupManifest readManifest() {
        var backup = directory.manifest();
        if (backup.isPresent() && options.asOfMs().isPresent()) {
            throw new BackupException(
                    "--as-of applies only to a cluster's remote.storage.url, but %s holds a backup: 'weir backup verify' lists its versions"
                            .formatted(directory.root()));
        }
        var stored =
                backup.or(() -> options.bucket().flatMap(tiered::findWithoutBackup))
                        .orElseGet(directory::requireManifest);
        var manifest = options.skipsSchemas() ? stored.withoutSchemas() : stored;
        return options.settingsRun().isEmpty()
                ? manifest
                : new FormerSettings(directory).applyTo(manifest, options.settingsRun().getAsInt());
    }

    private BackupShortfall checkShortfall(BackupManifest manifest, List<TopicBackup> topics) {
        var whole = BackupShortfall.of(manifest, topics);
        var shortfall = options.filter().included().isEmpty() ? whole : whole.ofNamedTopics();
        if (shortfall.isIncomplete() && !options.allowsIncomplete()) {
            shortfall.describe().forEach(listener::onWarning);
            throw new BackupException(
                    "the backup is incomplete, so nothing was restored: to restore what it has, add"
                            + " --allow-incomplete");
        }
        warnings.addAll(shortfall.describe());
        for (var topic : topics) {
            if (topic.isRemoved() && topic.uncopiedOffsets() > 0) {
                warnings.add(RemovedRecordsText.describe(topic));
            }
            if (topic.isFormer()
                    && topics.stream()
                            .anyMatch(
                                    each -> each.run() > topic.run() && !each.groups().isEmpty())) {
                warnings.add(
                        "%s is older than the group offsets of the other topics, and may lack records that those groups have produced"
                                .formatted(topic.label()));
            }
        }
        return shortfall;
    }

    private List<TopicBackup> rename(List<TopicBackup> topics) {
        var name = options.newName();
        if (name.isEmpty()) {
            return topics;
        }
        if (topics.size() != 1 || options.filter().included().isEmpty()) {
            throw new BackupException("--as needs exactly one topic: select it with --topic");
        }
        return List.of(topics.getFirst().renamed(name.get()));
    }

    /// A restore of single topics leaves out ACLs and quotas, because it would bring back those
    /// that were deleted since the backup.
    private SecurityBackup planSecurity(BackupManifest manifest) {
        var security = manifest.security();
        if (security == null || security.isEmpty() || options.skipsSecurity()) {
            return SecurityBackup.EMPTY;
        }
        if (!options.filter().included().isEmpty()) {
            warnings.add("the backup's ACLs and quotas are restored only without --topic");
            return SecurityBackup.EMPTY;
        }
        var copier = new SecurityCopier(admin, retrier);
        copier.requireWritable(security);
        // An operator who asks for the settings of an earlier run wants what was removed since.
        if (!options.restoresGrants() && options.settingsRun().isEmpty()) {
            boolean isSource = manifest.clusterId().equals(admin.serverInfo().getClusterId());
            var revoked = copier.revokedGrants(security, isSource);
            revoked.forEach(
                    acl ->
                            listener.onWarning(
                                    "the backup would grant " + SecurityCopier.describe(acl)));
            if (!revoked.isEmpty()) {
                throw new BackupException(
                        "the backup has %d grant(s) that this cluster lacks and may have revoked, so nothing was restored: add --restore-grants to add them, or --skip-security to leave the cluster's ACLs and quotas as they are"
                                .formatted(revoked.size()));
            }
        }
        warnings.add("a backup has no passwords: create users with 'weir user create'");
        return security;
    }

    /// Returns the warnings that [#plan] has collected.
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    private List<TopicBackup> select(BackupManifest manifest) {
        var filter = options.filter();
        // A former version is restored only if it is named exactly.
        var candidates =
                manifest.topics().stream()
                        .filter(
                                each ->
                                        !each.isFormer()
                                                || filter.included().contains(each.label()))
                        .toList();
        var unmatched = filter.firstUnmatched(candidates.stream().map(TopicBackup::label).toList());
        if (unmatched.isPresent()) {
            var remedy =
                    manifest.topics().reversed().stream()
                            .filter(each -> each.name().equals(unmatched.get()))
                            .min(Comparator.comparing(TopicBackup::isRemoved))
                            .map(
                                    each ->
                                            "it was deleted, so restore its last state with --topic"
                                                    + " "
                                                    + each.label())
                            .orElse("'weir backup verify' lists the topics");
            throw new BackupException(
                    "the backup has no topic %s: %s".formatted(unmatched.get(), remedy));
        }
        // Reported at once, because the topic that was meant may make the plan fail.
        filter.exclusionWarnings(manifest.topics().stream().map(TopicBackup::label).toList())
                .forEach(listener::onWarning);
        var byName = new TreeMap<String, TopicBackup>();
        for (var topic : candidates) {
            var other = filter.test(topic.label()) ? byName.put(topic.name(), topic) : null;
            if (other != null) {
                throw new BackupException(
                        "%s and %s are versions of the same topic: select only one of them"
                                .formatted(other.label(), topic.label()));
            }
        }
        for (var topic : manifest.topics()) {
            if (topic.isFormer() && topic.run() == TopicBackup.NO_RUN) {
                if (filter.test(topic.name()) && !filter.included().contains(topic.label())) {
                    warnings.add(
                            "the bucket also has a tiered topic %s that no backup lists, which is restored only with --topic %s"
                                    .formatted(topic.name(), topic.label()));
                }
            } else if (topic.isRemoved()) {
                var selected = byName.get(topic.name());
                if (selected == null ? filter.included().isEmpty() : !selected.isRemoved()) {
                    removedLabels.put(topic.name(), topic.label());
                    warnings.add(
                            "the records that were deleted from topic %s are restored only with --topic %s"
                                    .formatted(topic.name(), topic.label()));
                }
            } else if (topic.isFormer() && filter.included().isEmpty()) {
                warnings.add(
                        "%s is a former version of topic %s, and is restored only with --topic %s"
                                .formatted(topic.label(), topic.name(), topic.label()));
            }
        }
        return List.copyOf(byName.values());
    }

    private RestorePlan.Topic planTopic(
            VerifiedTopic verified,
            @Nullable TopicListing existing,
            RestoreMarkers.@Nullable Stage stage,
            Map<String, String> defaults) {
        var topic = verified.topic();
        int wanted =
                options.replicationFactor() > 0
                        ? options.replicationFactor()
                        : topic.replicationFactor();
        int replicationFactor = existing == null ? wanted : existing.getReplicationFactor();
        var action = existing == null ? Action.CREATE : actionFor(topic, existing, stage);
        if (action == Action.FILL && wanted > 0 && replicationFactor != wanted) {
            warnings.add(
                    "topic %s exists and keeps its replication factor of %d instead of %d"
                            .formatted(topic.name(), replicationFactor, wanted));
        }
        var planned =
                new RestorePlan.Topic(
                        verified,
                        action,
                        replicationFactor,
                        configs(topic, replicationFactor, defaults));
        validate(planned);
        return new RestorePlan.Topic(
                verified,
                action,
                replicationFactor,
                retention.apply(verified, planned.configs(), defaults));
    }

    private Action actionFor(
            TopicBackup topic, TopicListing existing, RestoreMarkers.@Nullable Stage stage) {
        if (stage == RestoreMarkers.Stage.COPIED) {
            return Action.CONFIGURE;
        }
        for (int i = 0; stage == null && i < existing.getPartitions(); i++) {
            var partition = new TopicPartition(topic.name(), i);
            try (var reader =
                    client.storedBatchReader(partition, AdminResults.hex(existing.getId()))) {
                long endOffset =
                        retrier.call("read the offsets of " + partition, reader::bounds)
                                .highWatermark();
                if (endOffset > 0) {
                    throw new BackupException(
                            "topic %s is not empty (%s ends at offset %d): delete the topic first, or skip it with --exclude %s"
                                            .formatted(
                                                    topic.name(),
                                                    partition,
                                                    endOffset,
                                                    topic.label())
                                    + (removedLabels.containsKey(topic.name())
                                            ? "; its deleted records are only in --topic "
                                                    + removedLabels.get(topic.name())
                                            : ""));
                }
            }
        }
        if (existing.getPartitions() > topic.partitions().size()) {
            throw new BackupException(
                    "topic %s has %d partitions, but %d in the backup: delete the topic first, or skip it with --exclude %s"
                            .formatted(
                                    topic.name(),
                                    existing.getPartitions(),
                                    topic.partitions().size(),
                                    topic.label()));
        }
        return stage == null ? Action.FILL : Action.RESUME;
    }

    private Map<String, String> configs(
            TopicBackup topic, int replicationFactor, Map<String, String> defaults) {
        var configs = new TreeMap<>(topic.inheritedConfigs());
        configs.entrySet().removeIf(each -> each.getValue().equals(defaults.get(each.getKey())));
        configs.keySet().removeAll(options.configs().keySet());
        if (!configs.isEmpty()) {
            warnings.add(
                    "topic %s gets the overrides %s, because this cluster has other defaults than the source"
                            .formatted(topic.name(), configs));
        }
        configs.putAll(topic.configs());
        var minInsync = ConfigKeys.MIN_INSYNC_REPLICAS.name();
        if (replicationFactor > 0
                && (replicationFactor < topic.replicationFactor()
                        || topic.run() == TopicBackup.NO_RUN)
                && Integer.parseInt(configs.getOrDefault(minInsync, "1")) > replicationFactor) {
            configs.put(minInsync, String.valueOf(replicationFactor));
            warnings.add(
                    "topic %s gets %s=%d to match its replication factor"
                            .formatted(topic.name(), minInsync, replicationFactor));
        }
        configs.putAll(options.configs());
        return configs;
    }

    /// Lets the cluster check the topic with its final configuration.
    private void validate(RestorePlan.Topic planned) {
        var name = planned.backup().name();
        var configs = new HashMap<>(planned.configs());
        if (tiered.setsLocation()) {
            configs.remove(TieringConfigKeys.ENABLE.name());
        }
        try {
            if (planned.action() == Action.CREATE) {
                var _ =
                        admin.createTopic(
                                new NewTopic(
                                        name,
                                        planned.backup().partitions().size(),
                                        planned.replicationFactor(),
                                        configs),
                                true);
            } else if (!configs.isEmpty()) {
                var _ = admin.alterTopic(name, new TopicChange(0, configs, List.of()), true);
            }
        } catch (ClientException.Rejected e) {
            var remedy =
                    switch (e.reason()) {
                        case ErrorReasons.INVALID_REPLICATION_FACTOR ->
                                "add nodes, or restore with a lower --replication-factor";
                        case ErrorReasons.INVALID_CONFIG -> "set a valid value with --config";
                        default -> "correct this, or skip the topic with --exclude";
                    };
            throw new BackupException(
                    "cannot restore topic %s: %s (%s): %s"
                            .formatted(name, e.getMessage(), e.reason(), remedy),
                    e);
        }
    }
}

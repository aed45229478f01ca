// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.remote.core.JobFailure;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.IntStream;

/// Finds topics whose `remote.storage.enable=true` was lost in a quorum recovery. No leader looks
/// at their manifests, so their uploaded records would seem to have expired.
///
/// A node of a recovered cluster lists the topics in the store once after it starts, and repeats
/// that only after a failure or a finding. Never blocks. [#isRuledOut] and [#checkAcknowledgement]
/// are thread-safe.
final class LostTieringCheck {

    private static final long RECHECK_MS = 10_000;

    private record Scope(long recoveryEpoch, RemoteStorageConfig location) {}

    private record StoredManifest(PartitionKeys keys, long version) {}

    /// @param hasListed false if every search so far has failed, and health reports that
    /// @param manifests one manifest of each affected topic, by topic id
    private record Result(Scope scope, boolean hasListed, Map<UUID, StoredManifest> manifests) {}

    private final UploadDependencies node;
    private volatile @Nullable Result result;
    private Optional<Scope> scope = Optional.empty();
    private @Nullable CompletableFuture<Map<UUID, StoredManifest>> search;
    private @Nullable JobFailure failure;
    private long nextSearchMs = Long.MAX_VALUE;

    LostTieringCheck(UploadDependencies node) {
        this.node = node;
    }

    /// Returns whether [#check] must be called again even if the metadata does not change.
    boolean isPending() {
        return nextSearchMs != Long.MAX_VALUE;
    }

    /// Returns whether a quorum recovery can have lost the tiering of an untiered topic.
    static boolean appliesTo(ClusterImage image, UUID topicId) {
        return scopeOf(image).isPresent()
                && image.topics()
                        .topic(topicId)
                        .filter(topic -> !TopicNameValidator.isInternal(topic.name()))
                        .isPresent();
    }

    /// Returns whether clients may skip the offsets below the local logs of an untiered topic.
    ///
    /// Once the recovery is acknowledged, only the topics that a search has found are held back.
    /// Untiered topics would otherwise depend on the store after every later restart.
    boolean isRuledOut(ClusterImage image, UUID topicId) {
        var last = resultFor(image);
        return last.filter(each -> each.manifests().containsKey(topicId)).isEmpty()
                && (last.filter(Result::hasListed).isPresent() || isAcknowledged(image));
    }

    /// Returns why the recovery must not be acknowledged yet, or empty if it may be. A search must
    /// have found no affected topic, or must have failed for so long that health reports it.
    Optional<ApiError> checkAcknowledgement(ClusterImage image) {
        if (scopeOf(image).isEmpty() || isAcknowledged(image)) {
            return Optional.empty();
        }
        var last = resultFor(image).orElse(null);
        if (last == null) {
            return Optional.of(
                    ApiError.of(
                            ErrorReason.REMOTE_STORAGE_UNAVAILABLE,
                            "cannot acknowledge the quorum recovery until the object store has been"
                                    + " checked for topics that lost their tiering; try again"));
        }
        // The caller may not be allowed to see the topic's name.
        return finding(last.manifests(), image)
                .map(
                        _ ->
                                ApiError.of(
                                        ErrorReason.INVALID_CONFIG,
                                        "cannot acknowledge the quorum recovery while a topic with"
                                                + " uploaded records is not tiered; follow the"
                                                + " advice of 'weir cluster health' first"));
    }

    private Optional<Result> resultFor(ClusterImage image) {
        return Optional.ofNullable(result)
                .filter(last -> scopeOf(image).equals(Optional.of(last.scope())));
    }

    private static boolean isAcknowledged(ClusterImage image) {
        return RecoveryAcknowledgement.pendingEpoch(image).isEmpty();
    }

    private static Optional<Scope> scopeOf(ClusterImage image) {
        long epoch = RecoveryEpoch.of(image.offset());
        return epoch > 0
                ? RemoteStorageConfig.of(image.configs())
                        .map(location -> new Scope(epoch, location))
                : Optional.empty();
    }

    /// Starts a search if one is due, and returns the current finding.
    Optional<NodeProblem> check(long nowMs) {
        var image = node.metadata().image();
        var current = scopeOf(image);
        if (!current.equals(scope)) {
            scope = current;
            result = null;
            search = null;
            failure = null;
            nextSearchMs = current.isPresent() ? nowMs : Long.MAX_VALUE;
        }
        if (search == null && nowMs >= nextSearchMs) {
            search =
                    CompletableFuture.supplyAsync(
                            () -> find(image), node.storage().uploadExecutor(ResourceOwner.SYSTEM));
        } else if (search != null && search.isDone()) {
            if (search.isCompletedExceptionally()) {
                failure =
                        JobFailure.after(
                                failure,
                                String.valueOf(search.exceptionNow().getMessage()),
                                node.limits(),
                                nowMs);
                nextSearchMs = failure.retryMs();
            } else {
                failure = null;
                var found = search.resultNow();
                result = new Result(scope.orElseThrow(), true, found);
                nextSearchMs = found.isEmpty() ? Long.MAX_VALUE : nowMs + RECHECK_MS;
            }
            search = null;
        }
        var lastingFailure = PartitionReport.lasting(Optional.ofNullable(failure), nowMs);
        if (result == null && lastingFailure.isPresent()) {
            result = new Result(scope.orElseThrow(), false, Map.of());
        }
        return resultFor(image)
                .flatMap(last -> finding(last.manifests(), image))
                .or(() -> lastingFailure.map(RemoteLogProblems::uncheckedTiering));
    }

    private static Optional<NodeProblem> finding(
            Map<UUID, StoredManifest> found, ClusterImage image) {
        var lost = found.values().stream().filter(each -> isUnknown(each, image)).toList();
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        var keys = lost.getFirst().keys();
        var topic = image.topics().topic(keys.partition().topicId()).orElseThrow();
        return Optional.of(
                RemoteLogProblems.lostTiering(
                        topic.name(),
                        PartitionKeys.topicPrefix(keys.formationId(), topic.topicId()),
                        lost.size() - 1));
    }

    /// Returns one manifest of each affected topic.
    private Map<UUID, StoredManifest> find(ClusterImage image) {
        var formationId = node.storage().formationId();
        var stored =
                Set.copyOf(
                        node.storage()
                                .store()
                                .listDirectories(PartitionKeys.clusterPrefix(formationId)));
        var manifests = new LinkedHashMap<UUID, StoredManifest>();
        for (var topic : image.topics().all()) {
            var id = topic.topicId();
            if (stored.contains(id.toString())
                    && !TopicTieringConfig.isEnabled(image.configs(), id)) {
                IntStream.range(0, topic.partitions().size())
                        .mapToObj(index -> new TopicIdPartition(id, index))
                        .map(partition -> newest(new PartitionKeys(formationId, partition)))
                        .filter(each -> isUnknown(each, image))
                        .findFirst()
                        .ifPresent(manifest -> manifests.put(id, manifest));
            }
        }
        return manifests;
    }

    /// Returns version 0 if the partition has no manifest.
    private StoredManifest newest(PartitionKeys keys) {
        var version = new LongAccumulator(Math::max, 0);
        node.storage()
                .store()
                .forEach(
                        keys.prefix(ObjectKind.MANIFEST),
                        object ->
                                keys.parse(object.key())
                                        .ifPresent(
                                                name -> version.accumulate(name.id().version())));
        return new StoredManifest(keys, version.get());
    }

    /// Disabling tiering raises a partition's version to at least that of its last upload.
    private static boolean isUnknown(StoredManifest manifest, ClusterImage image) {
        var id = manifest.keys().partition();
        return !TopicTieringConfig.isEnabled(image.configs(), id.topicId())
                && image.topics()
                        .partition(id)
                        .filter(state -> state.remoteLog().version() < manifest.version())
                        .isPresent();
    }
}

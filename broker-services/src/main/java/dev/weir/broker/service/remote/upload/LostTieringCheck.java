// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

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

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Finds topics whose `remote.storage.enable=true` was lost in a quorum recovery. No leader looks
/// at their manifests, so their uploaded records would seem to have expired.
///
/// A node of a recovered cluster lists the topics in the store once after it starts, and repeats
/// that only after a failure or a finding. Never blocks. Only [#isRuledOut] is thread-safe.
final class LostTieringCheck {

    private static final long RECHECK_MS = 10_000;

    private record Scope(long recoveryEpoch, RemoteStorageConfig location) {}

    private record StoredManifest(PartitionKeys keys, long version) {}

    /// @param hasListed false if every search so far has failed
    private record Result(Scope scope, boolean hasListed, Set<UUID> topicIds) {}

    private final UploadDependencies node;
    private volatile @Nullable Result result;
    private Optional<Scope> scope = Optional.empty();
    private @Nullable CompletableFuture<List<StoredManifest>> search;
    private List<StoredManifest> found = List.of();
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
    /// Once the recovery is acknowledged, a failed search suffices. Untiered topics would otherwise
    /// depend on the store after every later restart.
    boolean isRuledOut(ClusterImage image, UUID topicId) {
        var last = result;
        return last != null
                && scopeOf(image).equals(Optional.of(last.scope()))
                && !last.topicIds().contains(topicId)
                && (last.hasListed() || RecoveryAcknowledgement.pendingEpoch(image).isEmpty());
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
            found = List.of();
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
                if (result == null) {
                    result = new Result(scope.orElseThrow(), false, Set.of());
                }
            } else {
                failure = null;
                found = search.resultNow();
                var topicIds =
                        found.stream()
                                .map(each -> each.keys().partition().topicId())
                                .collect(Collectors.toUnmodifiableSet());
                result = new Result(scope.orElseThrow(), true, topicIds);
                nextSearchMs = found.isEmpty() ? Long.MAX_VALUE : nowMs + RECHECK_MS;
            }
            search = null;
        }
        var lost = found.stream().filter(each -> isUnknown(each, image)).toList();
        if (lost.isEmpty()) {
            return PartitionReport.lasting(Optional.ofNullable(failure), nowMs)
                    .map(RemoteLogProblems::uncheckedTiering);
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
    private List<StoredManifest> find(ClusterImage image) {
        var formationId = node.storage().formationId();
        var stored =
                Set.copyOf(
                        node.storage()
                                .store()
                                .listDirectories(PartitionKeys.clusterPrefix(formationId)));
        var manifests = new ArrayList<StoredManifest>();
        for (var topic : image.topics().all()) {
            var id = topic.topicId();
            if (stored.contains(id.toString())
                    && !TopicTieringConfig.isEnabled(image.configs(), id)) {
                IntStream.range(0, topic.partitions().size())
                        .mapToObj(index -> new TopicIdPartition(id, index))
                        .map(partition -> newest(new PartitionKeys(formationId, partition)))
                        .filter(each -> isUnknown(each, image))
                        .findFirst()
                        .ifPresent(manifests::add);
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

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.attach;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.format.RemoteFormatException;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;

/// Gives an empty partition the remote log that `weir backup restore` has copied into the cluster's
/// object store (ADR 0068). Thread-safe.
///
/// The copied objects and their manifest always have version 2^32. The target's empty partition has
/// a far lower version, and objects above the committed version are never garbage, so the target
/// keeps them. When an interrupted restore resumes, it skips the partitions that have reached
/// version 2^32.
///
/// The restored batches keep their producer ids. The target may have assigned the same ids already,
/// so skipping ids would not keep the producers apart. Instead, the leader starts with empty
/// producer state, and each chunk lists its own aborted transactions. No node validates the
/// restored records, which is why the caller needs `ALTER` on the cluster.
public final class RemoteLogAttachService {
    /// Bounds the requests that wait for the object store.
    private static final int MAX_PENDING = 64;

    private static final OffsetQuery LATEST =
            new OffsetQuery.Latest(IsolationLevel.READ_UNCOMMITTED);

    private final AccessControl access;
    private final CommandSubmitter submitter;
    private final OffsetLookupService offsets;
    private final RemoteStorage storage;
    private final Semaphore pending = new Semaphore(MAX_PENDING);

    public RemoteLogAttachService(
            AccessControl access,
            CommandSubmitter submitter,
            OffsetLookupService offsets,
            RemoteStorage storage) {
        this.access = access;
        this.submitter = submitter;
        this.offsets = offsets;
        this.storage = storage;
    }

    /// Attaches a manifest. Changes nothing if the partition has already reached its version.
    ///
    /// @param manifestName the last part of the manifest's key
    /// @return the partition's remote log, once its leader serves it
    /// @throws ApiException if the request is invalid or not authorized
    public CompletionStage<RemoteLogState> attach(
            RequestedPartition requested, String manifestName, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        var image = submitter.metadata().image();
        var topic = access.resolveTopic(image, requested.topic(), caller, Operation.WRITE);
        var partition = ResolvedTopic.of(topic).partition(requested.number());
        var id =
                ObjectId.parse(manifestName)
                        .filter(each -> each.version() > 0)
                        .orElseThrow(
                                () ->
                                        invalid(
                                                "manifest",
                                                "must be VERSION-EPOCH-RANDOM, as in its key"));
        if (!TopicTieringConfig.isEnabled(image.configs(), topic.topicId())) {
            throw invalid("partition", "must belong to a topic with remote.storage.enable=true");
        }
        var state = image.topics().partition(partition).orElseThrow();

        var target =
                RouteTarget.of(ResolvedTopic.of(topic), requested.number(), OptionalInt.empty());
        if (state.remoteLog().version() >= id.version()) {
            return awaitLeader(target, state.remoteLog(), caller);
        }
        return read(partition, id, topic.owner())
                .thenCompose(
                        next ->
                                commitIfEmpty(
                                        target,
                                        new RemoteLogCommit(
                                                partition,
                                                state.leaderEpoch(),
                                                state.remoteLog().version(),
                                                next),
                                        caller));
    }

    private CompletionStage<RemoteLogState> read(
            TopicIdPartition partition, ObjectId id, ResourceOwner owner) {
        var key = new PartitionKeys(storage.formationId(), partition).key(ObjectKind.MANIFEST, id);
        if (!pending.tryAcquire()) {
            throw unavailable(MAX_PENDING + " other requests are waiting for the object store");
        }
        return CompletableFuture.supplyAsync(() -> download(key, id), storage.uploadExecutor(owner))
                .whenComplete((_, _) -> pending.release());
    }

    private RemoteLogState download(String key, ObjectId id) {
        try {
            var manifest = Manifest.decode(id, storage.store().get(key, Manifest.MAX_BYTES));
            if (manifest.isEmpty()) {
                throw invalid("manifest", "must have records");
            }
            return manifest.toState();
        } catch (ObjectStoreException.NotFound
                | ObjectStoreException.WrongSize
                | RemoteFormatException e) {
            throw invalid(
                    "manifest",
                    "must be intact in the store that the nodes use: " + e.getMessage());
        } catch (ObjectStoreException e) {
            throw unavailable(String.valueOf(e.getMessage()));
        }
    }

    /// If a record is written after this check, the leader quarantines it when it resets its log.
    private CompletionStage<RemoteLogState> commitIfEmpty(
            RouteTarget target, RemoteLogCommit commit, RequestContext caller) {
        return offsets.lookUp(caller, target, LATEST)
                .thenCompose(
                        found -> {
                            if (found.highWatermark() > 0) {
                                throw invalid(
                                        "partition",
                                        "must never have had records, but ends at offset %d; stop its producers and delete the topic"
                                                .formatted(found.highWatermark()));
                            }
                            return submitter.submit(
                                    new ControllerCommand.RemoteLogCommand.AttachRemoteLog(commit),
                                    CommandResult.Done.class,
                                    caller);
                        })
                .thenCompose(_ -> awaitLeader(target, commit.next(), caller));
    }

    /// A restore sets group offsets next, which must not be checked against the empty log.
    private CompletionStage<RemoteLogState> awaitLeader(
            RouteTarget target, RemoteLogState log, RequestContext caller) {
        return offsets.lookUp(caller, target, LATEST)
                .thenApply(
                        found -> {
                            if (found.highWatermark() < log.endOffset()) {
                                throw unavailable("the leader does not serve it yet");
                            }
                            return log;
                        });
    }

    private static ApiException invalid(String field, String rule) {
        return new ApiException(ApiError.badField(field, rule));
    }

    private static ApiException unavailable(String cause) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.REMOTE_STORAGE_UNAVAILABLE,
                        "cannot attach the remote log: " + cause));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.audit;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.coordinator.CoordinatorTopic;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.produce.ProduceBatchListener;
import dev.weir.broker.produce.ProduceService;
import dev.weir.broker.produce.ProduceSession;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceReceipt;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Appends audit entries to the internal topic [#NAME], which has one partition and is created on
/// first use. Thread-safe; never blocks.
public final class AuditTopic {
    public static final String NAME = TopicNameValidator.AUDIT_TOPIC;

    /// The maximum number of entries in one append. Their batch is always below the default size
    /// limit.
    static final int MAX_BATCH_ENTRIES = 100;

    private static final long TIMEOUT_MS = 10_000;

    /// Only a super user may change these. `min.insync.replicas` is a majority of up to three
    /// replicas, whatever the cluster's default is.
    private static final Map<String, String> CONFIGS =
            Map.of(
                    ConfigKeys.CLEANUP_POLICY.name(), "delete",
                    ConfigKeys.MIN_INSYNC_REPLICAS.name(), "2",
                    ConfigKeys.RETENTION_MS.name(), Long.toString(Duration.ofDays(30).toMillis()),
                    ConfigKeys.RETENTION_BYTES.name(), Long.toString(256L << 20),
                    ConfigKeys.SEGMENT_BYTES.name(), Long.toString(16L << 20),
                    ConfigKeys.MAX_MESSAGE_BYTES.name(), Long.toString(1L << 20));

    private final RequestContext self;
    private final CommandSubmitter submitter;
    private final ProduceService produce;

    public AuditTopic(int nodeId, CommandSubmitter submitter, ProduceService produce) {
        this.self = RequestContext.ofNode(nodeId);
        this.submitter = submitter;
        this.produce = produce;
    }

    /// Appends up to [#MAX_BATCH_ENTRIES] entries, and completes when all in-sync replicas have
    /// them. After a failure, they may or may not be stored.
    public CompletionStage<Void> append(List<AuditEntry> entries) {
        return create().thenCompose(_ -> write(entries));
    }

    private CompletionStage<Void> create() {
        var image = submitter.metadata().image();
        if (image.topics().topic(NAME).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        var command =
                new ControllerCommand.CreateTopic(
                        UUID.randomUUID(),
                        NAME,
                        OptionalInt.of(1),
                        OptionalInt.of(CoordinatorTopic.initialReplicationFactor(image)),
                        new TreeMap<>(CONFIGS),
                        false,
                        true);
        return submitter.submitWithoutAuthor(command, CommandResult.class).thenAccept(_ -> {});
    }

    private CompletionStage<Void> write(List<AuditEntry> entries) {
        var batch =
                new RecordBatchBuilder(
                        Compression.NONE, MAX_BATCH_ENTRIES * AuditEntryCodec.MAX_BYTES);
        // The time of writing, not of the event, keeps the timestamps in order for searches.
        long nowMs = System.currentTimeMillis();
        for (var entry : entries) {
            if (!batch.tryAppend(nowMs, null, AuditEntryCodec.encode(entry), List.of())) {
                throw new IllegalStateException("the audit entries do not fit into one batch");
            }
        }
        var stored = new CompletableFuture<Void>();
        var session = produce.openSession(self);
        session.append(
                session.topic(new RequestedTopic.ByName(NAME)),
                0,
                batch.build(),
                new ProduceSession.Options(
                        Acks.ALL, OptionalInt.empty(), StreamTimer.nowMs() + TIMEOUT_MS),
                new ProduceBatchListener() {
                    @Override
                    public void onStored(ProduceReceipt receipt) {
                        stored.complete(null);
                    }

                    @Override
                    public void onRejected(ApiError error) {
                        stored.completeExceptionally(new ApiException(error));
                    }
                });
        return stored.whenComplete((_, _) -> session.close());
    }
}

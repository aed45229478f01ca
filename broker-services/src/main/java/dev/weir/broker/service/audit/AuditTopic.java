// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.time.Clock;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/// Appends audit entries to the internal topic [#NAME], which has one partition and is created on
/// first use. Thread-safe; never blocks.
public final class AuditTopic {
    public static final String NAME = TopicNameValidator.AUDIT_TOPIC;

    /// The maximum number of entries in one append. Their batch is always below the default size
    /// limit.
    static final int MAX_BATCH_ENTRIES = 100;

    private static final long TIMEOUT_MS = 10_000;

    private static final String MIN_INSYNC_REPLICAS = ConfigKeys.MIN_INSYNC_REPLICAS.name();

    /// The majority of up to three replicas.
    private static final String MAJORITY = "2";

    /// Only a super user may change these.
    private static final Map<String, String> CONFIGS =
            Map.of(
                    ConfigKeys.CLEANUP_POLICY.name(),
                    "delete",
                    MIN_INSYNC_REPLICAS,
                    MAJORITY,
                    ConfigKeys.RETENTION_MS.name(),
                    Long.toString(Duration.ofDays(30).toMillis()),
                    ConfigKeys.RETENTION_BYTES.name(),
                    Long.toString(256L << 20),
                    ConfigKeys.SEGMENT_BYTES.name(),
                    Long.toString(16L << 20),
                    ConfigKeys.MAX_MESSAGE_BYTES.name(),
                    Long.toString(1L << 20));

    private final RequestContext self;
    private final CommandSubmitter submitter;
    private final ProduceService produce;
    private final AtomicBoolean isAltering = new AtomicBoolean();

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
        var existing = image.topics().topic(NAME);
        if (existing.isPresent()) {
            var scope = new ConfigScope.Topic(existing.get().topicId());
            if (image.configs().explicitValue(scope, MIN_INSYNC_REPLICAS).isEmpty()) {
                setMinInsyncReplicas(scope);
            }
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

    /// Keeps a topic that an earlier version has created from inheriting the cluster's value, which
    /// users can change. The value is stored, so that nodes of all versions agree on it. Appends do
    /// not wait for this, and the next one tries again if it fails.
    private void setMinInsyncReplicas(ConfigScope scope) {
        if (isAltering.compareAndSet(false, true)) {
            var change = Map.of(MIN_INSYNC_REPLICAS, Optional.of(MAJORITY));
            var command =
                    new ControllerCommand.AlterConfigs(
                            new ControllerCommand.ConfigTarget.OfScope(scope),
                            new TreeMap<>(change),
                            false);
            var _ =
                    submitter
                            .submitWithoutAuthor(command, CommandResult.class)
                            .whenComplete((_, _) -> isAltering.set(false));
        }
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
                        Acks.ALL, OptionalInt.empty(), Clock.SYSTEM.monotonicMs() + TIMEOUT_MS),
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

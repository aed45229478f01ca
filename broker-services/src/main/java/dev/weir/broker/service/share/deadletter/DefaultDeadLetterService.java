// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.broker.service.share.ShareLogReader;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.common.config.GroupConfigKeys;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs each copy of dead letters, and each step of resending, on a virtual thread. A share group
/// has at most one copy per partition in progress. Thread-safe; never blocks.
public final class DefaultDeadLetterService implements DeadLetterService {

    private final RecordTransfer.Services services;
    private final ShareCoordinator coordinator;
    private final ShareAdminService admin;

    /// Creates the service, which holds no resources between calls.
    public DefaultDeadLetterService(
            MetadataSource metadata,
            AccessControl access,
            FetchService fetch,
            ShareLogReader logs,
            ProduceService produce,
            ProducerIdService producerIds,
            RequestResources resources,
            ShareCoordinator coordinator,
            ShareAdminService admin,
            EffectiveConfigs configs) {
        this.services =
                new RecordTransfer.Services(
                        metadata, access, configs, fetch, logs, produce, producerIds, resources);
        this.coordinator = coordinator;
        this.admin = admin;
    }

    @Override
    public CompletableFuture<ShareEvent.DeadLettersCopied> copy(ShareTask.CopyDeadLetters task) {
        return start(() -> new DeadLetterCopy(services, task).run())
                .exceptionally(
                        failure -> {
                            var error = Failures.toError("the copy of dead letters", failure);
                            return new ShareEvent.DeadLettersCopied(
                                    task, List.of(), error.message());
                        });
    }

    @Override
    public CompletableFuture<ResendStep> resend(
            String group,
            Optional<UUID> topicId,
            int maxRecords,
            List<Long> endOffsets,
            boolean skipsInvalid,
            RequestContext caller) {
        return start(
                () -> {
                    services.access().requireGroup(caller, Operation.READ, group);
                    int limit = recordLimit(maxRecords);
                    try (var transfer = new RecordTransfer(services, caller)) {
                        var details =
                                transfer.await(admin.describe(group, false, transfer.caller()));
                        var topic = deadLetterTopic(group, transfer);
                        if (!topicId.orElse(topic.topicId()).equals(topic.topicId())) {
                            throw new ApiException(
                                    ApiError.of(
                                            ErrorReason.PRECONDITION_FAILED,
                                            "the dead-letter topic of group %s has been replaced since it was shown; count its dead letters again"
                                                    .formatted(MessageSanitizer.quote(group))));
                        }
                        return new DeadLetterResend(
                                        services,
                                        coordinator,
                                        transfer,
                                        details,
                                        limit,
                                        skipsInvalid)
                                .run(cursors(topic, transfer), endOffsets);
                    }
                });
    }

    @Override
    public CompletableFuture<Remaining> count(String group, RequestContext caller) {
        return start(
                () -> {
                    services.access().requireGroup(caller, Operation.READ, group);
                    try (var transfer = new RecordTransfer(services, caller)) {
                        var details =
                                transfer.await(admin.describe(group, false, transfer.caller()));
                        var topic = deadLetterTopic(group, transfer);
                        return DeadLetterCounter.count(
                                transfer, details, topic, cursors(topic, transfer));
                    }
                });
    }

    private ResolvedTopic deadLetterTopic(String group, RecordTransfer transfer) {
        var key = GroupConfigKeys.DEAD_LETTER_TOPIC;
        var image = services.metadata().image();
        var name = services.groupSetting(image, group, key);
        if (name.isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "group",
                            MessageSanitizer.quote(group)
                                    + " has no dead-letter topic; set "
                                    + key.name()));
        }
        services.access().requireTopicsOfGroup(transfer.caller(), group, Stream.of(name));
        return ResolvedTopic.of(
                services.access()
                        .resolveTopic(
                                image,
                                new RequestedTopic.ByName(name),
                                transfer.caller(),
                                Operation.READ));
    }

    private static List<ResendCursor> cursors(ResolvedTopic topic, RecordTransfer transfer) {
        return IntStream.range(0, topic.partitionCount())
                .mapToObj(number -> new ResendCursor(transfer, topic.partition(number)))
                .toList();
    }

    private static int recordLimit(int requested) {
        int max = DeadLetterResend.MAX_RECORDS;
        if (requested < 0 || requested > max) {
            throw new ApiException(
                    ApiError.badField(
                            "max_records", "must be from 0 to " + max + ", not " + requested));
        }
        return requested == 0 ? max : requested;
    }

    private static <T> CompletableFuture<T> start(Supplier<T> work) {
        return CompletableFuture.supplyAsync(
                work, task -> Thread.ofVirtual().name("weir-dead-letters").start(task));
    }
}

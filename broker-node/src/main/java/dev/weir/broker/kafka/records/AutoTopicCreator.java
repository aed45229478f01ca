// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.admin.TopicAdminService;
import dev.weir.broker.service.admin.TopicAdminService.NewTopic;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// Creates the missing topics that a `Metadata` request names, if automatic topic creation is
/// enabled.
///
/// @param isEnabled the value of `auto.create.topics.enable`
public record AutoTopicCreator(TopicAdminService topics, boolean isEnabled) {

    private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreator.class);

    /// The maximum time that a request waits for its topics to be created. Clients retry
    /// afterwards.
    private static final long TIMEOUT_MS = 10_000;

    /// The maximum number of topics that one request creates. The rest are created when the client
    /// retries.
    private static final int MAX_TOPICS_PER_REQUEST = 100;

    /// Creates the missing topics and runs `callback` when every creation has finished or failed. A
    /// topic that could not be created is then reported as unknown. As in Kafka, a topic that the
    /// caller may not describe is not created.
    ///
    /// @param names the requested names; `null` for a topic that is requested by id
    /// @param callback receives the names of the topics that the caller may not create
    void create(
            Collection<@Nullable String> names,
            MetadataView view,
            KafkaCall call,
            Consumer<Set<String>> callback) {
        var missing = isEnabled ? missing(names, view) : List.<String>of();
        if (missing.isEmpty()) {
            callback.accept(Set.of());
            return;
        }
        call.runBlocking(
                () -> {
                    var caller =
                            call.caller().withDeadline(Clock.SYSTEM.monotonicMs() + TIMEOUT_MS);
                    Set<String> denied = ConcurrentHashMap.newKeySet();
                    var created =
                            CommandCombiner.together(() -> createAll(missing, caller, denied));
                    var _ = CompletableFuture.allOf(created).thenRun(() -> callback.accept(denied));
                });
    }

    private static List<String> missing(Collection<@Nullable String> names, MetadataView view) {
        return names.stream()
                .filter(name -> name != null && TopicNameValidator.validate(name).isEmpty())
                .filter(name -> !TopicNameValidator.isInternal(name))
                .filter(view::isMissing)
                .distinct()
                .limit(MAX_TOPICS_PER_REQUEST)
                .toList();
    }

    private CompletableFuture<?>[] createAll(
            List<String> names, RequestContext caller, Set<String> denied) {
        return names.stream()
                .map(name -> create(name, caller, denied))
                .toArray(CompletableFuture<?>[]::new);
    }

    private CompletableFuture<?> create(String name, RequestContext caller, Set<String> denied) {
        var newTopic =
                new NewTopic(name, OptionalInt.empty(), OptionalInt.empty(), Map.of(), false);
        return CompletableFuture.completedFuture(newTopic)
                .thenCompose(topic -> topics.create(topic, caller))
                .handle(
                        (_, failure) -> {
                            if (failure != null) {
                                LOG.debug("Failed to auto-create topic {}", name, failure);
                                if (Failures.unwrap(failure) instanceof ApiException e
                                        && e.error().reason() == ErrorReason.ACL_DENIED) {
                                    denied.add(name);
                                }
                            }
                            return name;
                        });
    }
}

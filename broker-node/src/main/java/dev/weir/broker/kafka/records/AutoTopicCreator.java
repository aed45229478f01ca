// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.admin.TopicAdminService;
import dev.weir.broker.admin.TopicAdminService.NewTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Makes topics that clients ask for, where the node is told to.
///
/// @param isEnabled whether it is
public record AutoTopicCreator(TopicAdminService topics, boolean isEnabled) {

    private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreator.class);

    /// How long a question waits for its topics. Clients ask again.
    private static final long TIMEOUT_MS = 10_000;

    /// Topics that one question may make. Clients ask again for the rest.
    private static final int MAX_TOPICS_PER_REQUEST = 100;

    /// Makes those that are not there, and goes on when they are, or cannot be made: then the
    /// answer says that they are missing.
    ///
    /// @param names as the client has them; `null` for topics that it names by id
    void create(
            Collection<@Nullable String> names,
            ClusterImage image,
            KafkaCall call,
            Runnable callback) {
        var missing = isEnabled ? missing(names, image) : List.<String>of();
        if (missing.isEmpty()) {
            callback.run();
            return;
        }
        call.runBlocking(
                () -> {
                    var caller = call.caller().withDeadline(StreamTimer.nowMs() + TIMEOUT_MS);
                    var created =
                            missing.stream()
                                    .map(name -> create(name, caller))
                                    .toArray(CompletableFuture<?>[]::new);
                    var _ = CompletableFuture.allOf(created).thenRun(callback);
                });
    }

    private static List<String> missing(Collection<@Nullable String> names, ClusterImage image) {
        return names.stream()
                .filter(name -> name != null && TopicNameValidator.validate(name).isEmpty())
                .filter(name -> !TopicNameValidator.isInternal(name))
                .filter(name -> image.topics().topic(name).isEmpty())
                .distinct()
                .limit(MAX_TOPICS_PER_REQUEST)
                .toList();
    }

    private CompletableFuture<?> create(String name, RequestContext caller) {
        var newTopic =
                new NewTopic(name, OptionalInt.empty(), OptionalInt.empty(), Map.of(), false);
        try {
            return topics.create(newTopic, caller)
                    .handle(
                            (created, failure) -> {
                                if (failure != null) {
                                    LOG.debug("no topic {} is made", name, failure);
                                }
                                return created;
                            })
                    .toCompletableFuture();
        } catch (RuntimeException rejected) {
            LOG.debug("no topic {} is made", name, rejected);
            return CompletableFuture.completedFuture(null);
        }
    }
}

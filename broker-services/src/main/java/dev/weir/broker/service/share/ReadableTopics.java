// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/// Resolves the topics of one request, and checks `READ` on them. Each topic is checked once, so
/// that a denial is audited once however many entries name the topic. Not thread-safe.
final class ReadableTopics {

    private final AccessControl access;
    private final ClusterImage image;
    private final RequestContext caller;
    private final Map<UUID, Supplier<ResolvedTopic>> byId = new HashMap<>();
    private final Map<String, Supplier<ResolvedTopic>> byName = new HashMap<>();

    ReadableTopics(GroupRouter groups, RequestContext caller) {
        this.access = groups.access();
        this.image = groups.metadata().image();
        this.caller = caller;
    }

    /// Returns a topic, or throws as [AccessControl#resolveTopic] does.
    ResolvedTopic require(UUID id) {
        return byId.computeIfAbsent(id, _ -> resolve(new RequestedTopic.ById(id))).get();
    }

    /// Like [#require(UUID)], for a name.
    ResolvedTopic require(String name) {
        return byName.computeIfAbsent(name, _ -> resolve(new RequestedTopic.ByName(name))).get();
    }

    /// Returns why the caller cannot read a partition, or empty if it can.
    Optional<ApiError> check(TopicIdPartition partition) {
        try {
            var _ = require(partition.topicId()).partition(partition.partition());
            return Optional.empty();
        } catch (ApiException e) {
            return Optional.of(e.error());
        }
    }

    private Supplier<ResolvedTopic> resolve(RequestedTopic key) {
        try {
            var topic = ResolvedTopic.of(access.resolveTopic(image, key, caller, Operation.READ));
            return () -> topic;
        } catch (ApiException e) {
            return () -> {
                throw e;
            };
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/// Applies the schema validation settings of topics to produced batches, and finds the batches that
/// need another codec. It caches the settings, so that each check costs one map lookup for a topic
/// that does not use it. Thread-safe.
///
/// A batch is validated once, by the node that receives it from the producer. Followers do not
/// validate it again. Validation only reads a compressed batch, which is stored as it was sent
/// unless the topic requires another codec.
public final class SchemaValidator {

    private record Policy(
            List<ValidationRule> rules, int maxBatchBytes, @Nullable TopicCompression compression) {
        static final Policy NONE = new Policy(List.of(), 0, null);
    }

    /// The policies of the topics that have been written to since `image` was published.
    private record Policies(ClusterImage image, Map<UUID, Policy> byTopic) {}

    private final Supplier<ClusterImage> images;
    private final SchemaResolver resolver;
    private final ToIntFunction<ResolvedTopic> maxBatchBytes;
    private volatile Policies policies =
            new Policies(ClusterImage.EMPTY, new ConcurrentHashMap<>());

    /// @param maxBatchBytes returns a topic's `max.message.bytes`
    public SchemaValidator(
            Supplier<ClusterImage> images,
            SchemaResolver resolver,
            ToIntFunction<ResolvedTopic> maxBatchBytes) {
        this.images = images;
        this.resolver = resolver;
        this.maxBatchBytes = maxBatchBytes;
    }

    /// Prepares the validation of a batch for a [ValidationQueue].
    ///
    /// @param caller must be allowed to write to the topic
    /// @param batch from index 0 to the limit; need not be well-formed
    /// @return null if the topic has no validation
    public @Nullable BatchSchemaCheck newCheck(
            RequestContext caller, ResolvedTopic topic, int partition, ByteBuffer batch) {
        var policy = policy(topic);
        if (policy.rules.isEmpty()) {
            return null;
        }
        var matchers = new SchemaMatcher[policy.rules.size()];
        for (int i = 0; i < matchers.length; i++) {
            matchers[i] = new SchemaMatcher(policy.rules.get(i), resolver, caller);
        }
        return new BatchSchemaCheck(topic.name(), partition, batch, policy.maxBatchBytes, matchers);
    }

    /// Returns the conversion that a batch needs, or null if it can be stored with its codec.
    ///
    /// @param batch from index 0 to the limit; need not be well-formed
    public @Nullable TopicCompression compressionFor(ResolvedTopic topic, ByteBuffer batch) {
        var compression = policy(topic).compression;
        return compression != null && compression.recompressor().appliesTo(batch)
                ? compression
                : null;
    }

    /// Validates a batch outside a queue, by the caller's deadline. See [#newCheck].
    ///
    /// @return fails with an `ApiException` unless the batch is valid
    public CompletableFuture<Void> validate(
            RequestContext caller, ResolvedTopic topic, int partition, ByteBuffer batch) {
        var check = newCheck(caller, topic, partition, batch);
        return check == null
                ? CompletableFuture.completedFuture(null)
                : check.start(executor(caller), caller.deadlineMs());
    }

    /// Returns the executor for the caller's batches that cannot be validated inline.
    public Executor executor(RequestContext caller) {
        return resolver.executor(caller);
    }

    @SuppressWarnings("ReferenceEquality")
    private Policy policy(ResolvedTopic topic) {
        var image = images.get();
        var current = policies;
        if (current.image != image) {
            current = new Policies(image, new ConcurrentHashMap<>());
            policies = current;
        }
        var policy = current.byTopic.get(topic.topicId());
        if (policy == null) {
            var configs = image.configs().of(new ConfigScope.Topic(topic.topicId()));
            var rules = ValidationRule.of(topic.name(), configs);
            var compression =
                    TopicCompression.of(
                            topic.name(), configs, () -> maxBatchBytes.applyAsInt(topic));
            policy =
                    rules.isEmpty() && compression == null
                            ? Policy.NONE
                            : new Policy(rules, maxBatchBytes.applyAsInt(topic), compression);
            current.byTopic.put(topic.topicId(), policy);
        }
        return policy;
    }
}

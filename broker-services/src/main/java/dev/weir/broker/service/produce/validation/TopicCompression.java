// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.config.CompressionConfigKeys;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.record.BatchRecompressor;
import dev.weir.record.Compression;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntSupplier;

/// Applies a topic's `compression.type` to produced batches. Immutable.
///
/// @param isDeadLetterTopic whether a batch that the conversion would make too large keeps its
///   codec instead of being rejected, because a dead letter must contain its record
public record TopicCompression(
        String topic, BatchRecompressor recompressor, boolean isDeadLetterTopic) {

    /// A converted batch may take the produce budget to this multiple of its limit. It cannot wait
    /// for memory, because the batches that wait for their conversion may hold all of it.
    private static final int OVERDRAFT_FACTOR = 2;

    /// Returns the rule for a topic, or null if it keeps the producer's codec.
    ///
    /// @param configs the values that are set for the topic
    /// @param maxBatchBytes returns the topic's `max.message.bytes`
    static @Nullable TopicCompression of(
            String topic, Map<String, String> configs, IntSupplier maxBatchBytes) {
        var type = value(configs, CompressionConfigKeys.TYPE);
        if (type.equals(CompressionConfigKeys.PRODUCER)) {
            return null;
        }
        var codec =
                type.equals("uncompressed")
                        ? Compression.NONE
                        : Compression.valueOf(type.toUpperCase(Locale.ROOT));
        var level =
                switch (codec) {
                    case GZIP -> value(configs, CompressionConfigKeys.GZIP_LEVEL);
                    case LZ4 -> value(configs, CompressionConfigKeys.LZ4_LEVEL);
                    case ZSTD -> value(configs, CompressionConfigKeys.ZSTD_LEVEL);
                    case NONE, SNAPPY -> "0";
                };
        return new TopicCompression(
                topic,
                new BatchRecompressor(codec, Integer.parseInt(level), maxBatchBytes.getAsInt()),
                Boolean.parseBoolean(value(configs, ConfigKeys.DEAD_LETTER_ENABLE)));
    }

    private static String value(Map<String, String> configs, ConfigKey key) {
        return configs.getOrDefault(key.name(), key.defaultText());
    }

    /// Converts a batch, which can take long, so it must not run on an event loop.
    ///
    /// @param memory is charged with the limit of the result, which the caller must release
    /// @param deadlineMs monotonic time; the first MiB of records is converted in any case
    /// @return null if the batch is passed on as it is; the leader rejects an invalid one
    /// @throws ApiException `MESSAGE_TOO_LARGE`, or `NODE_OVERLOADED` if time or memory runs out
    public @Nullable ByteBuffer convert(ByteBuffer batch, MemoryBudget memory, long deadlineMs) {
        return switch (recompressor.convert(batch, () -> requireTime(deadlineMs))) {
            case BatchRecompressor.Result.Invalid() -> null;
            case BatchRecompressor.Result.TooLarge() -> {
                if (isDeadLetterTopic) {
                    yield null;
                }
                throw tooLarge(batch.limit());
            }
            case BatchRecompressor.Result.Converted(var converted) -> {
                if (!memory.tryOverdraw(converted.limit(), OVERDRAFT_FACTOR)) {
                    throw overloaded("the memory for produced records is full; retry");
                }
                yield converted;
            }
        };
    }

    private void requireTime(long deadlineMs) {
        if (Clock.SYSTEM.monotonicMs() >= deadlineMs) {
            throw overloaded("it timed out; retry with fewer records");
        }
    }

    private ApiException overloaded(String reason) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "cannot convert a batch to the compression.type of topic '%s': %s"
                                .formatted(topic, reason)));
    }

    private ApiException tooLarge(int sentBytes) {
        int limitBytes = recompressor.maxBatchBytes();
        var message =
                "a batch of %d bytes exceeds the limit of %d bytes once it has the compression.type of topic '%s' (%s); send smaller batches, or increase the topic's max.message.bytes"
                        .formatted(
                                sentBytes,
                                limitBytes,
                                topic,
                                recompressor.target().lowerCaseName());
        return new ApiException(
                ApiError.of(ErrorReason.MESSAGE_TOO_LARGE, message)
                        .with("limit", limitBytes)
                        .withViolation("max.message.bytes", "at most " + limitBytes + " bytes"));
    }
}

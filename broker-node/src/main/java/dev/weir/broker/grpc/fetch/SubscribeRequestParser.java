// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.Subscribe;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.fetch.FetchSubscription;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.ReadStartPosition;
import dev.weir.broker.routing.wire.StartPositionProtos;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import java.util.OptionalInt;

/// Validates and authorizes a `Subscribe` request on a fetch stream, and converts it to a
/// [FetchSubscription].
final class SubscribeRequestParser {

    private SubscribeRequestParser() {}

    /// Parses the start position. A negative offset is rejected without contacting the leader.
    private static ReadStartPosition start(Subscribe request) {
        var start = StartPositionProtos.fromProto("start", request.getStart());
        if (start instanceof ReadStartPosition.At(long offset) && offset < 0) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.OFFSET_OUT_OF_RANGE,
                            "offset " + offset + " is out of range: offsets start at 0"));
        }
        return start;
    }

    /// Creates the requested subscription.
    ///
    /// @param count the number of subscriptions that the stream already has
    /// @throws ApiException if the request is invalid or unauthorized, or the stream has reached
    ///   its subscription limit
    static FetchSubscription parse(
            Subscribe request, GrpcReadDependencies context, RequestContext caller, int count) {
        if (count >= context.limits(caller).maxSubscriptions()) {
            throw new ApiException(
                    subscriptionLimitError(context.limits(caller).maxSubscriptions()));
        }
        if (request.getMaxBytes() < 0) {
            throw new ApiException(
                    ApiError.badField(
                            "max_bytes", "must be 0 or more, not " + request.getMaxBytes()));
        }
        var topic =
                context.router().topic(TopicRefs.key(request.getTopic()), caller, Operation.READ);
        int partition = topic.partition(request.getPartition()).partition();
        var epoch =
                request.hasLeaderEpoch()
                        ? OptionalInt.of(request.getLeaderEpoch())
                        : OptionalInt.empty();
        int maxBatchBytes = context.limits(caller).maxBatchBytes();
        int maxBytes =
                request.getMaxBytes() == 0
                        ? maxBatchBytes
                        : Math.min(maxBatchBytes, request.getMaxBytes());
        var target =
                new FetchSubscription.Target(
                        topic.name(), new TopicIdPartition(topic.topicId(), partition));
        return new FetchSubscription(
                request.getSubscriptionId(),
                target,
                start(request),
                new FetchSubscription.Source(request.getRack(), request.getFromFollower()),
                epoch,
                maxBytes);
    }

    private static ApiError subscriptionLimitError(int limit) {
        return ApiError.of(
                        ErrorReason.SUBSCRIPTION_LIMIT,
                        "the stream has reached its limit of "
                                + limit
                                + " subscriptions; open another stream")
                .with("limit", limit)
                .withViolation("stream.subscriptions.max", "at most " + limit + " subscriptions");
    }
}

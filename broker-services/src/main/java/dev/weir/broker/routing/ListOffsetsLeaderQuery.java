// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.core.OffsetQuery;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import java.util.function.Consumer;

/// A ListOffsets request for a partition's leader. Resolves earliest, latest or a timestamp to an
/// offset, and also returns the log start offset and the high watermark.
public final class ListOffsetsLeaderQuery extends CallbackLeaderQuery<ListOffsetsResponse> {

    private final ListOffsetsRequest request;
    private final PartitionErrors errors;
    private final OffsetQuery query;

    /// Creates the query.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the position is not earliest, latest or a
    ///   timestamp
    public ListOffsetsLeaderQuery(
            ListOffsetsRequest request,
            PartitionErrors errors,
            Consumer<ListOffsetsResponse> onResponse,
            Consumer<ApiError> onRejected) {
        super(onResponse, onRejected);
        this.request = request;
        this.errors = errors;
        if (!(StartPositionProtos.fromProto("position", request.getPosition())
                instanceof ReadStartPosition.Lookup(var parsed))) {
            throw new ApiException(
                    ApiError.badField("position", "must be earliest, latest or timestamp_ms"));
        }
        this.query = parsed;
    }

    @Override
    public void execute(Partition replica, Consumer<ApiError> onError) {
        replica.listOffsets(
                query,
                errors.requestEpoch(),
                outcome -> {
                    if (outcome instanceof ListOffsetsOutcome.Found found) {
                        onResponse(response(found));
                    } else {
                        onError.accept(errors.of(outcome));
                    }
                });
    }

    @Override
    public void executeRemote(Channel leader, StreamObserver<ListOffsetsResponse> observer) {
        FetchServiceGrpc.newStub(leader).listOffsets(request, observer);
    }

    private static ListOffsetsResponse response(ListOffsetsOutcome.Found found) {
        var response =
                ListOffsetsResponse.newBuilder()
                        .setOffset(found.offset())
                        .setLeaderEpoch(found.leaderEpoch())
                        .setLogStartOffset(found.logStartOffset())
                        .setHighWatermark(found.highWatermark());
        found.timestampMs().ifPresent(response::setTimestampMs);
        return response.build();
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.QuotaFailure;
import com.google.rpc.RetryInfo;
import com.google.rpc.Status;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.client.ClientException;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Converts between [ApiError] and gRPC's `google.rpc.Status`. All API errors are converted here.
public final class ApiErrorMapper {

    /// The `ErrorInfo.domain` of every Weir error.
    public static final String DOMAIN = "weir";

    /// The trailer that repeats the error reason, so that generated stubs can read it without the
    /// message classes of `google.rpc.Status`.
    public static final Metadata.Key<String> REASON =
            Metadata.Key.of("weir-reason", Metadata.ASCII_STRING_MARSHALLER);

    /// The trailer with the delay before a retry, in milliseconds. It is set only if a retry may
    /// succeed.
    public static final Metadata.Key<String> RETRY_AFTER_MS =
            Metadata.Key.of("weir-retry-after-ms", Metadata.ASCII_STRING_MARSHALLER);

    private ApiErrorMapper() {}

    /// Converts an error to a status with `ErrorInfo` and, where they apply, `RetryInfo`,
    /// `BadRequest` or `QuotaFailure`.
    public static Status toStatus(ApiError error) {
        var status =
                Status.newBuilder()
                        .setCode(StatusCodes.of(error.reason()).value())
                        .setMessage(error.message());
        status.addDetails(
                Any.pack(
                        ErrorInfo.newBuilder()
                                .setDomain(DOMAIN)
                                .setReason(error.reason().name())
                                .putAllMetadata(error.metadata())
                                .build()));
        var delay = error.retryDelay();
        if (delay != null) {
            var retry = RetryInfo.newBuilder();
            retry.getRetryDelayBuilder()
                    .setSeconds(delay.toSeconds())
                    .setNanos(delay.toNanosPart());
            status.addDetails(Any.pack(retry.build()));
        }
        if (!error.violations().isEmpty()) {
            status.addDetails(violations(error));
        }
        return status.build();
    }

    /// Converts an error to an exception that ends a call with its status and trailers.
    public static StatusRuntimeException toException(ApiError error) {
        var trailers = new Metadata();
        trailers.put(REASON, error.reason().name());
        var delay = error.retryDelay();
        if (delay != null) {
            trailers.put(RETRY_AFTER_MS, String.valueOf(delay.toMillis()));
        }
        return StatusProto.toStatusRuntimeException(toStatus(error), trailers);
    }

    /// Converts a status received from another node to an error.
    public static ApiError toError(Status status) {
        var reason = ErrorReason.INTERNAL_ERROR;
        Map<String, String> metadata = Map.of();
        var violations = new ArrayList<ApiError.Violation>();
        Duration retryDelay = null;
        try {
            for (var detail : status.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    var info = detail.unpack(ErrorInfo.class);
                    reason = reason(info.getReason());
                    metadata = info.getMetadataMap();
                } else if (detail.is(RetryInfo.class)) {
                    var delay = detail.unpack(RetryInfo.class).getRetryDelay();
                    retryDelay = Duration.ofSeconds(delay.getSeconds(), delay.getNanos());
                } else if (detail.is(BadRequest.class)) {
                    detail.unpack(BadRequest.class).getFieldViolationsList().stream()
                            .map(v -> new ApiError.Violation(v.getField(), v.getDescription()))
                            .forEach(violations::add);
                } else if (detail.is(QuotaFailure.class)) {
                    detail.unpack(QuotaFailure.class).getViolationsList().stream()
                            .map(v -> new ApiError.Violation(v.getSubject(), v.getDescription()))
                            .forEach(violations::add);
                }
            }
        } catch (InvalidProtocolBufferException e) {
            return ApiError.of(
                    ErrorReason.INTERNAL_ERROR,
                    "cannot parse the error details in another node's response");
        }
        return new ApiError(reason, status.getMessage(), metadata, violations, retryDelay);
    }

    /// Converts the failure of this node's in-process client to an error for the original caller.
    public static ApiError toError(ClientException failure) {
        if (failure instanceof ClientException.CorruptBatch corrupt) {
            return PartitionErrors.ofGroup(corrupt);
        }
        var error = ApiError.of(reason(failure.reason()), String.valueOf(failure.getMessage()));
        if (failure instanceof ClientException.Rejected rejected) {
            for (var entry : rejected.metadata().entrySet()) {
                error = error.with(entry.getKey(), entry.getValue());
            }
        }
        return error;
    }

    /// Maps unknown reasons, which a newer node may send, to `INTERNAL_ERROR`.
    private static ErrorReason reason(String name) {
        return Arrays.stream(ErrorReason.values())
                .filter(reason -> reason.name().equals(name))
                .findFirst()
                .orElse(ErrorReason.INTERNAL_ERROR);
    }

    private static Any violations(ApiError error) {
        return StatusCodes.of(error.reason()) == io.grpc.Status.Code.RESOURCE_EXHAUSTED
                ? Any.pack(quotas(error.violations()))
                : Any.pack(fields(error.violations()));
    }

    private static QuotaFailure quotas(List<ApiError.Violation> violations) {
        var failure = QuotaFailure.newBuilder();
        violations.forEach(
                violation ->
                        failure.addViolationsBuilder()
                                .setSubject(violation.subject())
                                .setDescription(violation.description()));
        return failure.build();
    }

    private static BadRequest fields(List<ApiError.Violation> violations) {
        var request = BadRequest.newBuilder();
        violations.forEach(
                violation ->
                        request.addFieldViolationsBuilder()
                                .setField(violation.subject())
                                .setDescription(violation.description()));
        return request.build();
    }
}

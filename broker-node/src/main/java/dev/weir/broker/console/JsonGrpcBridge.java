// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.QuotaFailure;
import com.google.rpc.RetryInfo;

import dev.weir.broker.foundation.net.ApiErrorMapper;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Exposes the node's unary gRPC methods as JSON calls, for browsers and `curl`. Streaming methods
/// are not available.
///
/// It uses protobuf's JSON mapping: 64-bit integers are strings, bytes are Base64, and fields with
/// default values are omitted.
final class JsonGrpcBridge {

    private static final long DEADLINE_S = 30;

    /// The deadline of [#REGISTRY_READ] calls. Pages repeat them anyway, and calls that wait long
    /// for an unavailable schema registry would take all slots of [HttpCallLimiter].
    private static final long REGISTRY_READ_DEADLINE_S = 5;

    private static final Pattern REGISTRY_READ =
            Pattern.compile("weir\\.v1\\.SchemaService/(Get|List|Describe)\\w+");

    private final Map<String, UnaryMethod> methods = new HashMap<>();

    private final JsonFormat.TypeRegistry details =
            JsonFormat.TypeRegistry.newBuilder()
                    .add(
                            List.of(
                                    ErrorInfo.getDescriptor(),
                                    RetryInfo.getDescriptor(),
                                    BadRequest.getDescriptor(),
                                    QuotaFailure.getDescriptor()))
                    .build();
    private final JsonFormat.Parser parser = JsonFormat.parser();
    private final JsonFormat.Printer printer =
            JsonFormat.printer().omittingInsignificantWhitespace().usingTypeRegistry(details);

    private record UnaryMethod(
            MethodDescriptor<Message, Message> descriptor, Message requestPrototype) {}

    JsonGrpcBridge(List<ServerServiceDefinition> services) {
        for (var service : services) {
            for (var method : service.getMethods()) {
                add(method.getMethodDescriptor());
            }
        }
    }

    @SuppressWarnings(
            "unchecked") // The marshaller's prototype shows that the method uses protobuf messages.
    private void add(MethodDescriptor<?, ?> descriptor) {
        if (descriptor.getType() == MethodType.UNARY
                && descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<?> marshaller
                && marshaller.getMessagePrototype() instanceof Message prototype) {
            methods.put(
                    descriptor.getFullMethodName(),
                    new UnaryMethod((MethodDescriptor<Message, Message>) descriptor, prototype));
        }
    }

    /// Invokes a method and blocks until it responds.
    ///
    /// @param name the full method name, such as `weir.v1.MetadataService/ListTopics`
    /// @param text the request as JSON
    ConsoleResponse call(String name, String text, Channel channel) {
        var method = methods.get(name);
        if (method == null) {
            return ConsoleResponse.error(
                    Status.Code.UNIMPLEMENTED,
                    "",
                    "unknown method " + name + "; only unary methods can be called over HTTP");
        }
        try {
            var request = method.requestPrototype.newBuilderForType();
            parser.merge(text.isBlank() ? "{}" : text, request);
            return ConsoleResponse.json(printer.print(invoke(method, request.build(), channel)));
        } catch (InvalidProtocolBufferException e) {
            return ConsoleResponse.error(
                    Status.Code.INVALID_ARGUMENT,
                    "INVALID_REQUEST",
                    JsonFieldErrors.find(text, method.requestPrototype.getDescriptorForType())
                            .orElse(String.valueOf(e.getMessage())));
        } catch (StatusRuntimeException e) {
            var trailers = e.getTrailers();
            var reason = trailers == null ? null : trailers.get(ApiErrorMapper.REASON);
            return ConsoleResponse.error(
                    e.getStatus().getCode(),
                    reason == null ? "" : reason,
                    String.valueOf(e.getStatus().getDescription()));
        }
    }

    private static Message invoke(UnaryMethod method, Message request, Channel channel) {
        boolean isRegistryRead =
                REGISTRY_READ.matcher(method.descriptor.getFullMethodName()).matches();
        long deadlineS = isRegistryRead ? REGISTRY_READ_DEADLINE_S : DEADLINE_S;
        var options = CallOptions.DEFAULT.withDeadlineAfter(deadlineS, TimeUnit.SECONDS);
        return ClientCalls.blockingUnaryCall(channel, method.descriptor, options, request);
    }
}

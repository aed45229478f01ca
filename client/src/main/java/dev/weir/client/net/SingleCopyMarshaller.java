// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;

/// Reads messages with one copy of their `bytes` fields: from the network's buffers into an array
/// that the message then shares. The stock marshaller copies twice.
///
/// The bytes on the wire are the same; what comes without a length it leaves to the stock one.
///
/// @param <M> the message
public final class SingleCopyMarshaller<M extends MessageLite> implements Marshaller<M> {

    private final Marshaller<M> delegate;
    private final Parser<M> parser;

    /// @param delegate the generated one
    public SingleCopyMarshaller(Marshaller<M> delegate, Parser<M> parser) {
        this.delegate = delegate;
        this.parser = parser;
    }

    /// A method of a service as its callers use it, whose answers are read so.
    ///
    /// @param <Q> the request
    /// @param <A> the answer
    /// @param method the generated one
    public static <Q, A extends MessageLite> MethodDescriptor<Q, A> forResponses(
            MethodDescriptor<Q, A> method, Parser<A> parser) {
        return method.toBuilder(
                        method.getRequestMarshaller(),
                        new SingleCopyMarshaller<>(method.getResponseMarshaller(), parser))
                .build();
    }

    @Override
    public InputStream stream(M value) {
        return delegate.stream(value);
    }

    @Override
    public M parse(InputStream stream) {
        try {
            int size = stream instanceof KnownLength ? stream.available() : 0;
            if (size == 0) {
                return delegate.parse(stream);
            }
            var bytes = new byte[size];
            if (stream.readNBytes(bytes, 0, size) != size) {
                throw invalid("the message ended early", null);
            }
            return parse(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw invalid("Invalid protobuf byte sequence", e);
        } catch (IOException e) {
            throw invalid("the message could not be read", e);
        }
    }

    /// Parses a message whose `bytes` fields are slices of the array, which the caller gives up.
    public M parse(byte[] bytes) throws InvalidProtocolBufferException {
        var input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        input.enableAliasing(true);
        var message = parser.parseFrom(input, ExtensionRegistryLite.getEmptyRegistry());
        input.checkLastTagWas(0);
        return message;
    }

    private static RuntimeException invalid(String message, @Nullable Throwable cause) {
        return Status.INTERNAL.withDescription(message).withCause(cause).asRuntimeException();
    }
}

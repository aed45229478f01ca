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

/// A gRPC marshaller that parses protobuf messages with a single copy: from the network buffers
/// into an array that the message's `bytes` fields share. The generated marshaller copies twice.
///
/// The wire format is unchanged. Streams of unknown length are delegated to the generated
/// marshaller.
///
/// @param <M> the message type
public final class SingleCopyMarshaller<M extends MessageLite> implements Marshaller<M> {

    private final Marshaller<M> delegate;
    private final Parser<M> parser;

    /// @param delegate the generated marshaller
    public SingleCopyMarshaller(Marshaller<M> delegate, Parser<M> parser) {
        this.delegate = delegate;
        this.parser = parser;
    }

    /// Returns a copy of a method descriptor whose responses are parsed with this marshaller.
    ///
    /// @param <Q> the request type
    /// @param <A> the response type
    /// @param method the generated descriptor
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
                throw invalid("the message is truncated", null);
            }
            return parse(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw invalid("Invalid protobuf byte sequence", e);
        } catch (IOException e) {
            throw invalid("the message could not be read", e);
        }
    }

    /// Parses a message whose `bytes` fields are slices of the array. The caller must not modify
    /// the array afterwards.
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

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.api.v1.TopicRef;
import dev.weir.client.ClientException;
import dev.weir.record.Compression;

import io.grpc.Status;
import io.grpc.StatusOr;

import org.jspecify.annotations.Nullable;

import java.util.ServiceConfigurationError;

/// Detects missing and incompatible libraries, so that they are reported as
/// [ClientException.IncompatibleClasspath] and not as failures of a node. Thread-safe.
public final class ClasspathCheck {

    private static final int MAX_CAUSE_DEPTH = 16;

    private ClasspathCheck() {}

    /// Loads the classes that would otherwise first fail on a background thread.
    ///
    /// @throws LinkageError if a class cannot be loaded
    public static void loadLibraries() {
        // Generated messages check the version of protobuf-java when they are initialized.
        var unusedMessage = TopicRef.getDefaultInstance();
        var unusedStatus = com.google.rpc.Status.getDefaultInstance();
        // The name resolver needs this class, which older versions of gRPC lack.
        var unusedResult = StatusOr.fromValue("");
    }

    /// Loads a producer's codec before the producer accepts records.
    ///
    /// @throws ClientException.IncompatibleClasspath if its library cannot be loaded
    public static void requireCodec(Compression compression) {
        try {
            if (compression != Compression.NONE) {
                compression.preload();
            }
        } catch (LinkageError e) {
            throw new ClientException.IncompatibleClasspath(e);
        }
    }

    /// Returns the class path error that has failed a call, or `null` if it had another cause.
    static @Nullable Throwable causeOf(Status status) {
        var error = localError(status);
        if (error instanceof LinkageError || error instanceof ServiceConfigurationError) {
            return error;
        }
        // gRPC reports a missing provider only as text, in the status or in its cause.
        var text = status.getDescription() + " " + status.getCause();
        return status.getCode() == Status.Code.INTERNAL && text.contains("META-INF/services")
                ? status.asException()
                : null;
    }

    /// Returns the `Error` of this JVM that has failed a call, or `null` if there is none.
    static @Nullable Error localError(Status status) {
        var cause = status.getCause();
        for (int i = 0; cause != null && i < MAX_CAUSE_DEPTH; i++) {
            if (cause instanceof Error error) {
                return error;
            }
            cause = cause.getCause();
        }
        return null;
    }
}

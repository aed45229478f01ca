// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ClientException;
import dev.weir.client.Credentials;
import dev.weir.client.ErrorReasons;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.SecurityLevel;
import io.grpc.Status;

import org.slf4j.LoggerFactory;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// Adds [Credentials] to a gRPC call, provided that its connection is encrypted. The credentials
/// are obtained on another thread, because a file or a token supplier may block. Thread-safe.
final class AuthorizationHeader extends CallCredentials {
    private static final Metadata.Key<String> KEY =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /// gRPC's logger of HTTP/2 frames, which has no option to omit a header.
    private static final String FRAME_LOGGER = "io.grpc.netty.NettyClientHandler";

    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private final Credentials credentials;

    AuthorizationHeader(Credentials credentials) {
        this.credentials = credentials;
        var log = LoggerFactory.getLogger(FRAME_LOGGER);
        if (log.isDebugEnabled() && !HAS_WARNED.getAndSet(true)) {
            log.warn(
                    "This logger prints passwords and tokens at level DEBUG: set it to INFO or"
                            + " higher");
        }
    }

    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
        // A channel that the application supplies may be plaintext whatever the configuration says.
        if (call.getSecurityLevel() != SecurityLevel.PRIVACY_AND_INTEGRITY) {
            applier.fail(
                    failure(
                            Status.UNAUTHENTICATED,
                            ErrorReasons.UNAUTHENTICATED,
                            "credentials are sent only over TLS, but the channel to "
                                    + call.getAuthority()
                                    + " is plaintext"));
            return;
        }
        executor.execute(() -> apply(applier));
    }

    private void apply(MetadataApplier applier) {
        var headers = new Metadata();
        try {
            headers.put(KEY, credentials.header());
        } catch (RuntimeException e) {
            applier.fail(
                    failure(
                            Status.UNAVAILABLE,
                            ErrorReasons.CREDENTIALS_UNAVAILABLE,
                            "cannot obtain the client's credentials: " + e));
            return;
        }
        applier.apply(headers);
    }

    private static Status failure(Status status, String reason, String message) {
        return status.withDescription(message)
                .withCause(
                        new ClientException.Rejected(
                                status.getCode(), reason, message, Map.of(), Optional.empty()));
    }
}

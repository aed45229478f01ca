// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

import java.io.IOException;
import java.util.Set;

import javax.net.ssl.SSLException;

/// Translates the SDK's exceptions into [ObjectStoreException].
final class S3Errors {

    private static final int MAX_TEXT_CHARS = 400;
    private static final Set<String> INVALID_CREDENTIALS =
            Set.of(
                    "InvalidAccessKeyId",
                    "SignatureDoesNotMatch",
                    "ExpiredToken",
                    "InvalidToken",
                    "TokenRefreshRequired");

    private final S3Credentials credentials;

    S3Errors(S3Credentials credentials) {
        this.credentials = credentials;
    }

    /// Returns whether the server said that a key does not exist. The status 404 alone can also
    /// come from a missing bucket or from a proxy.
    static boolean isNoSuchKey(AwsServiceException failure) {
        return failure.statusCode() == 404 && code(failure).equals("NoSuchKey");
    }

    ObjectStoreException translate(StoreOperation operation, String url, RuntimeException failure) {
        Throwable last = failure;
        var advice = "";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            switch (cause) {
                case ObjectStoreException translated -> {
                    return translated;
                }
                case AwsServiceException response -> {
                    return ofResponse(operation, url, response);
                }
                case S3Credentials.MissingCredentialsException missing -> {
                    return new ObjectStoreException.AccessDenied(
                            operation, url, printable(missing.getMessage()));
                }
                case ApiCallTimeoutException _ -> {
                    return new ObjectStoreException.Unavailable(
                            operation,
                            url,
                            "the request timed out. Check the store and the network");
                }
                case SSLException _ ->
                        advice =
                                ". Check that the endpoint uses TLS, and that the JVM's trust store"
                                        + " has its certificate authority";
                case IOException _ ->
                        advice = advice.isEmpty() ? ". Check the endpoint and the network" : advice;
                default -> {}
            }
            last = cause;
        }
        return new ObjectStoreException.Unavailable(
                operation,
                url,
                printable(last.getClass().getSimpleName() + ": " + last.getMessage()) + advice);
    }

    private ObjectStoreException ofResponse(
            StoreOperation operation, String url, AwsServiceException response) {
        if (operation == StoreOperation.GET && isNoSuchKey(response)) {
            return new ObjectStoreException.NotFound(operation, url);
        }
        var code = code(response);
        var details = response.awsErrorDetails();
        var message = details == null ? null : details.errorMessage();
        var reason =
                ("the store answered " + response.statusCode() + " " + printable(code)).strip()
                        + (message == null ? "" : " (" + printable(message) + ")");
        if (INVALID_CREDENTIALS.contains(code) || response.statusCode() == 401) {
            return new ObjectStoreException.AccessDenied(
                    operation, url, reason + ". Check or renew the credentials");
        }
        var advice =
                switch (code) {
                    case "NoSuchBucket" -> ". Create the bucket, or correct its name";
                    case "RequestTimeTooSkewed" -> ". Correct this machine's clock";
                    case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
                            ". Set the region to that of the bucket";
                    case "InvalidObjectState" ->
                            ". Restore the object from its archive storage class, and remove the"
                                    + " lifecycle rule that moved it";
                    default -> "";
                };
        return response.statusCode() == 403 && advice.isEmpty()
                ? new ObjectStoreException.AccessDenied(
                        operation,
                        url,
                        reason
                                + ". The credentials must be valid and have the permission "
                                + operation.permission())
                : new ObjectStoreException.Unavailable(
                        operation, url, reason + advice, code.equals("NoSuchBucket"));
    }

    private static String code(AwsServiceException response) {
        var details = response.awsErrorDetails();
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    private String printable(@Nullable String text) {
        var line = credentials.redact(String.valueOf(text)).replaceAll("\\p{C}+", " ");
        return line.length() <= MAX_TEXT_CHARS ? line : line.substring(0, MAX_TEXT_CHARS) + "...";
    }
}

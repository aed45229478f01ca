// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkServiceException;

import java.io.IOException;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.regex.Pattern;

/// Translates the SDK's exceptions into [ObjectStoreException]. A message has the store's own
/// status, code and text first, and then advice if the code allows any.
final class S3Errors {

    private static final int MAX_TEXT_CHARS = 400;
    private static final Set<String> INVALID_CREDENTIALS =
            Set.of(
                    "InvalidAccessKeyId",
                    "SignatureDoesNotMatch",
                    "ExpiredToken",
                    "InvalidToken",
                    "TokenRefreshRequired");

    /// Some codes are long enough to be taken for a secret.
    private static final Pattern PLAIN_CODE = Pattern.compile("[A-Za-z.]{0,64}");

    private static final Pattern KMS = Pattern.compile("(?i)^kms|\\bkms\\b");

    private static final String REGION = "remote.storage.region or --s3-region";
    private static final String STYLE = "remote.storage.addressing.style or --s3-addressing-style";
    private static final String ENCRYPTION = "remote.storage.sse or --s3-sse";

    private final S3Credentials credentials;
    private final StoreLocation.S3 location;
    private final S3Route route;

    S3Errors(S3Credentials credentials, StoreLocation.S3 location, S3Route route) {
        this.credentials = credentials;
        this.location = location;
        this.route = route;
    }

    /// Returns whether the server said that a key does not exist. The status 404 alone can also
    /// come from a missing bucket or from a proxy.
    static boolean isNoSuchKey(AwsServiceException failure) {
        return failure.statusCode() == 404 && code(failure).equals("NoSuchKey");
    }

    /// Returns the error code of a response, or an empty string.
    static String code(AwsServiceException response) {
        var details = response.awsErrorDetails();
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    /// Translates a failure to read the AWS configuration.
    static ObjectStoreException ofConfiguration(
            StoreLocation.S3 location, S3Credentials credentials, RuntimeException failure) {
        return new ObjectStoreException.Unavailable(
                StoreOperation.GET,
                "the AWS configuration for " + location.url(),
                printable(credentials, failure.getMessage()));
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
                    return new ObjectStoreException.AccessDenied(operation, url, describe(missing));
                }
                case ApiCallTimeoutException _ -> {
                    return new ObjectStoreException.Unavailable(
                            operation,
                            url,
                            "the request timed out. Check the store and the network"
                                    + regionAdvice());
                }
                case S3HttpService.NoResponseException unanswered -> {
                    return new ObjectStoreException.Unavailable(
                            operation,
                            url,
                            describe(unanswered) + regionAdvice() + styleAdvice(unanswered));
                }
                case IOException _ -> advice = ". Check the endpoint and the network";
                default -> {}
            }
            last = cause;
        }
        return new ObjectStoreException.Unavailable(
                operation,
                url,
                printable(last.getClass().getSimpleName() + ": " + last.getMessage()) + advice);
    }

    private String regionAdvice() {
        return route.endpoint().isEmpty() && location.region().isEmpty()
                ? ". The first request goes to the region %s. If the bucket is in another one, set %s"
                        .formatted(route.region(), REGION)
                : "";
    }

    private String styleAdvice(S3HttpService.NoResponseException failure) {
        return failure.getCause() instanceof UnknownHostException
                        && route.endpoint().isPresent()
                        && !route.isPathStyle()
                ? ". If the store has no host name for each bucket, set " + STYLE + " to path"
                : "";
    }

    private String describe(S3HttpService.NoResponseException failure) {
        return printable(failure.getMessage()) + ". " + failure.advice();
    }

    private String describe(S3Credentials.MissingCredentialsException missing) {
        var failure = missing.failure();
        if (failure == null) {
            return String.valueOf(missing.getMessage());
        }
        // The messages of other causes can include the output of a credential process.
        var reason = printable(failure.getMessage());
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof AwsServiceException response && response.statusCode() > 0) {
                reason = "the identity service answered " + describe(response);
            } else if (cause instanceof SdkServiceException response && response.statusCode() > 0) {
                reason =
                        "the identity service answered %d (%s)"
                                .formatted(response.statusCode(), printable(response.getMessage()));
            } else if (cause instanceof S3HttpService.NoResponseException unanswered) {
                reason = describe(unanswered);
            }
        }
        return missing.getMessage() + ": " + reason;
    }

    private String describe(AwsServiceException response) {
        var code = code(response);
        var message = message(response);
        return (response.statusCode()
                                + " "
                                + (PLAIN_CODE.matcher(code).matches() ? code : printable(code)))
                        .strip()
                + (message.isEmpty() ? "" : " (" + printable(message) + ")");
    }

    private ObjectStoreException ofResponse(
            StoreOperation operation, String url, AwsServiceException response) {
        if (operation == StoreOperation.GET && isNoSuchKey(response)) {
            return new ObjectStoreException.NotFound(operation, url);
        }
        var code = code(response);
        var reason = "the store answered " + describe(response);
        if (INVALID_CREDENTIALS.contains(code) || response.statusCode() == 401) {
            return new ObjectStoreException.AccessDenied(
                    operation, url, reason + ". Check or renew the credentials");
        }
        var advice =
                switch (code) {
                    case "NoSuchBucket" -> ". Create the bucket, or correct its name";
                    case "RequestTimeTooSkewed" -> ". Correct this machine's clock";
                    case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
                            ". Set " + REGION + " to the region of the bucket";
                    case "InvalidObjectState" ->
                            ". Restore the object from its archive storage class, and remove the"
                                    + " lifecycle rule that moved it";
                    default -> "";
                };
        if (!advice.isEmpty()) {
            return new ObjectStoreException.Unavailable(
                    operation, url, reason + advice, code.equals("NoSuchBucket"));
        }
        reason += settingsAdvice(operation, response);
        return response.statusCode() == 403
                ? new ObjectStoreException.AccessDenied(operation, url, reason)
                : new ObjectStoreException.Unavailable(operation, url, reason);
    }

    private String settingsAdvice(StoreOperation operation, AwsServiceException response) {
        var code = code(response);
        if (KMS.matcher(code + " " + message(response)).find()) {
            return ". The KMS key must exist and be enabled, and the credentials need"
                    + " kms:GenerateDataKey and kms:Decrypt for it";
        }
        return switch (code) {
            // The codes of Alibaba OSS, Tencent COS and Huawei OBS.
            case "SecondLevelDomainForbidden",
                    "PathStyleDomainForbidden",
                    "VirtualHostDomainRequired" ->
                    ". Set " + STYLE + " to virtual";
            case "AccessDenied", "" ->
                    switch (response.statusCode()) {
                        case 403 -> permissionAdvice(operation);
                        case 407 -> ". Check the credentials in HTTP_PROXY";
                        default -> "";
                    };
            default -> "";
        };
    }

    /// Many stores give the same response for a missing permission and for a policy's condition.
    private String permissionAdvice(StoreOperation operation) {
        var advice =
                ". The credentials must be valid and have the permission " + operation.permission();
        return switch (operation) {
            case PUT, COPY ->
                    advice
                            + (location.options().encryption().isEmpty()
                                    ? ". If a policy requires encryption, set " + ENCRYPTION
                                    : ". If a policy requires encryption, "
                                            + ENCRYPTION
                                            + " and the key must match it")
                            + ". A KMS key needs kms:GenerateDataKey";
            case GET -> advice + ", and kms:Decrypt if the object has a KMS key";
            case LIST, DELETE -> advice;
        };
    }

    private static String message(AwsServiceException response) {
        var details = response.awsErrorDetails();
        return details == null || details.errorMessage() == null ? "" : details.errorMessage();
    }

    private String printable(@Nullable String text) {
        return printable(credentials, text);
    }

    private static String printable(S3Credentials credentials, @Nullable String text) {
        var line = credentials.redact(String.valueOf(text)).replaceAll("\\p{C}+", " ");
        return line.length() <= MAX_TEXT_CHARS ? line : line.substring(0, MAX_TEXT_CHARS) + "...";
    }
}

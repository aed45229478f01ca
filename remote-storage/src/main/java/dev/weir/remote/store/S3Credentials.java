// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;

import java.util.regex.Pattern;

/// Gets credentials from the SDK's default chain, and removes them from error texts. Thread-safe.
final class S3Credentials implements AwsCredentialsProvider, AutoCloseable {

    /// Matches secret keys, tokens and signatures, including those that are no longer current.
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9+/=%_-]{40,}");

    /// The part of the chain's message that explains why a configured web identity failed.
    private static final Pattern WEB_IDENTITY_FAILURE =
            Pattern.compile(
                    "WebIdentityToken\\w+\\(\\): (?!Either the environment)(.+?),"
                            + " ProfileCredentialsProvider");

    // By default, the chain stays with the first provider that worked, which after one failure of
    // STS is the machine's role.
    private final DefaultCredentialsProvider chain =
            DefaultCredentialsProvider.builder().reuseLastProviderEnabled(false).build();

    private volatile @Nullable AwsCredentials latest;

    /// No provider of the chain has credentials. The message is safe to show.
    static final class MissingCredentialsException extends RuntimeException {
        MissingCredentialsException(String message) {
            super(message);
        }
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            var credentials = chain.resolveCredentials();
            latest = credentials;
            return credentials;
        } catch (RuntimeException e) {
            // The whole message can include the output of a credential process.
            var webIdentity = WEB_IDENTITY_FAILURE.matcher(String.valueOf(e.getMessage()));
            throw new MissingCredentialsException(
                    webIdentity.find()
                            ? "the web identity token was not exchanged for credentials: "
                                    + redact(webIdentity.group(1))
                            : "no AWS credentials were found. Set AWS_ACCESS_KEY_ID and"
                                  + " AWS_SECRET_ACCESS_KEY, or provide a profile or an IAM role");
        }
    }

    /// Replaces the credentials in a text from a server or from the SDK.
    String redact(String text) {
        var credentials = latest;
        var redacted = text;
        if (credentials instanceof AwsSessionCredentials session
                && !session.sessionToken().isEmpty()) {
            redacted = redacted.replace(session.sessionToken(), "[hidden]");
        }
        if (credentials != null) {
            redacted =
                    redacted.replace(credentials.secretAccessKey(), "[hidden]")
                            .replace(credentials.accessKeyId(), "[hidden]");
        }
        return TOKEN.matcher(redacted).replaceAll("[hidden]");
    }

    @Override
    public void close() {
        chain.close();
    }
}

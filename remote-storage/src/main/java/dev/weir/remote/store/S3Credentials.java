// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.SdkAutoCloseable;
import software.amazon.awssdk.utils.SystemSetting;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Gets credentials from the providers of the SDK's default chain, and removes them from error
/// texts. The chain itself reports all failures in one text, which hides the relevant one.
/// Thread-safe.
final class S3Credentials implements AwsCredentialsProvider, AutoCloseable {

    /// Matches secret keys, tokens and signatures, including those that are no longer current.
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9+/=%_-]{40,}");

    /// @param problem describes a failure of the provider
    /// @param isConfigured tells from a failure whether the user meant to use this provider
    private record Source(
            AwsCredentialsProvider provider,
            String problem,
            Predicate<RuntimeException> isConfigured) {

        Source(AwsCredentialsProvider provider) {
            this(provider, "", _ -> false);
        }
    }

    /// Keeps the providers from being closed while they are in use. A closed one would fail, and
    /// the request would get the credentials of the next provider.
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    private volatile List<Source> sources = defaultSources();
    private volatile @Nullable AwsCredentials latest;

    /// Whether [#latest] is from the current [#sources].
    private volatile boolean isLatestCurrent;

    /// No provider has credentials. The message is safe to show.
    static final class MissingCredentialsException extends RuntimeException {
        // As a cause, an UnknownHostException would make the SDK replace this exception.
        private final @Nullable RuntimeException failure;

        MissingCredentialsException(String message, @Nullable RuntimeException failure) {
            super(message);
            this.failure = failure;
        }

        /// Returns the failure of the first provider that is configured, if there is one.
        @Nullable RuntimeException failure() {
            return failure;
        }
    }

    private static List<Source> defaultSources() {
        // Some providers build their clients when they are created.
        S3HttpService.register();
        var profile = ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow();
        return List.of(
                new Source(SystemPropertyCredentialsProvider.create()),
                new Source(EnvironmentVariableCredentialsProvider.create()),
                new Source(
                        WebIdentityTokenFileCredentialsProvider.create(),
                        "the web identity token was not exchanged for credentials",
                        _ -> isAnySet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE)),
                new Source(
                        ProfileCredentialsProvider.create(),
                        "the AWS profile '" + profile + "' provided no credentials",
                        failure ->
                                !profile.equals("default")
                                        || !String.valueOf(failure.getMessage())
                                                .startsWith("Profile file contained no")),
                new Source(
                        ContainerCredentialsProvider.builder().build(),
                        "the role of the container provided no credentials",
                        _ ->
                                isAnySet(
                                        SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI,
                                        SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI)),
                new Source(InstanceProfileCredentialsProvider.create()));
    }

    private static boolean isAnySet(SystemSetting... settings) {
        return Stream.of(settings).anyMatch(each -> each.getStringValue().isPresent());
    }

    /// Always starts with the first provider. Otherwise, one failure of STS would select the
    /// machine's role for good.
    @Override
    public AwsCredentials resolveCredentials() {
        lock.readLock().lock();
        try {
            var credentials = askProviders();
            latest = credentials;
            isLatestCurrent = true;
            return credentials;
        } finally {
            lock.readLock().unlock();
        }
    }

    private AwsCredentials askProviders() {
        MissingCredentialsException first = null;
        for (var source : sources) {
            try {
                return source.provider().resolveCredentials();
            } catch (RuntimeException e) {
                if (first == null && source.isConfigured().test(e)) {
                    first = new MissingCredentialsException(source.problem(), e);
                }
            }
        }
        throw first != null
                ? first
                : new MissingCredentialsException(
                        "no AWS credentials were found. Set AWS_ACCESS_KEY_ID and"
                                + " AWS_SECRET_ACCESS_KEY, or provide a profile or an IAM role",
                        null);
    }

    /// Called by the SDK when the store has rejected credentials. After a failed renewal, its
    /// providers would keep returning them for one to ten minutes, so they are replaced. That
    /// happens once, although the store rejects all requests that are in flight.
    @Override
    public synchronized CompletableFuture<Void> invalidate(AwsCredentialsIdentity rejected) {
        if (rejected instanceof AwsSessionCredentials
                && isLatestCurrent
                && rejected.equals(latest)) {
            lock.writeLock().lock();
            try {
                var replaced = sources;
                sources = defaultSources();
                isLatestCurrent = false;
                close(replaced);
            } finally {
                lock.writeLock().unlock();
            }
        }
        return CompletableFuture.completedFuture(null);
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
        close(sources);
    }

    private static void close(List<Source> sources) {
        for (var source : sources) {
            if (source.provider() instanceof SdkAutoCloseable closeable) {
                closeable.close();
            }
        }
    }
}

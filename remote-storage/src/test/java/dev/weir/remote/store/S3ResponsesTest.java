// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.remote.store.S3FaultProxy.Action;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.auth.credentials.AwsCredentials;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests the responses that the real test servers never send, and the sources of credentials.
@Isolated("changes the credentials in the system properties")
class S3ResponsesTest {

    private static final Action STORED =
            new Action.Respond(200, Map.of("ETag", "\"1\""), "content");

    private final Map<Object, Object> properties = new HashMap<>(System.getProperties());
    private final S3FaultProxy server = new S3FaultProxy(0);
    private ObjectStore store;

    @BeforeEach
    void open() {
        S3Server.setCredentials();
        store = newStore();
    }

    @AfterEach
    void close() {
        store.close();
        server.close();
        System.getProperties().keySet().retainAll(properties.keySet());
        System.getProperties().putAll(properties);
    }

    private ObjectStore newStore() {
        return StoreLocation.parse("s3://bucket/p", server.endpoint(), "", S3Options.DEFAULT)
                .open();
    }

    private static Action listing(boolean isTruncated, String token, String... keys) {
        var contents =
                Stream.of(keys)
                        .map(
                                "<Contents><Key>%s</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
                                        ::formatted)
                        .collect(Collectors.joining());
        return new Action.Respond(
                200,
                Map.of(),
                "<ListBucketResult><IsTruncated>%s</IsTruncated><NextContinuationToken>%s</NextContinuationToken>%s</ListBucketResult>"
                        .formatted(isTruncated, token, contents));
    }

    private static void assertUnavailable(Runnable request, String message) {
        assertThatThrownBy(request::run)
                .isInstanceOf(ObjectStoreException.Unavailable.class)
                .hasMessageContaining(message);
    }

    private String lastAuthorization() {
        return server.requests().getLast().headers().get("authorization");
    }

    @Test
    void sendsTheMd5OfAllBuffers() {
        server.setRule(_ -> STORED);
        store.put(
                "a",
                List.of(ByteBuffer.wrap(new byte[] {'a'}), ByteBuffer.wrap(new byte[] {'b', 'c'})));
        // The digest of "abc" from RFC 1321.
        assertThat(server.requests().getFirst().headers())
                .containsEntry("content-md5", "kAFQmDzST7DWlj99KOF/cg==");
    }

    /// The store answers a repeated deletion with `NoSuchKey`:
    /// <https://github.com/redpanda-data/redpanda/pull/7630>
    @Test
    void acceptsNoSuchKeyForADeletion() {
        server.setRule(_ -> Action.error(404, "NoSuchKey", "No such object"));
        store.delete("a");
        assertThat(server.requests()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 404})
    void doesNotTakeAProxysPageForAResponse(int status) {
        server.setRule(_ -> new Action.Respond(status, Map.of(), "<html>Maintenance</html>"));
        var message = status == 200 ? "the S3 API" : "404";
        assertUnavailable(() -> store.put("a", new byte[1]), message);
        assertUnavailable(() -> store.get("a", 100), message);
        assertUnavailable(() -> store.getRange("a", 0, 100), message);
        assertUnavailable(() -> store.list("", Optional.empty()), message);
        assertUnavailable(() -> store.copy(store, "a", "b"), message);
    }

    @Test
    void rejectsAResponseThatIgnoresTheRange() {
        server.setRule(_ -> STORED);
        assertUnavailable(() -> store.getRange("a", 1, 2), "Range");
    }

    @Test
    void continuesAListingAfterAnEmptyPage() {
        server.setRule(
                request ->
                        request.target().contains("token=next")
                                ? listing(false, "unused", "p/a/", "p/a/b")
                                : listing(true, "next"));
        var keys = new ArrayList<String>();
        store.forEach("", object -> keys.add(object.key()));
        assertThat(keys).containsExactly("a/b");
    }

    /// A truncated listing has no continuation token:
    /// <https://github.com/taylorfinnell/awscr-s3/issues/71>
    @ParameterizedTest
    @ValueSource(strings = {"", "same"})
    void failsATruncatedListingWithoutANewToken(String token) {
        server.setRule(
                _ -> server.requests().size() > 5 ? Action.DENY : listing(true, token, "p/a"));
        assertUnavailable(() -> store.forEach("", _ -> {}), "continuation token");
    }

    @Test
    void failsAListingWithKeysOutsideThePrefix() {
        server.setRule(_ -> listing(false, "", "p/other/a"));
        assertUnavailable(() -> store.list("topic/", Optional.empty()), "outside the prefix");
    }

    @Test
    void reportsTheDenialOfALargeUpload() {
        server.setRule(_ -> Action.DENY);
        assertThatThrownBy(() -> store.put("a", new byte[2 << 20]))
                .isInstanceOf(ObjectStoreException.AccessDenied.class)
                .hasMessageContaining("s3:PutObject");
    }

    @Test
    void probeNamesAMissingBucket() {
        server.setRule(_ -> Action.error(404, "NoSuchBucket", "No such bucket"));
        assertUnavailable(() -> StoreProbe.run(store), "Create the bucket");
    }

    @Test
    void endsAnUploadWhoseThreadIsInterrupted() {
        var caller = Thread.currentThread();
        server.setRule(
                _ -> {
                    caller.interrupt();
                    return Action.HOLD;
                });
        assertThatThrownBy(() -> store.put("a", new byte[1]))
                .isInstanceOf(ObjectStoreException.Unavailable.class)
                .hasMessageNotContaining("timed out");
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void followsTheRedirectToTheBucketsRegion() {
        var redirect =
                new Action.Respond(
                        301,
                        Map.of("x-amz-bucket-region", "eu-north-1"),
                        "<Error><Code>PermanentRedirect</Code></Error>");
        server.setRule(_ -> lastAuthorization().contains("eu-north-1") ? STORED : redirect);
        store.put("a", new byte[1]);
        assertThat(store.get("a", 100)).asString().isEqualTo("content");
    }

    @Test
    void removesCredentialsThatTheServerQuotes() {
        System.setProperty("aws.sessionToken", "the-token");
        server.setRule(
                request ->
                        Action.error(
                                400,
                                "ExpiredToken",
                                request.headers().get("x-amz-security-token")
                                        + " "
                                        + lastAuthorization()));
        assertThatThrownBy(() -> store.delete("a"))
                .isInstanceOf(ObjectStoreException.AccessDenied.class)
                .hasMessageContainingAll("ExpiredToken", "[hidden]")
                .hasMessageNotContainingAny("the-token", S3Server.ACCESS_KEY)
                .hasNoCause();
    }

    /// A rotated credentials file is not read again:
    /// <https://github.com/aws/aws-sdk-java-v2/issues/5073>
    @Test
    @Tag("tiered-storage") // Credentials in a developer's environment would take precedence.
    void rereadsARotatedCredentialsFile(@TempDir Path directory) throws IOException {
        var file = directory.resolve("credentials");
        var profile = "[default]\naws_access_key_id=%s\naws_secret_access_key=secret\n";
        Files.writeString(file, profile.formatted("first"));
        System.clearProperty("aws.accessKeyId");
        System.setProperty("aws.sharedCredentialsFile", file.toString());
        server.setRule(_ -> STORED);
        try (var rotating = newStore()) {
            rotating.delete("a");
            assertThat(lastAuthorization()).contains("first/");
            await("the new key")
                    .untilAsserted(
                            () -> {
                                Files.writeString(file, profile.formatted("second"));
                                rotating.delete("a");
                                assertThat(lastAuthorization()).contains("second/");
                            });
        }
    }

    @Test
    @Tag("tiered-storage")
    void explainsWhyThereAreNoCredentials(@TempDir Path directory) throws IOException {
        System.clearProperty("aws.accessKeyId");
        System.setProperty("aws.sharedCredentialsFile", directory.resolve("none").toString());
        try (var anonymous = newStore()) {
            assertThatThrownBy(() -> anonymous.delete("a"))
                    .isInstanceOf(ObjectStoreException.AccessDenied.class)
                    .hasMessageContaining("Set AWS_ACCESS_KEY_ID");
        }

        var token = "t".repeat(100);
        useWebIdentity(directory, token);
        server.setRule(
                _ ->
                        new Action.Respond(
                                403,
                                Map.of(),
                                "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Untrusted "
                                        + token
                                        + "</Message></Error></ErrorResponse>"));
        try (var rejected = newStore()) {
            assertThatThrownBy(() -> rejected.delete("a"))
                    .isInstanceOf(ObjectStoreException.AccessDenied.class)
                    .hasMessageContainingAll("web identity", "Untrusted [hidden]");
        }
    }

    @Test
    void secondRejectionDoesNotInterruptTheRenewal(@TempDir Path directory) throws IOException {
        useWebIdentity(directory, "token");
        var exchanges = new AtomicInteger();
        var rejected = new AtomicReference<AwsCredentials>();
        try (var credentials = new S3Credentials()) {
            server.setRule(
                    _ -> {
                        int number = exchanges.incrementAndGet();
                        if (number == 2) {
                            var _ = credentials.invalidate(rejected.get());
                        }
                        return issued("key-" + number);
                    });
            rejected.set(credentials.resolveCredentials());

            var _ = credentials.invalidate(rejected.get());

            assertThat(credentials.resolveCredentials().accessKeyId()).isEqualTo("key-2");
            assertThat(credentials.resolveCredentials().accessKeyId()).isEqualTo("key-2");
        }
    }

    /// Some of the SDK's providers are singletons; see
    /// https://github.com/awslabs/aws-java-nio-spi-for-s3/issues/494.
    @Test
    void closingOneStoreLeavesTheCredentialsOfAnother(@TempDir Path directory) throws IOException {
        useWebIdentity(directory, "token");
        server.setRule(_ -> issued("key"));
        try (var credentials = new S3Credentials()) {
            try (var other = new S3Credentials()) {
                var _ = other.resolveCredentials();
            }

            assertThat(credentials.resolveCredentials().accessKeyId()).isEqualTo("key");
        }
    }

    private void useWebIdentity(Path directory, String token) throws IOException {
        System.clearProperty("aws.accessKeyId");
        System.setProperty(
                "aws.webIdentityTokenFile",
                Files.writeString(directory.resolve("token"), token).toString());
        System.setProperty("aws.roleArn", "arn:aws:iam::123456789012:role/weir");
        System.setProperty("aws.endpointUrlSts", server.endpoint());
        System.setProperty("aws.region", S3Server.REGION);
    }

    private static Action issued(String accessKeyId) {
        return new Action.Respond(
                200,
                Map.of(),
                """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>%s</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                <SessionToken>session</SessionToken><Expiration>%s</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                """
                        .formatted(accessKeyId, Instant.now().plusSeconds(3_600)));
    }
}

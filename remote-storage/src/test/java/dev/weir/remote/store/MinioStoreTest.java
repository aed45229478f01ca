// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.protocols.jsoncore.JsonNode;
import software.amazon.awssdk.services.s3.model.LifecycleRule;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

@Tag("tiered-storage")
@Isolated("changes the credentials in the system properties")
class MinioStoreTest extends S3ServerContractTest {
    private static final Path GUIDE = Path.of("../docs/guides/storage.md");

    private static S3Server server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = S3Server.minio(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    S3Server server() {
        return server;
    }

    @Test
    void keepsObjectsWhenTheServerIsKilled() {
        store.put("a", bytes(100_000));
        server.stop();
        assertThatThrownBy(() -> store.get("a", 100_000))
                .isInstanceOf(ObjectStoreException.Unavailable.class);
        server.start();
        assertThat(store.get("a", 100_000)).isEqualTo(bytes(100_000));
    }

    @Test
    void policyOfTheGuideAllowsAllRequestsOfANode() throws IOException {
        withPolicy(
                policyOfTheGuide(),
                limited -> {
                    StoreProbe.run(limited);
                    limited.put("a", bytes(1_100_000));
                    assertThat(limited.get("a", 1_100_000)).isEqualTo(bytes(1_100_000));
                    limited.delete("a");
                    assertThatThrownBy(() -> limited.get("a", 1))
                            .isInstanceOf(ObjectStoreException.NotFound.class);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"})
    void probeNamesAPermissionThatIsRemovedFromThePolicy(String permission) throws IOException {
        // Replacing the action keeps the JSON valid.
        withPolicy(
                policyOfTheGuide().replace(permission, "s3:ListBucketMultipartUploads"),
                limited ->
                        assertThatThrownBy(() -> StoreProbe.run(limited))
                                .isInstanceOf(ObjectStoreException.AccessDenied.class)
                                .hasMessageContaining(permission));
    }

    /// Without the rule for delete markers, listings of a versioned bucket become ever slower.
    @Test
    void storeAcceptsLifecycleRuleOfTheGuide() throws IOException {
        var rule =
                JsonNode.parser()
                        .parse(jsonOfTheGuide("this lifecycle rule"))
                        .asObject()
                        .get("Rules")
                        .asArray()
                        .getFirst()
                        .asObject();
        var removesMarkers =
                rule.get("Expiration").asObject().get("ExpiredObjectDeleteMarker").asBoolean();
        var days =
                Integer.valueOf(
                        rule.get("NoncurrentVersionExpiration")
                                .asObject()
                                .get("NoncurrentDays")
                                .asNumber());
        var prefix = rule.get("Filter").asObject().get("Prefix").asString();
        var built =
                LifecycleRule.builder()
                        .status(rule.get("Status").asString())
                        .filter(filter -> filter.prefix(prefix))
                        .expiration(
                                expiration -> expiration.expiredObjectDeleteMarker(removesMarkers))
                        .noncurrentVersionExpiration(expiration -> expiration.noncurrentDays(days))
                        .build();

        try (var credentials = new S3Credentials();
                var client = server.newClient(credentials)) {
            client.putBucketLifecycleConfiguration(
                    request ->
                            request.bucket(S3Server.BUCKET)
                                    .lifecycleConfiguration(lifecycle -> lifecycle.rules(built)));
            var stored =
                    client.getBucketLifecycleConfiguration(
                            request -> request.bucket(S3Server.BUCKET));
            assertThat(stored.rules().getFirst().expiration().expiredObjectDeleteMarker()).isTrue();
        }
    }

    private static String policyOfTheGuide() throws IOException {
        return jsonOfTheGuide("This IAM policy");
    }

    private static String jsonOfTheGuide(String introduction) throws IOException {
        var guide = Files.readString(GUIDE);
        assertThat(guide).contains(introduction);
        int start = guide.indexOf('{', guide.indexOf(introduction));
        return guide.substring(start, guide.indexOf("```", start))
                .replace("acme-weir", S3Server.BUCKET);
    }

    /// Opens the policy's prefix with temporary credentials that have only its permissions.
    private static void withPolicy(String policy, Consumer<ObjectStore> action) {
        var session = server.assumeRole(policy);
        System.setProperty("aws.accessKeyId", session.get("AWS_ACCESS_KEY_ID"));
        System.setProperty("aws.secretAccessKey", session.get("AWS_SECRET_ACCESS_KEY"));
        System.setProperty("aws.sessionToken", session.get("AWS_SESSION_TOKEN"));
        try (var limited = server.location("tiered").open()) {
            action.accept(limited);
        } finally {
            System.clearProperty("aws.sessionToken");
            S3Server.setCredentials();
        }
    }
}

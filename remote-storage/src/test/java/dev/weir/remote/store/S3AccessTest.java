// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.outbound.OutboundHttp;
import dev.weir.remote.store.S3FaultProxy.Action;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.regions.Region;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/// Tests how requests reach a bucket: proxies, addressing, regions, encryption and the advice for
/// each. One mock on the loopback address plays the store, the proxy, STS and the metadata service.
@Isolated("changes the system properties and the proxy of the process")
class S3AccessTest {

    private static final String SSE = "x-amz-server-side-encryption";
    private static final String KEY = "arn:aws:kms:eu-west-1:123456789012:key/weir";
    private static final Action STORED = new Action.Respond(200, Map.of("ETag", "\"1\""), "");

    private final Map<Object, Object> properties = new HashMap<>(System.getProperties());
    private final S3FaultProxy server = new S3FaultProxy(0);

    @TempDir private Path directory;

    @BeforeEach
    void isolate() throws IOException {
        S3Server.setCredentials();
        System.setProperty("aws.sharedCredentialsFile", directory.resolve("none").toString());
        setProfile("");
        server.setRule(_ -> STORED);
    }

    @AfterEach
    void restore() throws IOException {
        server.close();
        OutboundHttp.configure(System.getenv());
        System.getProperties().keySet().retainAll(properties.keySet());
        System.getProperties().putAll(properties);
    }

    private void setProfile(String keys) throws IOException {
        var file = Files.writeString(directory.resolve("config"), "[default]\n" + keys);
        System.setProperty("aws.configFile", file.toString());
    }

    private static StoreLocation.S3 location(String endpoint, String region, S3Options options) {
        return (StoreLocation.S3) StoreLocation.parse("s3://bucket/p", endpoint, region, options);
    }

    private static void put(String endpoint, S3Options options, int sizeBytes) {
        try (var store = location(endpoint, S3Server.REGION, options).open()) {
            store.put("a", new byte[sizeBytes]);
        }
    }

    private static void put(String endpoint) {
        put(endpoint, S3Options.DEFAULT, 1);
    }

    private S3FaultProxy.Request lastRequest() {
        return server.requests().getLast();
    }

    /// https://github.com/aws/aws-sdk-java-v2/issues/3868
    @Test
    void tunnelsThroughHttpsProxyAndNamesItsRefusal() throws IOException {
        OutboundHttp.configure(
                Map.of("HTTPS_PROXY", server.endpoint(), "HTTP_PROXY", "socks5://unused"));
        server.setRule(_ -> new Action.Respond(403, Map.of(), ""));

        assertThatThrownBy(() -> put("https://store.test"))
                .hasMessageContainingAll("store.test", "403", "of HTTPS_PROXY", "NO_PROXY");
        assertThat(lastRequest().method()).isEqualTo("CONNECT");
        assertThat(lastRequest().target()).isEqualTo("store.test:443");
    }

    @Test
    void sendsCredentialsToHttpProxy() throws IOException {
        OutboundHttp.configure(
                Map.of("http_proxy", server.endpoint().replace("//", "//user:a%40b+c@")));

        put("http://store.test");

        assertThat(lastRequest().headers())
                .containsEntry(
                        "proxy-authorization",
                        "Basic "
                                + Base64.getEncoder().encodeToString("user:a@b+c".getBytes(UTF_8)));
    }

    @Test
    void reachesStoreInNoProxyDirectly() throws IOException {
        try (var proxy = new S3FaultProxy(0)) {
            proxy.setRule(_ -> STORED);
            OutboundHttp.configure(
                    Map.of("HTTP_PROXY", proxy.endpoint(), "NO_PROXY", "127.0.0.0/8"));

            put(server.endpoint());

            assertThat(proxy.requests()).isEmpty();
            assertThat(server.requests()).hasSize(1);
        }
    }

    @Test
    void namesUnusableVariables() throws IOException {
        OutboundHttp.configure(Map.of("HTTP_PROXY", "socks5://user:hunter2@proxy.test"));
        assertThatThrownBy(() -> put("http://store.test"))
                .hasMessageContaining("HTTP_PROXY must be")
                .hasMessageNotContaining("hunter2");

        OutboundHttp.configure(Map.of("AWS_CA_BUNDLE", directory.resolve("config").toString()));
        assertThatThrownBy(() -> put(server.endpoint().replace("http:", "https:")))
                .hasMessageContainingAll("AWS_CA_BUNDLE names", "PEM");
    }

    /// https://github.com/peak/s5cmd/issues/518
    @ParameterizedTest
    @CsvSource({
        "'','',http://store.test/bucket/p/a",
        "virtual,'',http://bucket.store.test/p/a",
        "'',virtual,http://bucket.store.test/p/a",
        "path,virtual,http://store.test/bucket/p/a"
    })
    void addressesBucketInTheConfiguredStyle(String setting, String ofProfile, String target)
            throws IOException {
        OutboundHttp.configure(Map.of("HTTP_PROXY", server.endpoint()));
        setProfile(ofProfile.isEmpty() ? "" : "s3 =\n  addressing_style = " + ofProfile);

        put("http://store.test", new S3Options(setting, "", ""), 1);

        assertThat(lastRequest().target()).isEqualTo(target);
    }

    @Test
    @Tag("tiered-storage") // Variables in a developer's environment would take precedence.
    void usesPathStyleForEndpointOfProfile() throws IOException {
        OutboundHttp.configure(Map.of("HTTP_PROXY", server.endpoint()));
        setProfile("endpoint_url = http://store.test");

        put("");

        assertThat(lastRequest().target()).isEqualTo("http://store.test/bucket/p/a");
    }

    @Test
    @Tag("tiered-storage")
    void asksInstanceForItsRegionOnlyAsLastResort() {
        System.setProperty("aws.ec2MetadataServiceEndpoint", server.endpoint());
        System.setProperty("aws.disableEc2Metadata", "false");
        server.setRule(
                request ->
                        new Action.Respond(
                                200,
                                Map.of(),
                                request.method().equals("PUT")
                                        ? "token"
                                        : "{\"region\": \"eu-north-1\"}"));

        assertThat(region("", "eu-west-1")).isEqualTo(Region.EU_WEST_1);
        assertThat(region(server.endpoint(), "")).isEqualTo(Region.US_EAST_1);
        assertThat(server.requests()).isEmpty();
        // On a busy machine, the lookup can time out while its classes load.
        await("the instance's region").until(() -> region("", ""), Region.EU_NORTH_1::equals);

        server.setRule(_ -> new Action.Respond(404, Map.of(), ""));
        assertThat(region("", "")).isEqualTo(Region.US_EAST_1);
    }

    private static Region region(String endpoint, String region) {
        return S3Route.of(location(endpoint, region, S3Options.DEFAULT)).region();
    }

    @Test
    @Tag("tiered-storage")
    void timeoutNamesTheAssumedRegion() {
        var location = location("", "", S3Options.DEFAULT);
        try (var credentials = new S3Credentials()) {
            var errors = new S3Errors(credentials, location, S3Route.of(location));

            assertThat(errors.translate(StoreOperation.GET, "a", ApiCallTimeoutException.create(1)))
                    .hasMessageContainingAll("us-east-1", "--s3-region");
        }
    }

    /// https://github.com/thephpleague/flysystem-aws-s3-v3/issues/67
    @ParameterizedTest
    @CsvSource({"AES256,'',AES256", "''," + KEY + ",aws:kms"})
    void requestsEncryptionForUploadsAndCopies(String sse, String key, String expected) {
        var copied = "<CopyObjectResult><ETag>1</ETag></CopyObjectResult>";
        server.setRule(_ -> new Action.Respond(200, Map.of("ETag", "1", SSE, expected), copied));
        var options = new S3Options("", sse, key);

        try (var store = location(server.endpoint(), S3Server.REGION, options).open()) {
            store.put("a", new byte[1]);
            store.copy(store, "a", "b");
        }

        assertThat(server.requests())
                .hasSize(2)
                .extracting(S3FaultProxy.Request::headers)
                .allSatisfy(
                        headers -> {
                            assertThat(headers).containsEntry(SSE, expected);
                            assertThat(headers.getOrDefault(SSE + "-aws-kms-key-id", ""))
                                    .isEqualTo(key);
                        });
    }

    @Test
    void failsUploadWhoseEncryptionTheStoreIgnores() {
        assertThatThrownBy(() -> put(server.endpoint(), new S3Options("", "AES256", ""), 1))
                .hasMessageContaining("did not confirm the server-side encryption");
    }

    @ParameterizedTest
    @CsvSource({
        "s3://bucket,http://192.0.2.1,virtual,'','',IP address",
        "s3://a.bucket,https://store.test,virtual,'','',bucket name",
        "s3://A_bucket,'',virtual,'','',bucket name",
        "s3://bucket,'',dns,'','',path or virtual",
        "s3://bucket,'','',kms,'',must be AES256",
        "s3://bucket,'','',AES256,key,not AES256",
        "s3://bucket,'','','',a key,ARN"
    })
    void rejectsOptionsThatWouldHaveNoEffect(
            String url, String endpoint, String style, String sse, String key, String message) {
        var options = new S3Options(style, sse, key);
        assertThatThrownBy(() -> StoreLocation.parse(url, endpoint, "", options))
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({
        "403,SecondLevelDomainForbidden,Use the third level,--s3-addressing-style to virtual",
        "403,AccessDenied,Not authorized to perform: kms:GenerateDataKey,kms:Decrypt",
        "400,KMS.DisabledException,The key is disabled,be enabled",
        "403,AllAccessDisabled,All access is disabled,''",
        "400,ServerSideEncryptionConfigurationNotFoundError,None,''"
    })
    void namesTheStoresErrorWithoutBlamingAnS3Permission(
            int status, String code, String message, String advice) {
        server.setRule(_ -> Action.error(status, code, message));

        assertThatThrownBy(() -> put(server.endpoint()))
                .hasMessageNotContaining("s3:PutObject")
                .message()
                .containsSubsequence("%d %s (%s)".formatted(status, code, message), advice);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2 << 20})
    void deniedUploadNamesTheStoresErrorAndThenEachPossibleCause(int sizeBytes) {
        server.setRule(_ -> Action.DENY);

        assertThatThrownBy(() -> put(server.endpoint(), S3Options.DEFAULT, sizeBytes))
                .message()
                .containsSubsequence(
                        "403 AccessDenied (Access Denied)",
                        "s3:PutObject",
                        "remote.storage.sse",
                        "kms:GenerateDataKey");
    }

    @Test
    @Tag("tiered-storage")
    void reachesStsThroughTheProxyAndNamesItsRefusal() throws IOException {
        OutboundHttp.configure(Map.of("HTTP_PROXY", server.endpoint()));
        System.clearProperty("aws.accessKeyId");
        System.setProperty("aws.endpointUrlSts", "http://sts.test");
        setProfile(
                """
                region = us-east-1
                role_arn = arn:aws:iam::123456789012:role/weir
                source_profile = user
                [profile user]
                aws_access_key_id = id
                aws_secret_access_key = secret
                """);
        var refusal =
                "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not"
                        + " trusted</Message></Error></ErrorResponse>";
        server.setRule(_ -> new Action.Respond(403, Map.of(), refusal));

        assertThatThrownBy(() -> put(server.endpoint()))
                .hasMessageContainingAll("profile 'default'", "403 AccessDenied (Not trusted)");
        assertThat(lastRequest().target()).startsWith("http://sts.test");
    }

    @Test
    @Tag("tiered-storage")
    void namesTheFailureOfTheContainersRole() {
        System.clearProperty("aws.accessKeyId");
        System.setProperty("aws.containerCredentialsFullUri", server.endpoint());
        server.setRule(_ -> new Action.Respond(400, Map.of(), "{\"message\": \"No association\"}"));

        assertThatThrownBy(() -> put(server.endpoint()))
                .hasMessageContainingAll("role of the container", "No association");
    }

    @Test
    @Tag("tiered-storage")
    void hidesTheOutputOfACredentialProcess() throws IOException {
        System.clearProperty("aws.accessKeyId");
        setProfile("credential_process = echo hunter2 >&2 && false");

        assertThatThrownBy(() -> put(server.endpoint()))
                .hasMessageContainingAll("profile 'default'", "process")
                .hasMessageNotContaining("hunter2");
    }
}

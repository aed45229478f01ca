// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FreePorts;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/// An S3 server in a child process on the loopback address, with the bucket [#BUCKET].
///
/// Starting a server sets its credentials as system properties of this JVM. Other processes need
/// [#ENVIRONMENT].
public final class S3Server implements AutoCloseable {

    public static final String BUCKET = "weir-test";
    public static final String REGION = "us-east-1";

    /// The only KMS key of [#minioWithTls].
    public static final String KMS_KEY = "weir-test-key";

    public static final String ACCESS_KEY = "weir-test-access-key";
    public static final String SECRET_KEY = "weir-test-secret-key";

    /// The variables with which the AWS SDK in another process can use any of these servers.
    public static final Map<String, String> ENVIRONMENT =
            Map.of(
                    "AWS_ACCESS_KEY_ID",
                    ACCESS_KEY,
                    "AWS_SECRET_ACCESS_KEY",
                    SECRET_KEY,
                    "AWS_EC2_METADATA_DISABLED",
                    "true");

    /// Runs the arguments, and kills them when the standard input closes, as it does if this JVM
    /// dies.
    private static final String SUPERVISOR = "exec 3<&0; (read line <&3; kill -9 $$) & exec \"$@\"";

    private static @Nullable S3Server shared;

    private final Path directory;
    private final String scheme;
    private final int port;
    private final ProcessBuilder command;
    private @Nullable Process process;

    private S3Server(
            Path directory,
            String scheme,
            int port,
            List<String> arguments,
            Map<String, String> variables) {
        this.directory = directory;
        this.scheme = scheme;
        this.port = port;
        command =
                new ProcessBuilder("sh", "-c", SUPERVISOR, "sh")
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(
                                ProcessBuilder.Redirect.appendTo(
                                        directory.resolve("server.log").toFile()));
        command.command().addAll(arguments);
        command.environment().putAll(variables);
        start();
    }

    /// Returns an S3Proxy that all tests of this JVM share. Use [#newLocation], inject faults with
    /// an [S3FaultProxy], and do not stop or close the server.
    public static synchronized S3Server shared() {
        if (shared == null) {
            var server = s3Proxy(Path.of("target", "s3proxy-" + UUID.randomUUID()));
            Runtime.getRuntime().addShutdownHook(new Thread(server::stopAndDelete));
            shared = server;
        }
        return shared;
    }

    /// Starts S3Proxy, which the build of `remote-storage` downloads. Each object is a file below
    /// `directory/data/BUCKET`.
    public static S3Server s3Proxy(Path directory) {
        var jar =
                installed(
                        "../remote-storage/target/s3proxy/s3proxy.jar",
                        "./mvnw -pl remote-storage -am test-compile");
        var port = FreePorts.next();
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var arguments =
                List.of(
                        java,
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-DLOG_LEVEL=warn",
                        "-Ds3proxy.endpoint=http://127.0.0.1:" + port,
                        "-Ds3proxy.authorization=aws-v4",
                        "-Ds3proxy.identity=" + ACCESS_KEY,
                        "-Ds3proxy.credential=" + SECRET_KEY,
                        "-Ds3proxy.v4-max-non-chunked-request-size=" + (128 << 20),
                        "-Djclouds.provider=filesystem-nio2",
                        "-Djclouds.identity=unused",
                        "-Djclouds.credential=unused",
                        "-Djclouds.filesystem.basedir="
                                + directory.toAbsolutePath().resolve("data"),
                        "-jar",
                        jar,
                        "--properties",
                        "/dev/null");
        return new S3Server(directory, "http", port, arguments, Map.of());
    }

    /// Starts MinIO, which `.ci/install tiered-storage` installs.
    public static S3Server minio(Path directory) {
        return minio(directory, "http", Map.of());
    }

    /// Starts MinIO with TLS, a KMS key, and a host name below `domain` for each bucket.
    ///
    /// @param tls a directory with `tls.key`, and a `tls.crt` for `127.0.0.1` that this JVM trusts
    public static S3Server minioWithTls(Path directory, Path tls, String domain)
            throws IOException {
        var certificates = Files.createDirectories(directory.resolve("certs"));
        Files.copy(tls.resolve("tls.crt"), certificates.resolve("public.crt"));
        Files.copy(tls.resolve("tls.key"), certificates.resolve("private.key"));
        var key = KMS_KEY + ":" + Base64.getEncoder().encodeToString(new byte[32]);
        return minio(
                directory, "https", Map.of("MINIO_DOMAIN", domain, "MINIO_KMS_SECRET_KEY", key));
    }

    private static S3Server minio(Path directory, String scheme, Map<String, String> settings) {
        var port = FreePorts.next();
        var arguments =
                List.of(
                        tool("minio"),
                        "server",
                        "--quiet",
                        "--certs-dir",
                        "certs",
                        "--address",
                        "127.0.0.1:" + port,
                        "data");
        var variables = new HashMap<>(settings);
        variables.putAll(
                Map.of(
                        "MINIO_ROOT_USER",
                        ACCESS_KEY,
                        "MINIO_ROOT_PASSWORD",
                        SECRET_KEY,
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_CI_CD",
                        "on"));
        return new S3Server(directory, scheme, port, arguments, variables);
    }

    /// Starts SeaweedFS, which `.ci/install tiered-storage` installs.
    public static S3Server seaweedFs(Path directory) {
        var port = FreePorts.next();
        var arguments =
                new ArrayList<>(
                        List.of(
                                tool("weed"),
                                "-logtostderr",
                                "server",
                                "-dir=data",
                                "-ip=127.0.0.1",
                                "-ip.bind=127.0.0.1",
                                "-master.telemetry=false",
                                "-master.volumeSizeLimitMB=1024",
                                "-master.electionTimeout=1s",
                                "-volume.max=100",
                                "-s3",
                                "-s3.port=" + port,
                                "-s3.port.iceberg=0"));
        for (var option :
                List.of(
                        "master.port",
                        "master.port.grpc",
                        "volume.port",
                        "volume.port.grpc",
                        "filer.port",
                        "filer.port.grpc",
                        "s3.port.grpc")) {
            arguments.add("-" + option + "=" + FreePorts.next());
        }
        return new S3Server(directory, "http", port, arguments, ENVIRONMENT);
    }

    /// Makes the AWS SDK in this JVM use the servers' credentials.
    public static void setCredentials() {
        System.setProperty("aws.accessKeyId", ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", SECRET_KEY);
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    public int port() {
        return port;
    }

    /// Returns the value for `remote.storage.endpoint`.
    public String endpoint() {
        return scheme + "://127.0.0.1:" + port;
    }

    /// Returns the variables with temporary credentials that have only a policy's permissions. Only
    /// MinIO supports this.
    public Map<String, String> assumeRole(String policy) {
        try (var sts =
                StsClient.builder()
                        .endpointOverride(URI.create(endpoint()))
                        .region(Region.of(REGION))
                        .build()) {
            var session = sts.assumeRole(request -> request.policy(policy)).credentials();
            return Map.of(
                    "AWS_ACCESS_KEY_ID",
                    session.accessKeyId(),
                    "AWS_SECRET_ACCESS_KEY",
                    session.secretAccessKey(),
                    "AWS_SESSION_TOKEN",
                    session.sessionToken());
        }
    }

    /// Returns the server-side encryption of each object, or an empty string if it has none.
    public Map<String, String> encryptionByKey() {
        var result = new HashMap<String, String>();
        try (var credentials = new S3Credentials();
                var client = newClient(credentials)) {
            for (var object :
                    client.listObjectsV2Paginator(list -> list.bucket(BUCKET)).contents()) {
                var head = client.headObject(request -> request.bucket(BUCKET).key(object.key()));
                result.put(
                        object.key(),
                        Objects.requireNonNullElse(head.serverSideEncryptionAsString(), ""));
            }
        }
        return result;
    }

    S3Client newClient(S3Credentials credentials) {
        return S3Clients.create(location(""), S3Route.of(location("")), credentials);
    }

    /// Returns a prefix of the bucket.
    public StoreLocation.S3 location(String prefix) {
        return new StoreLocation.S3(
                BUCKET,
                prefix,
                Optional.of(URI.create(endpoint())),
                Optional.of(REGION),
                S3Options.DEFAULT);
    }

    /// Returns a prefix that no other test uses.
    public StoreLocation.S3 newLocation() {
        return location("test-" + UUID.randomUUID());
    }

    /// Starts a stopped server with its objects and its port, and waits until it stores objects.
    public synchronized void start() {
        if (process != null) {
            return;
        }
        setCredentials();
        try {
            Files.createDirectories(directory.resolve("data"));
            process = command.start();
            try {
                awaitBucket(process);
            } catch (RuntimeException e) {
                stop();
                throw new AssertionError(
                        "the S3 server did not start:\n"
                                + Files.readString(directory.resolve("server.log")),
                        e);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitBucket(Process server) {
        try (var credentials = new S3Credentials();
                var client = newClient(credentials);
                var store = location("").open()) {
            await("the S3 server")
                    .atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofMillis(200))
                    .failFast(() -> !server.isAlive())
                    .ignoreExceptionsMatching(
                            e ->
                                    e instanceof IOException
                                            || e instanceof SdkException
                                            || e instanceof ObjectStoreException)
                    .untilAsserted(
                            () -> {
                                new Socket(InetAddress.getLoopbackAddress(), port).close();
                                if (client.listBuckets().buckets().isEmpty()) {
                                    client.createBucket(request -> request.bucket(BUCKET));
                                }
                                store.put("ready", new byte[1 << 16]);
                                store.delete("ready");
                            });
        }
    }

    /// Kills the server, and waits until it has exited.
    public synchronized void stop() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }

    @Override
    public void close() {
        stop();
    }

    private void stopAndDelete() {
        stop();
        try (var files = Files.walk(directory)) {
            for (var file : files.toList().reversed()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String tool(String name) {
        return installed("../target/ci-tools/bin/" + name, ".ci/install tiered-storage");
    }

    private static String installed(String path, String remedy) {
        var file = Path.of(path).toAbsolutePath().normalize();
        assertThat(file).as("a file that `%s` installs", remedy).exists();
        return file.toString();
    }
}

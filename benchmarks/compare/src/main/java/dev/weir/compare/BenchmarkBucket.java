// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;

/// A bucket on a local MinIO server behind a [DelayingProxy].
final class BenchmarkBucket implements AutoCloseable {
    private static final String NAME = "benchmark";
    private static final String SECRET = UUID.randomUUID().toString();

    /// The environment variables with which a node can use the bucket.
    static final Map<String, String> CREDENTIALS =
            Map.of("AWS_ACCESS_KEY_ID", NAME, "AWS_SECRET_ACCESS_KEY", SECRET);

    private final DelayingProxy proxy;
    private final S3Client client;

    /// Starts the server, which the session stops.
    BenchmarkBucket(BenchmarkSession session, long delayMs) throws IOException {
        var minio = Path.of(System.getProperty("weir.root", "."), "target/ci-tools/bin/minio");
        if (!Files.isExecutable(minio)) {
            throw new ComparisonException(minio + " is missing: run .ci/install tiered-storage");
        }
        int port;
        try (var socket = new ServerSocket(0)) {
            port = socket.getLocalPort();
        }
        var home = session.directory().resolve("minio");
        session.processes()
                .start(
                        List.of(
                                minio.toString(),
                                "server",
                                "--certs-dir=" + home + "-certs",
                                "--address=127.0.0.1:" + port,
                                home.toString()),
                        Map.of(
                                "MINIO_ROOT_USER",
                                NAME,
                                "MINIO_ROOT_PASSWORD",
                                SECRET,
                                "MINIO_BROWSER",
                                "off",
                                "MINIO_UPDATE",
                                "off"),
                        home.resolveSibling("minio.log"));
        proxy = new DelayingProxy(port, delayMs);
        System.setProperty("http.maxConnections", "64");
        client =
                S3Client.builder()
                        .httpClientBuilder(UrlConnectionHttpClient.builder())
                        .endpointOverride(URI.create(proxy.endpoint()))
                        .forcePathStyle(true)
                        .region(Region.US_EAST_1)
                        .credentialsProvider(() -> AwsBasicCredentials.create(NAME, SECRET))
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .build();
        WaitUtils.until("MinIO has created the bucket", this::tryCreate);
    }

    private boolean tryCreate() {
        try {
            client.createBucket(request -> request.bucket(NAME));
            return true;
        } catch (SdkException _) {
            return false;
        }
    }

    String url() {
        return "s3://" + NAME;
    }

    DelayingProxy proxy() {
        return proxy;
    }

    /// Downloads and discards all data objects, each with one request, and returns the MB/s.
    double download(int connections) {
        var objects =
                client.listObjectsV2Paginator(request -> request.bucket(NAME)).contents().stream()
                        .filter(object -> object.key().contains("/data/"))
                        .toList();
        try (var threads = Executors.newFixedThreadPool(connections)) {
            long startNs = System.nanoTime();
            var sizes =
                    objects.stream()
                            .map(
                                    object ->
                                            CompletableFuture.supplyAsync(
                                                    () -> download(object), threads))
                            .toList();
            long bytes = sizes.stream().mapToLong(CompletableFuture::join).sum();
            return bytes * 1e3 / (System.nanoTime() - startNs);
        }
    }

    private long download(S3Object object) {
        return client.getObject(
                request -> request.bucket(NAME).key(object.key()),
                (_, body) -> {
                    var buffer = new byte[64 << 10];
                    long bytes = 0;
                    for (int read; (read = body.read(buffer)) >= 0; ) {
                        bytes += read;
                    }
                    return bytes;
                });
    }

    @Override
    public void close() throws IOException {
        client.close();
        proxy.close();
    }
}

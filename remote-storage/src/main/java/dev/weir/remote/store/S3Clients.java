// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;

import java.time.Duration;

/// Configures the SDK's client so that it works with Amazon S3 and with other S3 servers.
final class S3Clients {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);

    /// A larger request waits for `100 Continue`. Otherwise, a server that rejects it closes the
    /// connection during the upload, and the status is lost.
    private static final long EXPECT_CONTINUE_BYTES = 1 << 20;

    private S3Clients() {}

    static S3Client create(StoreLocation.S3 location, AwsCredentialsProvider credentials) {
        // The JDK keeps five idle connections by default, so more threads would repeat handshakes.
        System.getProperties().putIfAbsent("http.maxConnections", "64");
        var hasEndpoint =
                location.endpoint().isPresent()
                        || System.getenv("AWS_ENDPOINT_URL_S3") != null
                        || System.getenv("AWS_ENDPOINT_URL") != null;
        var builder =
                S3Client.builder()
                        .httpClientBuilder(
                                UrlConnectionHttpClient.builder()
                                        .connectionTimeout(CONNECT_TIMEOUT)
                                        .socketTimeout(READ_TIMEOUT))
                        .credentialsProvider(credentials)
                        .region(
                                location.region()
                                        .map(Region::of)
                                        .orElseGet(S3Clients::defaultRegion))
                        .crossRegionAccessEnabled(location.region().isEmpty())
                        // Other servers rarely have a DNS name for each bucket.
                        .forcePathStyle(hasEndpoint)
                        // Many of them reject the CRC trailers and the chunked encoding of the
                        // defaults.
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(
                                s3 ->
                                        s3.chunkedEncodingEnabled(false)
                                                .expectContinueThresholdInBytes(
                                                        EXPECT_CONTINUE_BYTES))
                        .overrideConfiguration(
                                client ->
                                        client.retryStrategy(RetryMode.STANDARD)
                                                .addExecutionInterceptor(
                                                        new SmallRequestInterceptor()));
        location.endpoint().ifPresent(builder::endpointOverride);
        return builder.build();
    }

    /// Removes `Expect` from small requests, to which the SDK adds it if it may follow a redirect.
    /// With that header, the JDK discards the body of an error response, and thus its error code.
    private static final class SmallRequestInterceptor implements ExecutionInterceptor {
        @Override
        public SdkHttpRequest modifyHttpRequest(
                Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
            var isSmall =
                    context.requestBody()
                            .flatMap(RequestBody::optionalContentLength)
                            .filter(bytes -> bytes < EXPECT_CONTINUE_BYTES)
                            .isPresent();
            return isSmall
                    ? context.httpRequest().toBuilder().removeHeader("Expect").build()
                    : context.httpRequest();
        }
    }

    /// Unlike the SDK's default, this does not ask EC2's metadata service, which takes seconds to
    /// fail elsewhere. Amazon S3 redirects the first request to the bucket's region.
    private static Region defaultRegion() {
        try {
            return new AwsRegionProviderChain(
                            new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException _) {
            return Region.US_EAST_1;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.services.s3.S3Client;

/// Configures the SDK's client so that it works with Amazon S3 and with other S3 servers.
final class S3Clients {

    /// A larger request waits for `100 Continue`. Otherwise, a server that rejects it closes the
    /// connection during the upload, and the status is lost.
    static final long EXPECT_CONTINUE_BYTES = 1 << 20;

    private S3Clients() {}

    static S3Client create(
            StoreLocation.S3 location, S3Route route, AwsCredentialsProvider credentials) {
        var builder =
                S3Client.builder()
                        .httpClient(S3HttpService.newClient())
                        .credentialsProvider(credentials)
                        .region(route.region())
                        .crossRegionAccessEnabled(location.region().isEmpty())
                        .forcePathStyle(route.isPathStyle())
                        // Many other servers reject the CRC trailers and the chunked encoding of
                        // the defaults.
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
        route.endpoint().ifPresent(builder::endpointOverride);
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
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import software.amazon.awssdk.awscore.endpoint.AwsClientEndpointProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.InstanceProfileRegionProvider;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;

import java.net.URI;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The destination of a location's requests, from its settings and the AWS configuration.
///
/// @param endpoint empty for Amazon S3
/// @param region the region of the first request. Amazon S3 redirects it to the bucket's region.
/// @param isPathStyle whether the bucket is in the path, instead of the host name
record S3Route(Optional<URI> endpoint, Region region, boolean isPathStyle) {

    /// Outside EC2, the SDK's attempts to reach the metadata service can take several times longer.
    private static final long METADATA_TIMEOUT_MS = 3_000;

    /// Blocks for up to 3 s if neither an endpoint nor a region is configured, because it then asks
    /// EC2's metadata service. `AWS_EC2_METADATA_DISABLED=true` prevents that.
    ///
    /// @throws RuntimeException if the AWS configuration is invalid
    static S3Route of(StoreLocation.S3 location) {
        var endpoint = location.endpoint().or(S3Route::configuredEndpoint);
        var region =
                location.region()
                        .map(Region::of)
                        .or(S3Route::configuredRegion)
                        // The regions of another store are unrelated to that of the instance.
                        .or(() -> endpoint.isEmpty() ? instanceRegion() : Optional.empty())
                        .orElse(Region.US_EAST_1);
        var style = location.options().addressingStyle();
        return new S3Route(
                endpoint,
                region,
                switch (style.isEmpty() ? configuredStyle() : style) {
                    case S3Options.PATH -> true;
                    case S3Options.VIRTUAL -> false;
                    // Other servers rarely have a DNS name for each bucket.
                    default -> endpoint.isPresent();
                });
    }

    /// Makes the same search as the builder of the SDK's client, which does not show its result.
    private static Optional<URI> configuredEndpoint() {
        return AwsClientEndpointProvider.builder()
                .serviceEndpointOverrideEnvironmentVariable("AWS_ENDPOINT_URL_S3")
                .serviceEndpointOverrideSystemProperty("aws.endpointUrlS3")
                .serviceProfileProperty("s3")
                .resolveFromOverrides();
    }

    /// The AWS CLI reads this key, but the SDK for Java does not.
    private static String configuredStyle() {
        return ProfileFile.defaultProfileFile()
                .profile(ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow())
                .flatMap(profile -> profile.property("s3.addressing_style"))
                .orElse("");
    }

    private static Optional<Region> configuredRegion() {
        try {
            return Optional.of(
                    new AwsRegionProviderChain(
                                    new SystemSettingsRegionProvider(),
                                    new AwsProfileRegionProvider())
                            .getRegion());
        } catch (SdkClientException _) {
            return Optional.empty();
        }
    }

    /// A private subnet may reach only the S3 endpoint of its own region, so that a request to
    /// another region gets no redirect.
    private static Optional<Region> instanceRegion() {
        var lookup = new FutureTask<>(new InstanceProfileRegionProvider()::getRegion);
        Thread.ofVirtual().name("weir-ec2-region").start(lookup);
        try {
            return Optional.of(lookup.get(METADATA_TIMEOUT_MS, TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException _) {
            return Optional.empty();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } finally {
            lookup.cancel(true);
        }
    }
}

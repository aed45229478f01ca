// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.SecurityImage;
import dev.weir.metadata.watch.ImageListener;

import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

import java.util.UUID;

/// Reads the users' SCRAM verifiers and the list of blocked users from the metadata image.
/// Thread-safe.
final class ImagePasswords implements StoredPasswords.Source {

    private final MetadataSource metadata;
    private final UUID clusterId;

    /// The image of the last notification, which may precede its publication by `metadata`.
    private volatile ClusterImage notified;

    ImagePasswords(MetadataSource metadata, UUID clusterId) {
        this.clusterId = clusterId;
        this.metadata = metadata;
        this.notified = metadata.image();
    }

    /// Runs `onChanged` whenever a password or a block has changed. It must only enqueue work.
    void subscribe(Runnable onChanged) {
        var _ =
                metadata.subscribe(
                        new ImageListener() {
                            @Override
                            @SuppressWarnings(
                                    "ReferenceEquality") // The map keeps its identity unless it
                            // changes.
                            public void onSnapshot(ClusterImage image) {
                                var now = image.security();
                                var before = notified.security();
                                boolean isChanged =
                                        now.credentials() != before.credentials()
                                                || now.blockedUsers() != before.blockedUsers();
                                notified = image;
                                if (isChanged) {
                                    onChanged.run();
                                }
                            }

                            @Override
                            public void onDelta(ClusterImage image, ImageDelta delta) {
                                onSnapshot(image);
                            }
                        });
    }

    @Override
    public @Nullable ScramCredential find(String user, Mechanism mechanism) {
        return security()
                .credential(user, ScramAlgorithm.ofMechanism(mechanism.label()).orElseThrow())
                .map(
                        found ->
                                new ScramCredential(
                                        found.salt(),
                                        found.storedKey(),
                                        found.serverKey(),
                                        found.iterations()))
                .orElse(null);
    }

    @Override
    public String firstUser() {
        var users = security().credentials();
        return users.isEmpty() ? "" : users.firstKey();
    }

    /// The controller generates the formation id at random. Only old feature levels lack one.
    @Override
    public UUID decoyKey() {
        return image().activation().timelines().formationId().orElse(clusterId);
    }

    boolean isBlocked(String user) {
        return security().blockedUsers().contains(user);
    }

    private SecurityImage security() {
        return image().security();
    }

    private ClusterImage image() {
        var published = metadata.image();
        var last = notified;
        return last.offset() > published.offset() ? last : published;
    }
}

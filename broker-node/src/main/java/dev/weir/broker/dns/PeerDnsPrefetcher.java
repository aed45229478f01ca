// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.dns;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.client.net.FallbackDnsCache;
import dev.weir.client.net.NodeAddress;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Stream;

/// Resolves the host names of all voters and brokers in advance, whenever the brokers change and
/// every 10 s, so that cached addresses are available during a DNS outage. Two followers first
/// connect to each other when their leader fails, and would otherwise have no address to fall back
/// to.
///
/// Lookups run in the background and do not wait for each other.
public final class PeerDnsPrefetcher implements ImageListener {

    private static final long PERIOD_MS = 10_000;

    private final MetadataSource metadata;
    private final ScheduledThreadPoolExecutor scheduler =
            new ScheduledThreadPoolExecutor(
                    1,
                    new NamedThreadFactory("peer-names"),
                    new ThreadPoolExecutor.DiscardPolicy());

    /// Owned by the thread that applies metadata.
    private @Nullable BrokersImage brokers;

    private PeerDnsPrefetcher(MetadataSource metadata) {
        this.metadata = metadata;
    }

    /// Starts refreshing.
    ///
    /// @return an action that stops the refresher
    public static Runnable start(MetadataSource metadata) {
        var refresher = new PeerDnsPrefetcher(metadata);
        var _ =
                PeriodicTask.start(
                        refresher.scheduler,
                        PERIOD_MS,
                        "DNS refresh of peer host names",
                        refresher::refresh);
        var subscription = metadata.subscribe(refresher);
        return () -> {
            subscription.close();
            refresher.scheduler.shutdownNow();
        };
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        if (!image.brokers().equals(brokers)) {
            brokers = image.brokers();
            scheduler.execute(this::refresh);
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    private void refresh() {
        var voterHosts =
                metadata.status().voters().stream()
                        .map(voter -> NodeAddress.parse(voter.address()).host());
        var brokerHosts =
                metadata.image().brokers().all().stream()
                        .map(broker -> broker.registration().internalEndpoint().host());
        Stream.concat(voterHosts, brokerHosts)
                .distinct()
                .forEach(FallbackDnsCache.system()::prefetch);
    }
}

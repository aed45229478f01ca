// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that [FallbackDnsCache] returns the last known addresses while a fake name service fails
/// or hangs.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FallbackDnsCacheTest {

    private final Map<String, String> zone = new ConcurrentHashMap<>(Map.of("a", "10.0.0.1"));
    private final AtomicInteger lookups = new AtomicInteger();
    private volatile CompletableFuture<Void> responsive = CompletableFuture.completedFuture(null);

    /// A cache that waits for every lookup, so that results do not depend on the speed of the
    /// machine.
    private final FallbackDnsCache cache =
            new FallbackDnsCache(this::lookUp, Duration.ofMinutes(1));

    @AfterEach
    void endLookups() {
        responsive.complete(null);
    }

    @Test
    void failedLookupReturnsTheLastKnownAddresses() throws Exception {
        cache.resolve("a");
        zone.clear();

        assertThat(cache.resolve("a")).isEqualTo(ip("10.0.0.1"));
    }

    /// A failed lookup or an outdated address is cached forever (dpkp/kafka-python 1312, 810).
    @Test
    void changedAddressIsPickedUpAfterAnOutage() throws Exception {
        cache.resolve("a");
        zone.clear();
        cache.resolve("a");
        zone.put("a", "10.0.0.2");

        assertThat(cache.resolve("a")).isEqualTo(ip("10.0.0.2"));
    }

    @Test
    void failureOfAnUnknownHostIsReportedAndNotRemembered() throws Exception {
        assertThatThrownBy(() -> cache.resolve("b"))
                .isInstanceOf(UnknownHostException.class)
                .hasMessage("b: not found");
        zone.put("b", "10.0.0.2");

        assertThat(cache.resolve("b")).isEqualTo(ip("10.0.0.2"));
    }

    /// The DNS server does not respond, and each lookup blocks the network thread for 10 s
    /// (camunda/camunda 13722).
    @Test
    void silentNameServiceBlocksNoCallerAndItsLateResponseIsUsed() throws Exception {
        var addresses = new FallbackDnsCache(this::lookUp, FallbackDnsCache.FRESH_WAIT);
        addresses.resolve("a");
        responsive = new CompletableFuture<>();
        zone.put("a", "10.0.0.2");

        for (int i = 0; i < 100; i++) {
            assertThat(addresses.resolve("a")).isEqualTo(ip("10.0.0.1"));
        }
        assertThat(lookups).hasValueLessThanOrEqualTo(2);

        responsive.complete(null);
        await("the late response").until(() -> addresses.resolve("a").equals(ip("10.0.0.2")));
    }

    @Test
    void lookupOfAnUnknownHostEndsAtItsTimeout() {
        responsive = new CompletableFuture<>();
        var addresses = new FallbackDnsCache(this::lookUp, Duration.ZERO);

        assertThatThrownBy(() -> addresses.resolve("a", Duration.ofMillis(1)))
                .isInstanceOf(UnknownHostException.class)
                .hasMessageContaining("no response");
    }

    @Test
    void addressTakenOverByAnotherHostIsNoLongerAFallback() throws Exception {
        zone.putAll(Map.of("b", "10.0.0.2", "alias", "10.0.0.1"));
        for (var host : List.of("a", "b", "alias")) {
            cache.resolve(host);
        }
        zone.remove("a");
        assertThat(cache.resolve("a")).isEqualTo(ip("10.0.0.1"));

        zone.put("b", "10.0.0.1");
        cache.resolve("b");

        assertThatThrownBy(() -> cache.resolve("a")).isInstanceOf(UnknownHostException.class);
    }

    private List<InetAddress> lookUp(String host) throws UnknownHostException {
        lookups.incrementAndGet();
        responsive.join();
        var address = zone.get(host);
        if (address == null) {
            throw new UnknownHostException(host + ": not found");
        }
        return ip(address);
    }

    private static List<InetAddress> ip(String literal) throws UnknownHostException {
        return List.of(InetAddress.getByName(literal));
    }
}

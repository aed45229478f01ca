// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// Resolves host names, and falls back to their last known addresses when DNS fails or is slow
/// (serve-stale, RFC 8767).
///
/// Every call starts or joins a lookup, so a changed address is picked up. For a host that was
/// resolved before, a call waits at most [#FRESH_WAIT]; a later response is used by the next call.
/// Last known addresses do not expire, because no timeout would outlast every outage.
///
/// Thread-safe. Keeps the 1,024 most recently used hosts, with at most one lookup thread each.
public final class FallbackDnsCache {

    /// How long a lookup may take before its callers get the last known addresses.
    public static final Duration FRESH_WAIT = Duration.ofMillis(50);

    private static final int MAX_HOSTS = 1_024;
    private static final Pattern LITERAL = Pattern.compile("[0-9.]+|.*:.*");
    private static final Logger LOG = LoggerFactory.getLogger(FallbackDnsCache.class);

    /// Shared by all clients of the process. A library must not replace the JVM's resolver.
    private static final FallbackDnsCache SYSTEM =
            new FallbackDnsCache(host -> List.of(InetAddress.getAllByName(host)), FRESH_WAIT);

    /// The underlying resolver.
    @FunctionalInterface
    public interface NameService {
        /// Returns at least one address. May block.
        List<InetAddress> lookUp(String host) throws UnknownHostException;
    }

    private record Lookup(CompletableFuture<List<InetAddress>> result, long startNs) {}

    /// The state of one host. Only the synchronized methods of the cache access it.
    private static final class Entry {
        /// The result of the last successful lookup.
        private List<InetAddress> addresses = List.of();

        /// Whether [#addresses] may be used when a lookup fails.
        private boolean isUsable;

        private boolean isFailing;
        private @Nullable Lookup running;
    }

    private final NameService service;
    private final long freshWaitNs;

    @GuardedBy("this")
    private final Map<String, Entry> entries =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(
                        Map.Entry<String, FallbackDnsCache.Entry> eldest) {
                    return size() > MAX_HOSTS;
                }
            };

    /// @param freshWait normally [#FRESH_WAIT]
    public FallbackDnsCache(NameService service, Duration freshWait) {
        this.service = service;
        this.freshWaitNs = freshWait.toNanos();
    }

    /// Returns the shared instance, which uses the JVM's resolver.
    public static FallbackDnsCache system() {
        return SYSTEM;
    }

    /// Returns whether the host is an IP address, which needs no lookup.
    public static boolean isLiteral(String host) {
        return LITERAL.matcher(host).matches();
    }

    /// Returns the host's current addresses, or else its last known ones. If no addresses are
    /// known, blocks until the lookup completes.
    ///
    /// @throws UnknownHostException if the lookup fails and no addresses are known
    public List<InetAddress> resolve(String host) throws UnknownHostException {
        return resolve(host, Duration.ofNanos(Long.MAX_VALUE));
    }

    /// Like [#resolve(String)], but waits at most `timeout` longer for a host without known
    /// addresses.
    public List<InetAddress> resolve(String host, Duration timeout) throws UnknownHostException {
        if (isLiteral(host)) {
            return service.lookUp(host);
        }
        var lookup = lookUp(host);
        try {
            long remainingNs = lookup.startNs + freshWaitNs - System.nanoTime();
            return lookup.result.get(remainingNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // Handled below.
        }
        var known = lastKnown(host);
        return known.isEmpty() ? await(host, lookup, timeout) : known;
    }

    /// Starts a lookup without waiting for it, so that the addresses are known before they are
    /// needed.
    public void prefetch(String host) {
        if (!isLiteral(host)) {
            lookUp(host);
        }
    }

    private static List<InetAddress> await(String host, Lookup lookup, Duration timeout)
            throws UnknownHostException {
        try {
            return lookup.result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnknownHostException(host + ": the lookup was interrupted");
        } catch (TimeoutException e) {
            throw new UnknownHostException(
                    host + ": no response within " + timeout.toMillis() + " ms");
        } catch (ExecutionException e) {
            var cause = e.getCause();
            var failure =
                    new UnknownHostException(
                            cause instanceof UnknownHostException
                                    ? cause.getMessage()
                                    : host + ": " + cause);
            failure.initCause(cause);
            throw failure;
        }
    }

    private synchronized List<InetAddress> lastKnown(String host) {
        var entry = entries.get(host);
        return entry != null && entry.isUsable ? entry.addresses : List.of();
    }

    /// Returns the running lookup of the host, or starts one.
    private synchronized Lookup lookUp(String host) {
        entries.putIfAbsent(host, new Entry());
        var entry = Objects.requireNonNull(entries.get(host));
        if (entry.running != null) {
            return entry.running;
        }
        var lookup = new Lookup(new CompletableFuture<>(), System.nanoTime());
        // A platform thread: the native call would pin the carrier of a virtual one.
        Thread.ofPlatform().daemon().name("weir-dns").start(() -> run(host, entry, lookup));
        entry.running = lookup;
        return lookup;
    }

    private void run(String host, Entry entry, Lookup lookup) {
        List<InetAddress> found;
        try {
            found = service.lookUp(host);
        } catch (UnknownHostException | RuntimeException | Error e) {
            boolean isFirstFailure = recordFailure(entry);
            lookup.result.completeExceptionally(e);
            if (isFirstFailure) {
                LOG.warn(
                        "Cannot resolve {}; using its last known addresses {}: {}",
                        host,
                        lastKnown(host).stream().map(InetAddress::getHostAddress).toList(),
                        e.getMessage());
            }
            return;
        }
        boolean hasRecovered = recordSuccess(entry, found);
        lookup.result.complete(found);
        if (hasRecovered) {
            LOG.info("{} can be resolved again", host);
        }
    }

    /// Records a failed lookup, and returns whether it is the first since the host was last
    /// resolved.
    private synchronized boolean recordFailure(Entry entry) {
        boolean isFirstFailure = entry.isUsable && !entry.isFailing;
        entry.isFailing |= isFirstFailure;
        entry.running = null;
        return isFirstFailure;
    }

    /// Records a successful lookup, and returns whether the previous one had failed.
    private synchronized boolean recordSuccess(Entry entry, List<InetAddress> found) {
        if (found.size() == 1 && entry.addresses.size() == 1 && !found.equals(entry.addresses)) {
            // This host has taken over the address, as a pod can. Calls for its previous owner
            // must not go there.
            for (var other : entries.values()) {
                other.isUsable &= !other.addresses.equals(found);
            }
        }
        boolean hasRecovered = entry.isFailing;
        entry.addresses = found;
        entry.isUsable = true;
        entry.isFailing = false;
        entry.running = null;
        return hasRecovered;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.dns;

import dev.weir.client.net.FallbackDnsCache;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// A JVM-wide DNS resolver that falls back to a host's last known addresses when DNS is
/// unavailable. It routes every lookup, including those of Ratis, Netty and the controller's
/// probes, through [FallbackDnsCache]. The JVM loads it through `ServiceLoader` (JEP 418).
///
/// The JDK's `networkaddress.cache.stale.ttl` is not sufficient: it makes one caller wait for each
/// refresh, which takes 10 s or more while the name server is unresponsive.
public final class FallbackDnsResolverProvider extends InetAddressResolverProvider {

    /// Called by `ServiceLoader`.
    public FallbackDnsResolverProvider() {}

    @Override
    public String name() {
        return "weir";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        return new Resolver(configuration.builtinResolver());
    }

    private static final class Resolver implements InetAddressResolver {

        private final InetAddressResolver builtin;
        private final Map<Integer, FallbackDnsCache> byPolicy = new ConcurrentHashMap<>();

        Resolver(InetAddressResolver builtin) {
            this.builtin = builtin;
        }

        @Override
        public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                throws UnknownHostException {
            var addresses = byPolicy.computeIfAbsent(policy.characteristics(), _ -> create(policy));
            return addresses.resolve(host).stream();
        }

        private FallbackDnsCache create(LookupPolicy policy) {
            return new FallbackDnsCache(
                    host -> builtin.lookupByName(host, policy).toList(),
                    FallbackDnsCache.FRESH_WAIT);
        }

        @Override
        public String lookupByAddress(byte[] address) throws UnknownHostException {
            return builtin.lookupByAddress(address);
        }
    }
}

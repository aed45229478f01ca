// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Adds test host names to the JVM's DNS resolver.
///
/// - `weir_0` to `weir_9` resolve to 127.0.0.1.
/// - `weir-all` resolves to 127.0.0.2 and 127.0.0.1, in that order.
/// - `weir-slow` resolves to 127.0.0.1 after a delay that the test controls.
public final class TestHostResolverProvider extends InetAddressResolverProvider {

    /// Lookups of `weir-slow` block until this is completed.
    public static final CompletableFuture<Void> SLOW_RESPONSE = new CompletableFuture<>();

    @Override
    public String name() {
        return "weir's tests";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        var machine = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                if (host.equals("weir-all")) {
                    return Stream.of(
                            InetAddress.getByAddress(host, new byte[] {127, 0, 0, 2}),
                            InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1}));
                }
                if (host.equals("weir-slow")) {
                    SLOW_RESPONSE.join();
                    return Stream.of(InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1}));
                }
                return host.matches("weir_\\d")
                        ? Stream.of(InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1}))
                        : machine.lookupByName(host, policy);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return machine.lookupByAddress(address);
            }
        };
    }
}

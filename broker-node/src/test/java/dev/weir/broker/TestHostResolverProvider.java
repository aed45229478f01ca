// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Hosts of the tests' own, beside those of the machine: `weir_1` and the like are this one, and so
/// is the second address of `weir-all`.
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

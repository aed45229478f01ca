// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.client.net.FallbackDnsCache;

import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Function;

/// Resolves names for a Netty `Bootstrap` without blocking its event loop, which Netty's default
/// resolver does. Uses one virtual thread per pending connection. Thread-safe.
public final class NonBlockingResolverGroup extends AddressResolverGroup<InetSocketAddress> {

    /// Serves all event loops.
    public static final NonBlockingResolverGroup INSTANCE = new NonBlockingResolverGroup();

    private NonBlockingResolverGroup() {}

    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor loop) {
        return new InetNameResolver(loop) {
            @Override
            protected void doResolve(String host, Promise<InetAddress> promise) {
                lookUp(host, promise, List::getFirst);
            }

            @Override
            protected void doResolveAll(String host, Promise<List<InetAddress>> promise) {
                lookUp(host, promise, Function.identity());
            }
        }.asAddressResolver();
    }

    private static <T> void lookUp(
            String host, Promise<T> promise, Function<List<InetAddress>, T> select) {
        Runnable lookup =
                () -> {
                    try {
                        promise.trySuccess(select.apply(FallbackDnsCache.system().resolve(host)));
                    } catch (UnknownHostException | RuntimeException e) {
                        promise.tryFailure(e);
                    }
                };
        if (FallbackDnsCache.isLiteral(host)) {
            lookup.run();
        } else {
            Thread.ofVirtual().name("weir-resolve").start(lookup);
        }
    }
}

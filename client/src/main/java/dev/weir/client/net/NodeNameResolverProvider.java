// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/// Provides the gRPC name resolver for node addresses, which is backed by [FallbackDnsCache].
/// gRPC's default resolver rejects host names that are not valid in a URI, such as those with
/// underscores.
final class NodeNameResolverProvider extends NameResolverProvider {

    static final String SCHEME = "weir";

    /// Lower than the priority of gRPC's DNS resolver, which must remain the default for the
    /// application's own channels.
    private static final int PRIORITY = 1;

    private static final Pattern URL_SAFE_HOST = Pattern.compile("[0-9A-Za-z.:-]+");

    static {
        NameResolverRegistry.getDefaultRegistry().register(new NodeNameResolverProvider());
    }

    private NodeNameResolverProvider() {}

    /// Ensures that the scheme is registered, by triggering the static initializer.
    static void register() {}

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return SCHEME.equals(target.getScheme())
                ? new Resolver(NodeAddress.parse(target.getPath().substring(1)), args)
                : null;
    }

    /// Resolves one host. Methods are called in the channel's synchronization context.
    private static final class Resolver extends NameResolver {

        private final NodeAddress address;
        private final SynchronizationContext context;
        private final ProxyDetector proxies;
        private final Executor lookups;
        private @Nullable Listener2 listener;
        private boolean isLookingUp;

        Resolver(NodeAddress address, Args args) {
            this.address = address;
            this.context = args.getSynchronizationContext();
            this.proxies = args.getProxyDetector();
            var offload = args.getOffloadExecutor();
            // An IP address needs no DNS query, so it is resolved on the calling thread.
            this.lookups =
                    offload == null || FallbackDnsCache.isLiteral(address.host())
                            ? Runnable::run
                            : offload;
        }

        /// Returns the authority that is sent to servers. An IPv6 zone is omitted, because it has
        /// only local meaning.
        @Override
        public String getServiceAuthority() {
            var host = address.host().replaceFirst("%.*", "");
            return new NodeAddress(host, address.port()).toString();
        }

        @Override
        public void start(Listener2 results) {
            listener = results;
            lookUp();
        }

        @Override
        public void refresh() {
            lookUp();
        }

        @Override
        public void shutdown() {
            listener = null;
        }

        private void lookUp() {
            if (isLookingUp || listener == null) {
                return;
            }
            isLookingUp = true;
            lookups.execute(
                    () -> {
                        var found = resolve();
                        context.execute(() -> notifyListener(found));
                    });
        }

        private void notifyListener(StatusOr<List<EquivalentAddressGroup>> found) {
            isLookingUp = false;
            if (listener != null) {
                listener.onResult2(
                        ResolutionResult.newBuilder().setAddressesOrError(found).build());
            }
        }

        private StatusOr<List<EquivalentAddressGroup>> resolve() {
            try {
                var proxied = proxy();
                if (proxied != null) {
                    return StatusOr.fromValue(List.of(new EquivalentAddressGroup(proxied)));
                }
                var groups = new ArrayList<EquivalentAddressGroup>();
                for (var ip : FallbackDnsCache.system().resolve(address.host())) {
                    groups.add(
                            new EquivalentAddressGroup(new InetSocketAddress(ip, address.port())));
                }
                return StatusOr.fromValue(groups);
            } catch (UnknownHostException e) {
                // gRPC logs the cause of every attempt, so it gets one without a stack trace.
                var cause = new UnknownHostException(e.getMessage());
                cause.setStackTrace(new StackTraceElement[0]);
                return failed("no such host: " + address.host(), cause);
            } catch (IOException | RuntimeException e) {
                return failed("cannot look up " + address.host() + ": " + e.getMessage(), e);
            }
        }

        /// Returns the proxy for the address, or `null`. Proxies are selected by URI, so a host
        /// that is not valid in a URI has none.
        private @Nullable SocketAddress proxy() throws IOException {
            return URL_SAFE_HOST.matcher(address.host()).matches()
                    ? proxies.proxyFor(
                            InetSocketAddress.createUnresolved(address.host(), address.port()))
                    : null;
        }

        private static StatusOr<List<EquivalentAddressGroup>> failed(
                String description, Exception cause) {
            return StatusOr.fromStatus(
                    Status.UNAVAILABLE.withDescription(description).withCause(cause));
        }
    }
}

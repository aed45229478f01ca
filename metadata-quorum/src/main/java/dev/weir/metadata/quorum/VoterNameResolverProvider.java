// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.LoadBalancerRegistry;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.apache.ratis.thirdparty.io.grpc.internal.DnsNameResolverProvider;
import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.concurrent.Executor;

/// A gRPC name resolver that lets voters have host names with underscores, such as `weir_1`. The
/// gRPC in Ratis parses addresses as URIs, which do not allow them. All other hosts use the default
/// DNS resolver.
final class VoterNameResolverProvider extends NameResolverProvider {

    private static final NameResolverProvider DNS = new DnsNameResolverProvider();

    /// Higher than the priority of the default DNS resolver, which has the same scheme.
    private static final int PRIORITY = 6;

    static {
        NameResolverRegistry.getDefaultRegistry().register(new VoterNameResolverProvider());
        // Load the registry now. It reads the jar, which may have been deleted by the time a sole
        // voter first connects.
        var _ = LoadBalancerRegistry.getDefaultRegistry();
    }

    private VoterNameResolverProvider() {}

    /// Registers the provider by triggering class initialization. Call it before Ratis connects.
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
        return DNS.getDefaultScheme();
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        var path = target.getPath();
        var colon = path == null ? -1 : path.lastIndexOf(':');
        return colon > 0 && path.indexOf('_') > 0 && path.substring(colon + 1).matches("\\d{1,5}")
                ? new HostResolver(
                        path.substring(1, colon), Integer.parseInt(path.substring(colon + 1)), args)
                : DNS.newNameResolver(target, args);
    }

    /// Resolves one host name, and resolves it again whenever a connection closes or fails.
    private static final class HostResolver extends NameResolver {

        private final String host;
        private final int port;
        private final Executor executor;
        private volatile @Nullable Listener2 listener;

        HostResolver(String host, int port, Args args) {
            this.host = host;
            this.port = port;
            var offload = args.getOffloadExecutor();
            this.executor = offload == null ? Runnable::run : offload;
        }

        @Override
        public String getServiceAuthority() {
            return host + ":" + port;
        }

        @Override
        public void start(Listener2 results) {
            listener = results;
            refresh();
        }

        @Override
        public void refresh() {
            executor.execute(this::lookUp);
        }

        @Override
        public void shutdown() {
            listener = null;
        }

        private void lookUp() {
            var results = listener;
            if (results == null) {
                return;
            }
            try {
                var groups =
                        Arrays.stream(InetAddress.getAllByName(host))
                                .map(ip -> new InetSocketAddress(ip, port))
                                .map(EquivalentAddressGroup::new)
                                .toList();
                results.onResult(
                        ResolutionResult.newBuilder()
                                .setAddressesOrError(StatusOr.fromValue(groups))
                                .build());
            } catch (UnknownHostException e) {
                results.onError(
                        Status.UNAVAILABLE.withDescription("no such host: " + host).withCause(e));
            }
        }
    }
}

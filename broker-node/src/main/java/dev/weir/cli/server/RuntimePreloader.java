// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.record.Compression;

import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannelRegistry;
import io.grpc.NameResolverRegistry;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.lang.foreign.Linker;
import java.net.InetAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.ZoneId;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

import javax.crypto.Cipher;
import javax.net.ssl.SSLContext;

/// Loads native libraries and resources at startup instead of on first use. The `weir` binary
/// unpacks these files into a cache directory, and a running node must keep working if that
/// directory is cleaned up.
///
/// Classes need no preloading, because the JVM keeps their files open. A node starts no processes.
final class RuntimePreloader {

    private static final Logger LOG = LoggerFactory.getLogger(RuntimePreloader.class);

    private RuntimePreloader() {}

    /// Starts preloading on a thread of its own. A failure is logged and does not stop the node.
    static Thread start(BrokerConfig config) {
        return Thread.ofPlatform().daemon().name("weir-preload").start(() -> loadAll(config));
    }

    private static void loadAll(BrokerConfig config) {
        for (var codec : Compression.values()) {
            load("the codec " + codec.lowerCaseName(), Executors.callable(codec::preload));
        }
        load("system calls", () -> Linker.nativeLinker().defaultLookup().find("syncfs"));
        load("time zone rules", ZoneId::getAvailableZoneIds);
        load("the time zone", ZoneId::systemDefault);
        // The JVM opens a jar a second time for resources, and keeps it open from then on.
        load("resources", () -> read(RuntimePreloader.class));
        load("library resources", () -> read(Logger.class));
        // ServiceLoader opens a jar again every time.
        load("gRPC load balancers", LoadBalancerRegistry::getDefaultRegistry);
        load("gRPC name resolvers", NameResolverRegistry::getDefaultRegistry);
        load("gRPC transports", ManagedChannelRegistry::getDefaultRegistry);
        load("the name resolver", () -> InetAddress.getByName("localhost"));
        load("proxy settings", () -> ProxySelector.getDefault().select(URI.create("http://weir")));
        var registry = config.find(BrokerConfigKey.SCHEMA_REGISTRY_URL);
        if (registry != null && "https".equalsIgnoreCase(registry.reveal().getScheme())) {
            load("TLS", RuntimePreloader::loadTls);
        }
    }

    private static int read(Class<?> member) throws IOException {
        try (var in = member.getResourceAsStream(member.getSimpleName() + ".class")) {
            return in.read();
        }
    }

    /// Reads the cryptographic policy and the trusted certificates.
    private static SSLContext loadTls() throws GeneralSecurityException {
        var _ = Cipher.getMaxAllowedKeyLength("AES");
        return SSLContext.getDefault();
    }

    private static void load(String subject, Callable<?> firstUse) {
        try {
            var _ = firstUse.call();
        } catch (Exception | LinkageError e) {
            LOG.warn("Cannot preload {}: {}", subject, e.toString());
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.Resource;

import dev.weir.outbound.OutboundConfigException;
import dev.weir.outbound.OutboundHttp;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URL;
import java.text.ParseException;
import java.util.concurrent.CompletableFuture;

/// Caches the public keys of the token issuer (RFC 7517). They are fetched only when a login needs
/// them, so that a node can start while the issuer is down. The fetch runs on a thread of its own,
/// and the keys are kept for as long as the issuer is unreachable.
///
/// Thread-safe; never blocks.
final class IssuerKeys {

    /// The minimum time between two fetches, which any client can cause with a forged token.
    static final long MIN_INTERVAL_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(IssuerKeys.class);

    private static final int TIMEOUT_MS = 5_000;
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_WAITERS = 1_024;
    private static final int MIN_RSA_BITS = 2_048;

    private final TokenSettings settings;
    private final Scheduler scheduler;

    private volatile JWKSet keys = new JWKSet();
    private long fetchedMs;
    private long nextFetchMs = Clock.SYSTEM.monotonicMs();
    private boolean hasFetched;
    private boolean isFailing;

    /// The fetch that is scheduled or running.
    private @Nullable CompletableFuture<Boolean> pending;

    private int waiters;

    IssuerKeys(TokenSettings settings, Scheduler scheduler) {
        this.settings = settings;
        this.scheduler = scheduler;
    }

    /// Returns the cached keys; empty before the first fetch.
    JWKSet current() {
        return keys;
    }

    /// Refreshes the keys if they are too old. During an outage the result does not wait for that.
    synchronized CompletableFuture<Boolean> refreshIfOld() {
        if (!hasFetched || Clock.SYSTEM.monotonicMs() - fetchedMs < settings.refreshMs()) {
            return CompletableFuture.completedFuture(true);
        }
        var refreshed = refresh();
        return isFailing ? CompletableFuture.completedFuture(false) : refreshed;
    }

    /// Fetches the keys as soon as the rate limit allows.
    ///
    /// @return whether the keys are current
    synchronized CompletableFuture<Boolean> refresh() {
        var result = pending;
        if (result == null) {
            var started = new CompletableFuture<Boolean>();
            pending = started;
            waiters = 0;
            var _ =
                    scheduler.schedule(
                            nextFetchMs - Clock.SYSTEM.monotonicMs(), () -> start(started));
            result = started;
        }
        return ++waiters > MAX_WAITERS ? CompletableFuture.completedFuture(false) : result;
    }

    private void start(CompletableFuture<Boolean> result) {
        var thread =
                Thread.ofVirtual().name("weir-jwks").start(() -> result.complete(store(fetch())));
        // The timeouts of the connection do not limit a response that arrives slowly.
        var _ = scheduler.schedule(TIMEOUT_MS, thread::interrupt);
    }

    private @Nullable JWKSet fetch() {
        try {
            var retriever = new KeySetRetriever();
            var text = retriever.retrieveResource(settings.keysUrl().toURL()).getContent();
            var usable =
                    JWKSet.parse(text).toPublicJWKSet().getKeys().stream()
                            .filter(
                                    key ->
                                            key instanceof ECKey
                                                    || (key instanceof RSAKey
                                                            && key.size() >= MIN_RSA_BITS))
                            .toList();
            if (usable.isEmpty()) {
                throw new IOException("it has no EC key and no RSA key of at least 2048 bits");
            }
            return new JWKSet(usable);
        } catch (IOException | ParseException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("url", settings.keysUrl())
                    .addKeyValue("cause", e.toString())
                    .log(
                            "Failed to fetch the keys of the token issuer; only tokens that are"
                                    + " signed with keys fetched earlier are accepted");
            return null;
        }
    }

    private synchronized boolean store(@Nullable JWKSet fetched) {
        pending = null;
        nextFetchMs = Clock.SYSTEM.monotonicMs() + MIN_INTERVAL_MS;
        isFailing = fetched == null;
        if (fetched != null) {
            keys = fetched;
            hasFetched = true;
            fetchedMs = Clock.SYSTEM.monotonicMs();
        }
        return !isFailing;
    }

    /// Connects like all other outbound requests, and adds the remedy to a failure to connect.
    private static final class KeySetRetriever extends DefaultResourceRetriever {
        private final OutboundHttp http = OutboundHttp.shared();

        KeySetRetriever() {
            super(TIMEOUT_MS, TIMEOUT_MS, MAX_BYTES);
        }

        @Override
        protected HttpURLConnection openHTTPConnection(URL url) throws IOException {
            return http.open(url);
        }

        @Override
        public Resource retrieveResource(URL url) throws IOException {
            try {
                return super.retrieveResource(url);
            } catch (IOException e) {
                throw url.getProtocol().equals("file") || e instanceof OutboundConfigException
                        ? e
                        : new IOException(e + ". " + http.advice(url, e), e);
            }
        }
    }
}

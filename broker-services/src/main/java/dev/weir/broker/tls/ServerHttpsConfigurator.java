// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.tls;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;

import java.net.InetSocketAddress;
import java.security.SecureRandom;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// Makes the JDK's `HttpsServer`, which keeps one `SSLContext` for its whole life, use the engines
/// of a [ServerTls]. Thread-safe.
final class ServerHttpsConfigurator extends HttpsConfigurator {
    private final ServerTls tls;

    ServerHttpsConfigurator(ServerTls tls) {
        super(new SSLContext(new EngineFactory(tls), null, "TLS") {});
        this.tls = tls;
    }

    @Override
    public void configure(HttpsParameters connection) {
        connection.setSSLParameters(tls.parameters());
    }

    private static final class EngineFactory extends SSLContextSpi {
        private final ServerTls tls;

        EngineFactory(ServerTls tls) {
            this.tls = tls;
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return new ReportingEngine(tls, InetSocketAddress.createUnresolved(host, port));
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            throw unsupported();
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
            throw unsupported();
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            throw unsupported();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            throw unsupported();
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            throw unsupported();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            throw unsupported();
        }

        private static UnsupportedOperationException unsupported() {
            return new UnsupportedOperationException("this context serves only an HttpsServer");
        }
    }
}

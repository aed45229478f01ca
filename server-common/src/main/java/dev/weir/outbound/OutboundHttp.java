// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;

/// Opens the HTTP connections to other systems, with the proxies of `HTTPS_PROXY`, `HTTP_PROXY` and
/// `NO_PROXY`, and the certificate authorities of [#CA_BUNDLE].
///
/// A variable is checked only when a request needs it, because the proxy variables are often set
/// for other programs. Thread-safe.
///
/// The AWS SDK also connects through this class, because neither the SDK nor the JDK reads the
/// proxy variables as curl and Go do. A trust store for the JVM would replace the public
/// authorities instead of adding to them. The settings are environment variables, because commands
/// need them too and have no configuration file (ADR 0065).
public final class OutboundHttp {

    /// The variable that names a PEM file of additional certificate authorities.
    public static final String CA_BUNDLE = "WEIR_CA_BUNDLE";

    private static volatile OutboundHttp shared = new OutboundHttp(System.getenv(), CA_BUNDLE);

    private final Map<String, String> environment;
    private final NoProxyList direct;
    private final @Nullable CaBundle bundle;

    private final Map<String, ForwardProxy> proxiesByVariable = new ConcurrentHashMap<>();

    private OutboundHttp(Map<String, String> environment, String bundleVariable) {
        this.environment = environment;
        direct = new NoProxyList(value("no_proxy") + "," + value("NO_PROXY"));
        var file = value(bundleVariable);
        bundle = file.isEmpty() ? null : new CaBundle(bundleVariable, file);
    }

    /// Returns the instance of this process. It follows the process's environment, unless
    /// [#configure] was called.
    public static OutboundHttp shared() {
        return shared;
    }

    /// Replaces the [#shared] instance.
    ///
    /// @throws OutboundConfigException if the file of [#CA_BUNDLE] is unusable
    public static void configure(Map<String, String> environment) throws OutboundConfigException {
        var configured = new OutboundHttp(environment, CA_BUNDLE);
        if (configured.bundle != null) {
            var _ = configured.bundle.sockets();
        }
        shared = configured;
    }

    /// Returns an instance that reads another variable if [#CA_BUNDLE] is not set.
    public OutboundHttp withDefaultBundle(String variable) {
        return bundle == null ? new OutboundHttp(environment, variable) : this;
    }

    /// Prepares a connection, without connecting it. If no variable names a proxy for the URL's
    /// scheme, the JVM's own proxy settings apply.
    ///
    /// @param url an HTTP or HTTPS URL
    /// @throws OutboundConfigException if a variable that applies to the URL is unusable
    public HttpURLConnection open(URL url) throws IOException {
        var proxy = proxyFor(url);
        var connection =
                proxy.isPresent()
                        ? proxy.get().open(url)
                        : (HttpURLConnection)
                                (isDirect(url)
                                        ? url.openConnection(Proxy.NO_PROXY)
                                        : url.openConnection());
        if (bundle != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(bundle.sockets());
        }
        return connection;
    }

    /// Returns the remedy for a failed request, as sentences without a final period. It quotes
    /// neither the URL nor the text of a server.
    public String advice(URL url, Throwable failure) {
        Optional<ForwardProxy> proxy;
        try {
            proxy = proxyFor(url);
        } catch (OutboundConfigException e) {
            return String.valueOf(e.getMessage());
        }
        if (failure instanceof OutboundConfigException) {
            return String.valueOf(failure.getMessage());
        }
        if (hasCause(failure, CertPathBuilderException.class)
                || hasCause(failure, CertPathValidatorException.class)) {
            return "The server's certificate must be valid. If a private authority issued it, add"
                    + " that authority to the PEM file that "
                    + CA_BUNDLE
                    + " names";
        }
        if (hasCause(failure, SSLException.class)) {
            return "Check that the server uses TLS, with a certificate for its host name";
        }
        return proxy.map(
                        each ->
                                "Check the address, and "
                                        + each
                                        + " with its credentials, or add the host to NO_PROXY")
                .orElse("Check the address and the network");
    }

    private static boolean hasCause(Throwable failure, Class<?> type) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return true;
            }
        }
        return false;
    }

    private Optional<ForwardProxy> proxyFor(URL url) throws OutboundConfigException {
        var name = url.getProtocol() + "_proxy";
        var variable =
                Stream.of(name, name.toUpperCase(Locale.ROOT))
                        .filter(each -> !value(each).isEmpty())
                        .findFirst()
                        .orElse(null);
        if (variable == null || isDirect(url)) {
            return Optional.empty();
        }
        var proxy = proxiesByVariable.get(variable);
        if (proxy == null) {
            proxy = ForwardProxy.parse(variable, value(variable));
            proxiesByVariable.put(variable, proxy);
        }
        return Optional.of(proxy);
    }

    private boolean isDirect(URL url) {
        return direct.contains(
                url.getHost(), url.getPort() < 0 ? url.getDefaultPort() : url.getPort());
    }

    private String value(String variable) {
        return environment.getOrDefault(variable, "").strip();
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URL;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.regex.Pattern;

/// The proxy that `HTTPS_PROXY` or `HTTP_PROXY` names. Thread-safe.
final class ForwardProxy {

    /// Unlike `URI`, this accepts underscores in the host and unescaped characters in a password.
    private static final Pattern FORM =
            Pattern.compile(
                    "(?i)(?:http://|(?!\\w+://))(?:(?<user>[^:]*)(?::(?<password>.*))?@)?"
                            + "(?<host>[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(?<port>\\d{1,5}))?/?");

    private static final int DEFAULT_PORT = 80;
    private static final int MAX_PORT = 65_535;

    private final String variable;
    private final InetSocketAddress address;
    private final @Nullable Login login;

    private ForwardProxy(String variable, InetSocketAddress address, @Nullable Login login) {
        this.variable = variable;
        this.address = address;
        this.login = login;
    }

    static ForwardProxy parse(String variable, String value) throws OutboundConfigException {
        var parts = FORM.matcher(value);
        if (!parts.matches()) {
            throw invalid(variable);
        }
        var port = parts.group("port");
        int number = port == null ? DEFAULT_PORT : Integer.parseInt(port);
        if (number > MAX_PORT) {
            throw invalid(variable);
        }
        var user = parts.group("user");
        try {
            return new ForwardProxy(
                    variable,
                    InetSocketAddress.createUnresolved(parts.group("host"), number),
                    user == null ? null : new Login(decode(user), decode(parts.group("password"))));
        } catch (IllegalArgumentException _) {
            throw invalid(variable);
        }
    }

    private static String decode(@Nullable String text) {
        // Only in a form does a plus sign stand for a space.
        return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    }

    private static OutboundConfigException invalid(String variable) {
        // The value can contain a password.
        return new OutboundConfigException(
                variable
                        + " must be http://[USER:PASSWORD@]HOST[:PORT], with %25 for a percent"
                        + " sign. The schemes https and socks5 are not supported");
    }

    HttpURLConnection open(URL url) throws IOException {
        var connection =
                (HttpURLConnection) url.openConnection(new Proxy(Proxy.Type.HTTP, address));
        if (login == null) {
            return connection;
        }
        if (url.getProtocol().equals("https")) {
            // A header would pass through the tunnel to the server.
            connection.setAuthenticator(login);
        } else {
            // The JDK cannot repeat an upload after the proxy has asked for the password.
            connection.setRequestProperty("Proxy-Authorization", login.header());
        }
        return connection;
    }

    /// Describes the proxy without its credentials.
    @Override
    public String toString() {
        return "the proxy " + address.getHostString() + ":" + address.getPort() + " of " + variable;
    }

    /// The JDK reuses a connection only for requests with the same instance.
    private static final class Login extends Authenticator {
        private final String user;
        private final String password;

        Login(String user, String password) {
            this.user = user;
            this.password = password;
        }

        String header() {
            return "Basic "
                    + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
        }

        @Override
        protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            return getRequestorType() == RequestorType.PROXY
                    ? new PasswordAuthentication(user, password.toCharArray())
                    : null;
        }
    }
}

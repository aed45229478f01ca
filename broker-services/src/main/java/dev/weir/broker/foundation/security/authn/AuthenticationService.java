// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;

import org.jspecify.annotations.Nullable;

import java.net.SocketAddress;

/// Determines the principal of a client, for every protocol. Only the node that the client connects
/// to authenticates it; other nodes receive the principal in the [RequestContext].
///
/// The server code of each protocol calls [#connect] for a new connection, and uses the returned
/// authenticator to obtain a [Login]. A login can become invalid later, for example when its token
/// expires. Long-lived streams and sessions detect this with [#watch] or [#isValid].
///
/// If TLS is not configured (`tls.dir` is unset), the service ignores credentials and starts no
/// threads.
///
/// Thread-safe; never blocks.
public final class AuthenticationService implements AutoCloseable {

    /// Treats every client as anonymous.
    public static final AuthenticationService NONE = disabled(Authenticator.NONE);

    /// The size of the largest token. Issuers that list a user's groups write tokens of several
    /// KiB.
    public static final int MAX_TOKEN_BYTES = 16 << 10;

    private final Authenticator anonymous;
    private final @Nullable CredentialChecker checker;
    private final boolean allowsAnonymous;
    private final long maxSessionMs;

    /// A registration for the end of a login.
    public interface Watch extends AutoCloseable {
        /// Cancels the registration. An action that is already due may still run.
        @Override
        void close();
    }

    AuthenticationService(
            Authenticator anonymous,
            @Nullable CredentialChecker checker,
            boolean allowsAnonymous,
            long maxSessionMs) {
        this.anonymous = anonymous;
        this.checker = checker;
        this.allowsAnonymous = allowsAnonymous;
        this.maxSessionMs = maxSessionMs;
    }

    /// Returns a service that ignores credentials, and lets `anonymous` name every client.
    private static AuthenticationService disabled(Authenticator anonymous) {
        return new AuthenticationService(anonymous, null, true, 0);
    }

    /// Creates the service of a node. Its subscription ends when `metadata` is closed.
    ///
    /// @param anonymous names the clients without credentials, if the client listener is open
    public static AuthenticationService create(
            BrokerConfig config,
            Authenticator anonymous,
            MetadataSource metadata,
            AuditLog audit,
            NodeMetrics metrics) {
        if (config.find(BrokerConfigKey.TLS_DIR) == null) {
            return disabled(anonymous);
        }
        var source = new ImagePasswords(metadata, config.clusterId());
        var checker =
                new CredentialChecker(
                        new StoredPasswords(source),
                        source::isBlocked,
                        TokenSettings.of(config),
                        CertificateUserMapper.of(config),
                        new LoginRecorder(audit, metrics),
                        config.get(BrokerConfigKey.FAILED_AUTHENTICATION_DELAY_MS));
        source.subscribe(checker::onUsersChanged);
        return new AuthenticationService(
                anonymous,
                checker,
                config.isOpen(Listener.CLIENT),
                config.get(BrokerConfigKey.CONNECTIONS_MAX_REAUTH_MS));
    }

    /// Returns whether credentials are checked, which requires `tls.dir`.
    public boolean isEnabled() {
        return checker != null;
    }

    /// Returns whether clients without credentials are served, because the client listener is open.
    public boolean allowsAnonymous() {
        return allowsAnonymous;
    }

    /// Returns whether a token issuer is configured.
    public boolean acceptsTokens() {
        return checker != null && checker.acceptsTokens();
    }

    /// Returns the principal of a client without credentials, which is [Principal#ANONYMOUS] except
    /// in tests. It does not imply that the client may be served; see [#allowsAnonymous].
    public Principal anonymousPrincipal(@Nullable SocketAddress remote) {
        return anonymous.authenticate(remote);
    }

    /// Returns the authenticator for a new connection. It needs no closing.
    public ConnectionAuthenticator connect(ClientInfo client) {
        return new ConnectionAuthenticator(
                client, checker, allowsAnonymous ? anonymousPrincipal(client.remote()) : null);
    }

    /// Returns false once the login's certificate or token has expired, its password has been
    /// changed or deleted, or its user is blocked.
    public boolean isValid(Login login) {
        return checker == null || checker.isValid(login);
    }

    /// Returns whether the login is that of a blocked user.
    public boolean isBlocked(Login login) {
        return checker != null && checker.isBlocked(login);
    }

    /// Runs `onEnded` once, on another thread, when [#isValid] becomes false. It must not block.
    public Watch watch(Login login, Runnable onEnded) {
        return checker == null ? () -> {} : checker.watch(login, onEnded);
    }

    /// Returns the time after which a SASL client must log in again (KIP-368), or 0 if it need not.
    public long sessionLifetimeMs(Login login) {
        if (login.expiresAtMs() == Login.NEVER) {
            return maxSessionMs;
        }
        long remainingMs = Math.max(1, login.expiresAtMs() - System.currentTimeMillis());
        return maxSessionMs == 0 ? remainingMs : Math.min(maxSessionMs, remainingMs);
    }

    @Override
    public void close() {
        if (checker != null) {
            checker.close();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.broker.foundation.security.authn.SaslExchange.Step;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/// Authenticates the client of one connection, or of one HTTP request, and records the outcomes.
///
/// A password or token takes precedence over the certificate. If the password or token is invalid,
/// the client is refused; it does not fall back to anonymous access or to the certificate's user.
///
/// Thread-safe; never blocks. Results complete on any thread and never exceptionally. Refusals of
/// passwords and tokens are delayed by `connection.failed.authentication.delay.ms`.
public final class ConnectionAuthenticator {

    /// A proxy may send the calls of several users over one connection.
    private static final int MAX_CACHED_HEADERS = 64;

    private static final byte[] INVALID_TOKEN =
            "{\"status\":\"invalid_token\"}".getBytes(StandardCharsets.UTF_8);

    private final ClientInfo client;
    private final @Nullable CredentialChecker checker;

    /// The result for a client that presents no password or token.
    private final LoginResult implicit;

    /// Successful checks by the hash of the header, the least recently used first.
    private final LinkedHashMap<String, Login> verified = new LinkedHashMap<>(4, 0.75f, true);

    /// Checks in progress, under the lock of `verified`. They are kept apart, so that one client's
    /// wrong passwords cannot evict the logins of a proxy's other clients.
    private final LinkedHashMap<String, CompletableFuture<LoginResult>> pending =
            new LinkedHashMap<>();

    private @Nullable LoginResult recordedImplicit;
    private volatile @Nullable Login lastLogin;

    /// @param checker null if authentication is disabled
    /// @param anonymous the principal of a client without credentials; null if it is refused
    ConnectionAuthenticator(
            ClientInfo client, @Nullable CredentialChecker checker, @Nullable Principal anonymous) {
        this.client = client;
        this.checker = checker;
        var certificate = client.certificate();
        if (checker != null && certificate != null) {
            implicit = loginOf(certificate, checker.certificates());
        } else if (anonymous != null) {
            implicit = new Login(anonymous, Mechanism.NONE, Login.NEVER, null);
        } else {
            implicit = new Rejected(LoginFailure.NO_CREDENTIALS);
        }
    }

    private static LoginResult loginOf(X509Certificate certificate, CertificateUserMapper users) {
        long expiresAtMs = certificate.getNotAfter().toInstant().toEpochMilli();
        // Only the node itself may act as that node, also after another one has forwarded the
        // request.
        return users.principalOf(certificate)
                .map(
                        found ->
                                found instanceof Principal.Node
                                        ? new Principal.SuperUser(found.name())
                                        : found)
                .<LoginResult>map(
                        principal -> new Login(principal, Mechanism.CERTIFICATE, expiresAtMs, null))
                .orElseGet(() -> new Rejected(LoginFailure.INVALID_CERTIFICATE));
    }

    /// Returns whether the client would be served without a password or token. Records nothing.
    public boolean hasImplicitLogin() {
        return implicit instanceof Login login && (checker == null || !checker.isBlocked(login));
    }

    /// Returns the principal of the client's certificate, or null if there is none or its user is
    /// blocked. Records nothing.
    public @Nullable Principal certificatePrincipal() {
        return hasImplicitLogin() && implicit instanceof Login login && !login.isAnonymous()
                ? login.principal()
                : null;
    }

    /// Authenticates a client that presents no password or token: by its certificate, or as
    /// anonymous if the client listener is open. Each outcome is recorded once.
    public synchronized LoginResult authenticate() {
        if (checker == null) {
            return implicit;
        }
        var result = unlessBlocked(implicit);
        if (result instanceof Login valid && !checker.isValid(valid)) {
            result = new Rejected(LoginFailure.EXPIRED_CERTIFICATE, valid.principal().name());
        }
        if (!result.equals(recordedImplicit)) {
            recordedImplicit = result;
            if (!(result instanceof Login login && login.isAnonymous())) {
                record(
                        client.certificate() == null ? Mechanism.NONE : Mechanism.CERTIFICATE,
                        result);
            }
        }
        return result;
    }

    /// Authenticates a request by its HTTP `Authorization` header, `Basic` or `Bearer`. A header is
    /// verified once, and is then accepted at once for as long as its login is valid.
    ///
    /// @param authorization the header's value; null stands for [#authenticate()]. It is ignored if
    ///   authentication is disabled
    public CompletableFuture<LoginResult> authenticate(@Nullable String authorization) {
        return authenticate(authorization, () -> "");
    }

    /// Like [#authenticate(String)], for a request that may have passed an HTTP proxy.
    ///
    /// @param forwardedClient returns [ClientInfo#forwardedClient]; called only if a check is
    ///   needed
    public CompletableFuture<LoginResult> authenticate(
            @Nullable String authorization, Supplier<String> forwardedClient) {
        if (checker == null || authorization == null) {
            return CompletableFuture.completedFuture(authenticate());
        }
        var key = hash(authorization);
        synchronized (verified) {
            var login = verified.get(key);
            if (login != null && checker.isValid(login)) {
                return CompletableFuture.completedFuture(login);
            }
            verified.remove(key);
            var result = pending.get(key);
            if (result == null) {
                var check = checkHeader(client.forwardedFor(forwardedClient.get()), authorization);
                putBounded(pending, key, check);
                result = check.thenApply(outcome -> onChecked(key, outcome));
                pending.replace(key, result);
            }
            return result;
        }
    }

    private LoginResult onChecked(String key, LoginResult result) {
        synchronized (verified) {
            pending.remove(key);
            if (result instanceof Login login) {
                putBounded(verified, key, login);
            }
        }
        return result;
    }

    private static <T> void putBounded(SequencedMap<String, T> cache, String key, T value) {
        cache.put(key, value);
        if (cache.size() > MAX_CACHED_HEADERS) {
            cache.pollFirstEntry();
        }
    }

    /// Authenticates a name and password, such as those of a login form. Nothing is cached.
    public CompletableFuture<LoginResult> authenticatePassword(String user, String password) {
        return checkBasic(client, user, password);
    }

    private CompletableFuture<LoginResult> checkBasic(
            ClientInfo sender, String user, String password) {
        return conclude(
                Mechanism.BASIC,
                () -> checker().checkPassword(sender, user, password, Mechanism.BASIC));
    }

    /// Authenticates a token. Nothing is cached.
    public CompletableFuture<LoginResult> authenticateToken(String token) {
        return checkBearer(client, token);
    }

    private CompletableFuture<LoginResult> checkBearer(ClientInfo sender, String token) {
        return conclude(
                Mechanism.BEARER, () -> checker().checkToken(sender, token, Mechanism.BEARER));
    }

    /// Records a login that the protocol adapter has refused, and returns the delayed refusal.
    public CompletableFuture<LoginResult> refuse(Mechanism mechanism, LoginFailure failure) {
        return conclude(mechanism, () -> CredentialChecker.refuse(failure));
    }

    /// Returns the SASL mechanisms that this client may use.
    public List<Mechanism> saslMechanisms() {
        if (checker == null) {
            return List.of();
        }
        var mechanisms = new ArrayList<>(List.of(Mechanism.SCRAM_SHA_256, Mechanism.SCRAM_SHA_512));
        if (client.isEncrypted()) {
            mechanisms.add(Mechanism.PLAIN);
            if (checker.acceptsTokens()) {
                mechanisms.add(Mechanism.OAUTHBEARER);
            }
        }
        return mechanisms;
    }

    /// Starts a SASL login.
    ///
    /// @param mechanism one of [#saslMechanisms]
    /// @param required the principal that the login must yield, if the connection already has one
    public SaslExchange startSasl(Mechanism mechanism, @Nullable Principal required) {
        SaslExchange exchange =
                switch (mechanism) {
                    case SCRAM_SHA_256, SCRAM_SHA_512 -> checker().scram(client, mechanism);
                    case PLAIN -> message -> checkPlain(message).thenApply(Step.Finished::new);
                    case OAUTHBEARER ->
                            message -> checkOAuthBearer(message).thenApply(Step.Finished::new);
                    default ->
                            throw new IllegalArgumentException(
                                    mechanism + " is not a SASL mechanism");
                };
        SaslExchange recorded =
                message -> {
                    long startMs = Clock.SYSTEM.monotonicMs();
                    return exchange.evaluate(message)
                            .thenCompose(step -> conclude(mechanism, required, step, startMs));
                };
        return mechanism == Mechanism.OAUTHBEARER ? withErrorChallenge(recorded) : recorded;
    }

    /// Sends a refusal as a challenge first, which the client acknowledges (RFC 7628, section
    /// 3.2.2).
    private static SaslExchange withErrorChallenge(SaslExchange exchange) {
        var refusal = new AtomicReference<@Nullable Step>();
        return message -> {
            var refused = refusal.get();
            if (refused != null) {
                return CompletableFuture.completedFuture(refused);
            }
            return exchange.evaluate(message)
                    .thenApply(
                            step -> {
                                if (step instanceof Step.Finished(Rejected(var failure, _), _)
                                        && !failure.isTemporary()) {
                                    refusal.set(step);
                                    return new Step.Challenge(INVALID_TOKEN.clone());
                                }
                                return step;
                            });
        };
    }

    private CompletableFuture<LoginResult> checkHeader(ClientInfo sender, String authorization) {
        var parts = authorization.strip().split(" +", 2);
        var value = parts.length == 2 ? parts[1] : "";
        if (parts[0].equalsIgnoreCase(Mechanism.BEARER.label())) {
            return checkBearer(sender, value);
        }
        if (!parts[0].equalsIgnoreCase(Mechanism.BASIC.label())) {
            return refuse(Mechanism.NONE, LoginFailure.UNSUPPORTED_MECHANISM);
        }
        var pair = split(() -> Base64.getDecoder().decode(value), ":", 2);
        return pair.size() == 2
                ? checkBasic(sender, pair.get(0), pair.get(1))
                : refuse(Mechanism.BASIC, LoginFailure.MALFORMED);
    }

    private CompletableFuture<LoginResult> checkPlain(byte[] message) {
        // The authorization id, the user name and the password.
        var parts = split(() -> message, "\0", 4);
        if (parts.size() != 3) {
            return CredentialChecker.refuse(LoginFailure.MALFORMED);
        }
        if (!parts.get(0).isEmpty() && !parts.get(0).equals(parts.get(1))) {
            return CredentialChecker.refuse(LoginFailure.AUTHORIZATION_ID);
        }
        return checker().checkPassword(client, parts.get(1), parts.get(2), Mechanism.PLAIN);
    }

    private CompletableFuture<LoginResult> checkOAuthBearer(byte[] message) {
        OAuthBearerMessage parsed;
        try {
            parsed = OAuthBearerMessage.parse(message);
        } catch (IllegalArgumentException _) {
            return CredentialChecker.refuse(LoginFailure.MALFORMED);
        }
        var wanted = parsed.authorizationId();
        return checker()
                .checkToken(client, parsed.token(), Mechanism.OAUTHBEARER)
                .thenApply(
                        result ->
                                result instanceof Login login
                                                && !wanted.isEmpty()
                                                && !wanted.equals(login.principal().name())
                                        ? new Rejected(
                                                LoginFailure.AUTHORIZATION_ID,
                                                login.principal().name())
                                        : result);
    }

    /// Splits UTF-8 text. Returns no parts if it cannot be decoded.
    private static List<String> split(Supplier<byte[]> bytes, String separator, int limit) {
        try {
            return List.of(Utf8.decode(bytes.get()).split(separator, limit));
        } catch (IllegalArgumentException _) {
            return List.of();
        }
    }

    private CompletableFuture<Step> conclude(
            Mechanism mechanism, @Nullable Principal required, Step step, long startMs) {
        if (!(step instanceof Step.Finished(var result, _))) {
            return CompletableFuture.completedFuture(step);
        }
        if (result instanceof Login login
                && required != null
                && !required.equals(login.principal())) {
            var changed = new Rejected(LoginFailure.PRINCIPAL_CHANGED, login.principal().name());
            return conclude(mechanism, changed, startMs).thenApply(Step.Finished::new);
        }
        // The last message of a successful exchange must not reach a blocked user.
        return conclude(mechanism, result, startMs)
                .thenApply(outcome -> outcome.equals(result) ? step : new Step.Finished(outcome));
    }

    private CompletableFuture<LoginResult> conclude(
            Mechanism mechanism, Supplier<CompletableFuture<LoginResult>> check) {
        if (checker == null) {
            return CredentialChecker.refuse(LoginFailure.UNSUPPORTED_MECHANISM);
        }
        long startMs = Clock.SYSTEM.monotonicMs();
        return check.get().thenCompose(result -> conclude(mechanism, result, startMs));
    }

    private CompletableFuture<LoginResult> conclude(
            Mechanism mechanism, LoginResult checked, long startMs) {
        var result = unlessBlocked(checked);
        record(mechanism, result);
        return result instanceof Login
                ? CompletableFuture.completedFuture(result)
                : checker().afterFailureDelay(startMs, result);
    }

    private LoginResult unlessBlocked(LoginResult result) {
        return result instanceof Login login && checker().isBlocked(login)
                ? new Rejected(LoginFailure.USER_BLOCKED, login.principal().name())
                : result;
    }

    private void record(Mechanism mechanism, LoginResult result) {
        switch (result) {
            case Login login -> {
                checker().recorder().succeeded(client, login, login.equals(lastLogin));
                lastLogin = login;
            }
            case Rejected rejected -> checker().recorder().failed(client, mechanism, rejected);
        }
    }

    private CredentialChecker checker() {
        return Objects.requireNonNull(checker);
    }

    private static String hash(String header) {
        try {
            return HexFormat.of()
                    .formatHex(
                            MessageDigest.getInstance("SHA-256")
                                    .digest(header.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
